# SPDX-License-Identifier: ((GPL-2.0 WITH Linux-syscall-note) OR BSD-3-Clause)

name: dmring
protocol: genetlink
uapi-header: linux/dmring_netlink.h

doc: >-
  Control of cluster message rings: rings, their peers (the other hosts) and
  their members (attached files), of the caller's network namespace. Every
  message carries one nest, of the object that it is about. Refusals carry an
  extended-ack sentence.

definitions:
  -
    type: enum
    name: scope
    doc: How far messages go.
    entries: [ machine, network ]
  -
    type: enum
    name: order
    doc: The order of delivery.
    entries: [ fifo, total, safe ]
  -
    type: enum
    name: slow
    doc: The policy for members that do not keep up.
    entries: [ evict, block, drop ]
  -
    type: enum
    name: ring-state
    entries:
      -
        name: up
        doc: Scope machine, ready.
      -
        name: forming
        doc: Not all hosts have met yet.
      -
        name: closed
        doc: All links are up.
      -
        name: broken
        doc: It was closed; a host or a link is away.
  -
    type: flags
    name: ring-flags
    entries:
      -
        name: identify
        doc: Receivers are told who sent.
      -
        name: insecure
        doc: Links need not run over WireGuard. Scope network requires this flag or dev.
      -
        name: coordinated
        doc: |
          Scope network only. Views alone say which hosts are on the ring. Until one is installed
          nothing is accepted, sent or delivered; peers are addresses.
      -
        name: resvport
        doc: Scope network only. Links are made from, and accepted only from, ports below 1024.
  -
    type: enum
    name: link-state
    entries:
      -
        name: none
        doc: Not a neighbour in that direction.
      -
        name: down
      -
        name: connecting
      -
        name: greeting
        doc: Connected, the greeting is under way.
      -
        name: up
      -
        name: refused
        doc: By this end or the other; why says more.
  -
    type: flags
    name: attach-flags
    header: linux/dmring.h
    entries: [ no-echo, send-only, poll, unwilling, own, calls ]
  -
    type: enum
    name: reason
    header: linux/dmring.h
    doc: Why a member is no longer one.
    entries: [ none, detached, closed, killed, slow, badinput, admin, ringdel, netns ]
  -
    type: enum
    name: term-reason
    header: linux/dmring.h
    doc: Why a term of the proxy's office began.
    value-start: 1
    entries: [ vacant, left, resigned, elected, rotated, stopped, unwilling ]
  -
    type: enum
    name: ntf
    doc: What happened.
    entries:
      - ring-add
      - ring-del
      - ring-set
      - peer-add
      - peer-del
      - member-join
      - member-leave
      - proxy
      - host-away
      - host-back
      - host-refused
      - closed
      - broken
      -
        name: view
        doc: A view was installed here.
      - peer-set
      - alert
  -
    type: enum
    name: view-phase
    entries:
      -
        name: run
        doc: Messages flow.
      -
        name: prepared
        doc: Nothing moves.
      -
        name: fill
        doc: The host receives what it lacks.
  -
    type: enum
    name: away
    header: linux/dmring.h
    doc: Why a host is away; 0 if not known.
    value-start: 1
    entries: [ broken, silent, protocol ]

attribute-sets:
  -
    name: dmring
    name-prefix: dmring-a-
    enum-name: dmring-attr
    attributes:
      -
        name: ring
        type: nest
        nested-attributes: ring
      -
        name: peer
        type: nest
        nested-attributes: peer
      -
        name: member
        type: nest
        nested-attributes: member
      -
        name: event
        type: nest
        nested-attributes: event
      -
        name: view
        type: nest
        nested-attributes: view
      -
        name: service
        type: nest
        nested-attributes: service
      -
        name: status
        type: nest
        nested-attributes: status
  -
    name: ring
    name-prefix: dmring-a-ring-
    enum-name: dmring-attr-ring
    attributes:
      -
        name: name
        type: string
        doc: 1 to 31 bytes of UTF-8 without slash, blank or control character.
      -
        name: scope
        type: u8
        enum: scope
      -
        name: order
        type: u8
        enum: order
      -
        name: node
        type: u32
        doc: This host's id, from 1; scope network only.
        checks:
          min: 1
      -
        name: listen
        type: binary
        doc: A struct sockaddr_in or sockaddr_in6; scope network only.
        checks:
          min-len: 16
          max-len: 28
      -
        name: log-size
        type: u64
        doc: Bytes, a power of two; 1 MiB unless given.
      -
        name: slots
        type: u32
        doc: Most members.
        checks:
          min: 1
          max: 4096
      -
        name: slow
        type: u8
        enum: slow
      -
        name: slow-ms
        type: u32
        doc: How long a member may hold the log full; with slow evict.
        checks:
          min: 1
          max: 3600000
      -
        name: uid
        type: u32
        doc: Owner; the caller unless given.
      -
        name: gid
        type: u32
        doc: Group; the caller's unless given.
      -
        name: mode
        type: u32
        doc: Who may attach, as with files; 0600 unless given.
        checks:
          max: 511
      -
        name: flags
        type: u32
        enum: ring-flags
        enum-as-flags: true
      -
        name: max-msg
        type: u32
        doc: Largest message, in bytes; what the log allows unless given.
        checks:
          min: 1
          max: 1048576
      -
        name: dead-ms
        type: u32
        doc: >-
          Silence after which a neighbour counts as away; scope network only. Unless given 150,
          and up to 1000 where the link needs it.
        checks:
          min: 30
          max: 60000
      -
        name: state
        type: u8
        enum: ring-state
        doc: This and all that follow, up to pad, are answers.
      -
        name: members
        type: u32
      -
        name: hosts
        type: u32
      -
        name: view
        type: u32
      -
        name: incarnation
        type: u64
      -
        name: mem-ring
        type: u64
        doc: Bytes of log, index, tables and structures.
      -
        name: mem-member
        type: u64
        doc: Bytes of a member with default sizes.
      -
        name: proxy
        type: nest
        nested-attributes: proxy
      -
        name: stats
        type: nest
        nested-attributes: stat
      -
        name: pad
        type: pad
      -
        name: rotate
        type: u32
        doc: Seconds in office before ballots are counted, 1 to 86400, or 4294967295 for never; network only.
      -
        name: proxy-timeout
        type: u32
        doc: How long a proxy may be stopped, in ms; network only.
        checks:
          min: 10
          max: 3600000
      -
        name: conf
        type: string
        doc: The file that the ring was made from; empty for none. The kernel only keeps it.
        checks:
          max-len: 255
      -
        name: why
        type: string
        doc: Answer. Why the ring is not closed, or stands still; absent otherwise.
      -
        name: dev
        type: string
        doc: |
          Network device that all links are bound to, of kind "wireguard" unless the ring is
          insecure; empty for none. It may come, go and come back while the ring is there.
          Network only.
        checks:
          max-len: 15
  -
    name: proxy
    name-prefix: dmring-a-proxy-
    enum-name: dmring-attr-proxy
    doc: Without a proxy there is only the term.
    attributes:
      -
        name: member
        type: u32
      -
        name: pid
        type: u32
      -
        name: term
        type: u64
        doc: Counts proxies since the ring was made.
      -
        name: since-ms
        type: u64
        doc: Time in office.
      -
        name: pad
        type: pad
      -
        name: reason
        type: u8
        doc: Why this term began.
        enum: term-reason
      -
        name: terms
        type: u64
        doc: Of this member, this one included.
      -
        name: served-ms
        type: u64
        doc: In all of them.
      -
        name: carried
        type: u64
        doc: Messages to and from the links meanwhile; for CAP_NET_ADMIN.
      -
        name: carried-bytes
        type: u64
        doc: For CAP_NET_ADMIN.
      -
        name: takeover-ns
        type: u64
        doc: From the last proxy's departure to the first message carried under the next.
      -
        name: takeover-at
        type: u64
        doc: When that was carried, CLOCK_MONOTONIC in ns.
  -
    name: stat
    name-prefix: dmring-a-stat-
    enum-name: dmring-attr-stat
    doc: For CAP_NET_ADMIN and the ring's owner only, because counters reveal who sends.
    attributes:
      -
        name: messages
        type: u64
        doc: Put into the log.
      -
        name: bytes
        type: u64
        doc: Of payload put into the log.
      -
        name: log-used
        type: u64
        doc: Bytes of the log held now.
      -
        name: full
        type: u64
        doc: Times that a message found no room.
      -
        name: dropped
        type: u64
        doc: Records (messages and events) skipped for slow members.
      -
        name: evicted
        type: u64
        doc: Of the members that have left.
      -
        name: rejected
        type: u64
        doc: Messages refused by the pump.
      -
        name: wakes
        type: u64
        doc: Members woken.
      -
        name: sent
        type: u64
        doc: Frames of messages sent to the successor.
      -
        name: sent-bytes
        type: u64
      -
        name: received
        type: u64
        doc: Frames of messages received from the predecessor.
      -
        name: received-bytes
        type: u64
      -
        name: duplicates
        type: u64
        doc: Received again and discarded.
      -
        name: link-ups
        type: u64
        doc: Links established.
      -
        name: link-errors
        type: u64
        doc: Links closed for a breach of the protocol.
      -
        name: refused
        type: u64
        doc: Connections refused.
      -
        name: events-lost
        type: u64
        doc: Events for which there was no room.
      -
        name: pad
        type: pad
      -
        name: calls
        type: u64
        doc: Requests begun by members here.
      -
        name: calls-replied
        type: u64
        doc: Of these, ended by a server's reply.
      -
        name: calls-failed
        type: u64
        doc: Of these, ended by the ring, with an error.
      -
        name: calls-open
        type: u64
        doc: Requests under way to or from members here.
      -
        name: served
        type: u64
        doc: Requests handed to members here.
      -
        name: stale
        type: u64
        doc: Replies dropped because they were late, repeated or without a capability.
      -
        name: left
        type: u64
        doc: Members that have left, for whatever reason.
      -
        name: killed
        type: u64
        doc: Of these, killed by a signal.
  -
    name: peer
    name-prefix: dmring-a-peer-
    enum-name: dmring-attr-peer
    attributes:
      -
        name: ring
        type: string
      -
        name: node
        type: u32
      -
        name: addr
        type: binary
        doc: A struct sockaddr_in or sockaddr_in6.
        checks:
          min-len: 16
          max-len: 28
      -
        name: out
        type: u8
        enum: link-state
        doc: The link to it. This and all that follow are answers.
      -
        name: in
        type: u8
        enum: link-state
        doc: The link from it.
      -
        name: incarnation
        type: u64
        doc: 0 while unknown.
      -
        name: have
        type: u64
        doc: Number of its last message held here; for CAP_NET_ADMIN.
      -
        name: stable
        type: u64
        doc: Number of its last message known to be held everywhere; likewise.
      -
        name: why
        type: string
        doc: Why the last connection failed.
      -
        name: pad
        type: pad
      -
        name: conf
        type: flag
        doc: It comes from the file that conf of the ring names; also in peer-add and peer-set.
  -
    name: member
    name-prefix: dmring-a-member-
    enum-name: dmring-attr-member
    attributes:
      -
        name: ring
        type: string
      -
        name: id
        type: u32
      -
        name: pid
        type: u32
        doc: In the first pid namespace. This and all that follow are answers.
      -
        name: comm
        type: string
      -
        name: uid
        type: u32
        doc: In the first user namespace.
      -
        name: flags
        type: u32
        enum: attach-flags
        enum-as-flags: true
      -
        name: weight
        type: u32
      -
        name: willing
        type: u8
      -
        name: backlog
        type: u64
        doc: Index entries that it has not read; for CAP_NET_ADMIN, as all that counts messages.
      -
        name: sent
        type: u64
        doc: Messages; for CAP_NET_ADMIN.
      -
        name: dropped
        type: u64
        doc: Records (messages and events) skipped for it; likewise.
      -
        name: rejected
        type: u64
        doc: Messages of it refused; likewise.
      -
        name: mem
        type: u64
        doc: Bytes.
      -
        name: pad
        type: pad
      -
        name: terms
        type: u64
        doc: Times it was the proxy.
      -
        name: served-ms
        type: u64
      -
        name: carried
        type: u64
        doc: Messages to and from the links meanwhile; for CAP_NET_ADMIN.
      -
        name: carried-bytes
        type: u64
        doc: For CAP_NET_ADMIN.
      -
        name: service
        type: string
        multi-attr: true
        doc: For each service that it offers.
      -
        name: calls
        type: u32
        doc: Its own requests under way.
      -
        name: held
        type: u32
        doc: Requests that it has to reply to.
  -
    name: service
    name-prefix: dmring-a-service-
    enum-name: dmring-attr-service
    attributes:
      -
        name: ring
        type: string
      -
        name: name
        type: string
        doc: Of the service. This and all that follow are answers.
      -
        name: node
        type: u32
        doc: Host; 0 on a ring of scope machine.
      -
        name: members
        type: u32
        doc: How many members offer it there.
      -
        name: busy
        type: u32
        doc: Requests that they have to reply to, as last announced.
  -
    name: status
    name-prefix: dmring-a-status-
    enum-name: dmring-attr-status
    attributes:
      -
        name: ring
        type: string
      -
        name: node
        type: u32
        doc: Host; 0 on a ring of scope machine. This and all that follow are answers.
      -
        name: member
        type: u32
        doc: Its id there.
      -
        name: state
        type: u32
        doc: A number of the member's own.
      -
        name: progress
        type: u32
        doc: Another one.
      -
        name: text
        type: string
  -
    name: event
    name-prefix: dmring-a-event-
    enum-name: dmring-attr-event
    attributes:
      -
        name: ring
        type: string
      -
        name: what
        type: u8
        enum: ntf
      -
        name: member
        type: u32
      -
        name: pid
        type: u32
      -
        name: reason
        type: u8
        enum: reason
      -
        name: term
        type: u64
      -
        name: node
        type: u32
      -
        name: why
        type: string
      -
        name: pad
        type: pad
      -
        name: term-reason
        type: u8
        doc: Why a term began.
        enum: term-reason
      -
        name: duration-ms
        type: u64
        doc: Of the membership, or of the term before.
      -
        name: view
        type: u32
        doc: Its number.
  -
    name: view
    name-prefix: dmring-a-view-
    enum-name: dmring-attr-view
    attributes:
      -
        name: ring
        type: string
      -
        name: number
        type: u32
        doc: From 2; a static ring has view 1.
      -
        name: attempt
        type: u32
        doc: From 1; one that is not higher than the last is refused.
      -
        name: join
        type: flag
        doc: The host gives up its place in the present view, and joins.
      -
        name: prev
        type: u32
        doc: Number of the view that ends.
      -
        name: sequencer
        type: u32
        doc: Node id; the first host unless given.
      -
        name: quorum
        type: flag
        doc: Messages are accepted.
      -
        name: ordered
        type: u64
        doc: Position up to which the order is known; of a record, to one of those who stay.
      -
        name: base
        type: u64
        doc: Order position at which the view begins; 0 with order fifo.
      -
        name: host
        type: nest
        multi-attr: true
        nested-attributes: view-host
        doc: Of the view, ascending by node id; seq is what this host holds of its stream.
      -
        name: cut
        type: nest
        multi-attr: true
        nested-attributes: view-host
        doc: Likewise, of the view that ends; seq is the last message of its stream that counts.
      -
        name: phase
        type: u8
        enum: view-phase
        doc: This and all that follow are answers.
      -
        name: prepared
        type: u32
        doc: Number of the view that was prepared last.
      -
        name: complete
        type: flag
        doc: All that the record asks for is here.
      -
        name: safe
        type: u64
        doc: Position up to which all hosts know the order; for CAP_NET_ADMIN, as ordered.
      -
        name: incarnation
        type: u64
        doc: This host's.
      -
        name: next-incarnation
        type: u64
        doc: With which it would join.
      -
        name: record
        type: nest
        nested-attributes: view
        doc: The one it was given, or was last complete for.
      -
        name: pad
        type: pad
      -
        name: gave-up
        type: flag
        doc: It was filled to join another view and cannot stay in the one it is in.
  -
    name: view-host
    name-prefix: dmring-a-view-host-
    enum-name: dmring-attr-view-host
    attributes:
      -
        name: node
        type: u32
      -
        name: incarnation
        type: u64
        doc: Absent while unknown.
      -
        name: stays
        type: flag
        doc: It was in the view before.
      -
        name: seq
        type: u64
        doc: Sequence in its stream; of a host, for CAP_NET_ADMIN.
      -
        name: reason
        type: u16
        doc: Why it does not stay.
        enum: away
      -
        name: pad
        type: pad

operations:
  name-prefix: dmring-cmd-
  enum-name: dmring-cmd
  list:
    -
      name: ring-add
      doc: Make a ring.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ ring ]
    -
      name: ring-set
      doc: Change slow, slow-ms, uid, gid, mode, rotate, proxy-timeout or conf of a ring.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ ring ]
    -
      name: ring-del
      doc: End a ring; its members are told.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ ring ]
    -
      name: ring-get
      doc: Show one ring or all.
      attribute-set: dmring
      do:
        request:
          attributes: [ ring ]
        reply: &ring
          attributes: [ ring ]
      dump:
        request:
          attributes: [ ring ]
        reply: *ring
    -
      name: peer-add
      doc: Add another host.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ peer ]
    -
      name: peer-del
      doc: Remove a host.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ peer ]
    -
      name: peer-get
      doc: Show the peers of one ring or of all.
      attribute-set: dmring
      dump:
        request:
          attributes: [ peer ]
        reply:
          attributes: [ peer ]
    -
      name: member-get
      doc: Show the members of one ring or of all, on this machine.
      attribute-set: dmring
      dump:
        request:
          attributes: [ member ]
        reply:
          attributes: [ member ]
    -
      name: member-evict
      doc: End a membership.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ member ]
    -
      name: event-ntf
      doc: An event. Anybody may listen.
      attribute-set: dmring
      event:
        attributes: [ event ]
      mcgrp: events
    -
      name: proxy-elect
      doc: Make a member the proxy, or without an id count the ballots.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ member ]
    -
      name: view-get
      doc: Show the view of one ring of scope network, or of all.
      attribute-set: dmring
      do:
        request:
          attributes: [ view ]
        reply: &view
          attributes: [ view ]
      dump:
        reply: *view
    -
      name: view-prepare
      doc: Stop the flow of messages, and report what is held.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ view ]
        reply: *view
    -
      name: view-fill
      doc: Get what the host lacks of the record's cut.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ view ]
    -
      name: view-install
      doc: Begin the next view.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ view ]
    -
      name: service-get
      doc: Show the services of one ring or of all, on all hosts.
      attribute-set: dmring
      dump:
        request:
          attributes: [ service ]
        reply:
          attributes: [ service ]
    -
      name: status-get
      doc: Show the status of the members of one ring or of all, on all hosts.
      attribute-set: dmring
      dump:
        request:
          attributes: [ status ]
        reply:
          attributes: [ status ]
    -
      name: peer-set
      doc: Change the address of a host.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ peer ]
    -
      name: alert
      doc: Publish the sentence in why as an event of this host.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ event ]

mcast-groups:
  list:
    -
      name: events
