# SPDX-License-Identifier: ((GPL-2.0 WITH Linux-syscall-note) OR BSD-3-Clause)

name: dmring
protocol: genetlink-c
uapi-header: linux/dmring_netlink.h
c-family-name: dmring-genl-name
c-version-name: dmring-genl-version

doc: >-
  Control of cluster message rings in the caller's network namespace: rings, their peers (the other
  hosts) and their members (attached files). Every message carries one nest for its object. A
  rejected request has an error message in the extended ack.

definitions:
  -
    type: enum
    name: scope
    doc: How far messages travel.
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
    name-prefix: dmring-ring-
    entries:
      -
        name: up
        doc: Scope machine, ready.
      -
        name: forming
        doc: Not all hosts have connected yet.
      -
        name: closed
        doc: All links are up.
      -
        name: broken
        doc: The ring was closed; a host or a link is down.
  -
    type: enum
    name: auth-mode
    name-prefix: dmring-auth-
    entries:
      -
        name: none
        doc: The ring has no key.
      -
        name: optional
        doc: Only release 1.4 reports this, for a key without the flag required.
      -
        name: required
        doc: All links are authenticated.
  -
    type: flags
    name: ring-flags
    name-prefix: dmring-ring-
    entries:
      -
        name: identify
        doc: Receivers learn the sender's identity.
      -
        name: insecure
        doc: Links need not run over WireGuard. Scope network requires this flag or dev.
      -
        name: coordinated
        doc: >-
          Scope network only. Views define which hosts are on the ring, and peers only provide
          addresses. Nothing is accepted, sent or delivered until a view is installed.
      -
        name: resvport
        doc: Scope network only. Links connect from, and are accepted only from, ports below 1024.
      -
        name: no-listener
        doc: Scope network only; needs like. The ring opens no listener; listen is its base ring's.
      -
        name: tls
        doc: >-
          Scope network on dmring-host only; replaces dev and insecure. Links use TLS with the
          keys of auth-set. Replies have the dev "/tls", to which no socket can be bound.
  -
    type: enum
    name: link-state
    name-prefix: dmring-link-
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
        doc: Connected; the HELLO exchange is in progress.
      -
        name: up
      -
        name: refused
        doc: Rejected by either end; the why attribute has the reason.
  -
    type: flags
    name: attach-flags
    name-prefix: dmring-attach-
    header: linux/dmring.h
    entries: [ no-echo, send-only, poll, unwilling, own, calls, read-lease, topics-only ]
  -
    type: enum
    name: reason
    header: linux/dmring.h
    doc: Why a membership ended.
    entries: [ none, detached, closed, killed, slow, badinput, admin, ringdel, netns, reserved ]
  -
    type: enum
    name: reserved-by
    doc: Who maintains a reservation or a queue group. Those of all sources apply together.
    entries: [ hand, file, functions ]
  -
    type: enum
    name: term-reason
    name-prefix: dmring-term-
    header: linux/dmring.h
    doc: Why a proxy term began.
    value-start: 1
    entries: [ vacant, left, resigned, elected, rotated, stopped, unwilling ]
  -
    type: enum
    name: ntf
    doc: The type of an event.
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
        name: no-quorum
        doc: This host's quorum lease has ended.
      - quorum
      -
        name: unconfirmed
        doc: The view's attribute unconfirmed may have become 1. Only in the group coordinator.
  -
    type: enum
    name: view-phase
    entries:
      -
        name: run
        doc: Messages flow.
      -
        name: prepared
        doc: Message flow is stopped.
      -
        name: fill
        doc: The host receives the messages it lacks.
  -
    type: enum
    name: away
    header: linux/dmring.h
    doc: Why a host is unreachable; 0 if not known.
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
        name: auth
        type: nest
        nested-attributes: auth
      -
        name: reservation
        type: nest
        nested-attributes: reservation
      -
        name: topic
        type: nest
        nested-attributes: topic
      -
        name: container
        type: nest
        nested-attributes: container
      -
        name: senders
        type: nest
        nested-attributes: senders
      -
        name: queue-group
        type: nest
        nested-attributes: queue-group
  -
    name: ring
    name-prefix: dmring-a-ring-
    enum-name: dmring-attr-ring
    attributes:
      -
        name: name
        type: string
        doc: 1 to 31 bytes of UTF-8 without a slash, space or control character.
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
        doc: This host's node ID, from 1; scope network only.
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
        doc: Bytes, a power of two; default 1 MiB.
      -
        name: slots
        type: u32
        doc: Maximum number of members.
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
        doc: How long a reader may stop while the log is full; only with slow evict.
        checks:
          min: 1
          max: 3600000
      -
        name: uid
        type: u32
        doc: Owner; default the caller.
      -
        name: gid
        type: u32
        doc: Group; default the caller's.
      -
        name: mode
        type: u32
        doc: Permission to attach, as for files; default 0600.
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
        doc: Largest message, in bytes; default what the log allows.
        checks:
          min: 1
          max: 1048576
      -
        name: dead-ms
        type: u32
        doc: >-
          Timeout of the failure detector; scope network only. The default is 700.
        checks:
          min: 30
          max: 60000
      -
        name: state
        type: u8
        enum: ring-state
        doc: This and the following attributes, up to pad, appear only in replies.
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
        doc: Seconds between proxy elections, 1 to 86400, or 4294967295 for never; network only.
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
        doc: Path of the ring's configuration file; empty for none. The kernel only stores it.
        checks:
          max-len: 255
      -
        name: why
        type: string
        doc: Replies only. Why the ring is not closed or is stalled; absent otherwise.
      -
        name: dev
        type: string
        doc: >-
          Network device that all links are bound to; empty for none. Its kind must be "wireguard"
          unless the ring is insecure. The device may appear and disappear while the ring exists.
          Network only.
        checks:
          max-len: 15
      -
        name: auth
        type: u8
        enum: auth-mode
        doc: Replies only. Network only.
      -
        name: hidden
        type: flag
        doc: >-
          Replies only. The ring is a control ring, and the requester has neither read permission
          on it nor CAP_NET_ADMIN. The attributes why, proxy and stats are absent. Other reads fail
          with EACCES if they name the ring, and omit it otherwise.
      -
        name: like
        type: string
        doc: >-
          Name of the base ring, whose listener also accepts the links of this ring; empty for none.
          The base ring need not exist. Network only, and then present in every reply.
        checks:
          max-len: 31
      -
        name: like-dev
        type: string
        doc: Network device that shared links are bound to; empty for that of dev. Network only.
        checks:
          max-len: 15
      -
        name: age-ms
        type: u32
        doc: Time since the ring was created on this host; it saturates. Replies only.
      -
        name: rejections
        type: u64
        doc: Attaches, subscriptions and offers that lacked memory or a slot. Replies only.
      -
        name: rejection-ms
        type: u64
        doc: Time since the last rejection. Replies only.
      -
        name: rejection-why
        type: string
        doc: The process and the cause of the last rejection. Replies only.
      -
        name: lag-ms
        type: u32
        doc: A reader that holds a full log with an older message becomes lossy; default 0, never.
        checks:
          max: 600000
      -
        name: held-by
        type: u32
        doc: Node ID of another host whose reader holds the senders back. Replies only.
      -
        name: default-owner
        type: u8
        doc: >-
          1 if the owner is the default. Root without CAP_NET_ADMIN is then not the owner. A request
          with uid clears it, unless the request also has this attribute.
        checks:
          max: 1
      -
        name: unreadable
        type: flag
        doc: >-
          Replies only. The requester has neither read permission nor CAP_NET_ADMIN. Dumps of
          statuses and services fail with EACCES if they name the ring, and omit it otherwise.
      -
        name: note
        type: u64
        doc: >-
          A number that the kernel only holds for user space; default 0. A request with a lower
          number than the ring's leaves it unchanged.
  -
    name: proxy
    name-prefix: dmring-a-proxy-
    enum-name: dmring-attr-proxy
    doc: Without a proxy, only the term is reported.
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
        doc: Number of terms since the ring was created.
      -
        name: since-ms
        type: u64
        doc: Duration of this term.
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
        doc: Terms of this member, including this one.
      -
        name: served-ms
        type: u64
        doc: Total duration of those terms.
      -
        name: carried
        type: u64
        doc: Messages to and from the links in those terms; for CAP_NET_ADMIN.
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
        doc: When that message was carried, CLOCK_MONOTONIC in ns.
  -
    name: stat
    name-prefix: dmring-a-stat-
    enum-name: dmring-attr-stat
    doc: For CAP_NET_ADMIN and the ring's owner only, because counters reveal who sends.
    attributes:
      -
        name: messages
        type: u64
        doc: Messages appended to the log.
      -
        name: bytes
        type: u64
        doc: Payload bytes appended to the log.
      -
        name: log-used
        type: u64
        doc: Bytes of the log held now.
      -
        name: full
        type: u64
        doc: Times that a message found the log full.
      -
        name: dropped
        type: u64
        doc: Records (messages and events) skipped for slow members.
      -
        name: evicted
        type: u64
        doc: Members that left involuntarily.
      -
        name: rejected
        type: u64
        doc: Messages rejected by the kernel.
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
        doc: Links closed for a protocol violation.
      -
        name: refused
        type: u64
        doc: Connections rejected.
      -
        name: events-lost
        type: u64
        doc: Events lost for lack of space.
      -
        name: pad
        type: pad
      -
        name: calls
        type: u64
        doc: Requests sent by local members.
      -
        name: calls-replied
        type: u64
        doc: Requests that ended with a server's reply.
      -
        name: calls-failed
        type: u64
        doc: Requests that ended with an error from the ring.
      -
        name: calls-open
        type: u64
        doc: Requests in flight to or from local members.
      -
        name: served
        type: u64
        doc: Requests delivered to local members.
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
        doc: Members that were killed by a signal.
      -
        name: direct-links
        type: u64
        doc: Direct links that are up now.
      -
        name: direct-sent
        type: u64
        doc: Requests and replies queued for direct links.
      -
        name: direct-relayed
        type: u64
        doc: Those that were also sent round the ring.
      -
        name: direct-failures
        type: u64
        doc: Direct links that could not be opened, or that stalled.
      -
        name: direct-down
        type: u64
        doc: Hosts whose requests go round the ring now, because their direct link has failed.
      -
        name: express-copies
        type: u64
        doc: Records that arrived first as an express copy.
      -
        name: gaps
        type: u64
        doc: Times that a reader was skipped.
      -
        name: buffered
        type: u64
        doc: Unread records that are now in the members' own memory.
      -
        name: max-lag-ms
        type: u64
        doc: The highest lag of a reader now.
      -
        name: lagging
        type: u64
        doc: Members that the limit on lag makes lossy now.
      -
        name: undelivered
        type: u64
        doc: One-way requests that this host has dropped.
      -
        name: undelivered-recent
        type: u64
        doc: Those of the last 275 to 550 s.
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
        doc: >-
          The link to the peer. This and the following attributes, up to pad, appear only in
          replies.
      -
        name: in
        type: u8
        enum: link-state
        doc: The link from the peer.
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
        doc: Number of its last message known to be held everywhere; for CAP_NET_ADMIN.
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
        doc: The peer comes from the ring's configuration file; also in peer-add and peer-set.
      -
        name: shared
        type: flag
        doc: The address is the listener of the peer's base ring; also in peer-add and peer-set.
      -
        name: rtt
        type: u32
        doc: >-
          TCP's smoothed round-trip time in microseconds; absent without a connection. This and the
          following attributes appear only in replies, and only for the two neighbours.
      -
        name: retransmits
        type: u64
        doc: Segments retransmitted to the peer on either link, summed over all connections.
      -
        name: carried
        type: u64
        doc: >-
          Bytes that the peer's TCP has acknowledged on the link to it, summed over all connections.
          Needs CAP_NET_ADMIN.
      -
        name: backlog
        type: u64
        doc: >-
          Bytes that wait for the link to the peer, in the socket and in the log. Bytes in flight do
          not count. It is 0 if that link keeps up or is down.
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
        doc: >-
          In the PID namespace of the caller, or 0 if the process is not visible there.
          This and the following attributes appear only in replies.
      -
        name: comm
        type: string
      -
        name: uid
        type: u32
        doc: In the initial user namespace.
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
        doc: Unread index entries; for CAP_NET_ADMIN, like all message counters.
      -
        name: sent
        type: u64
        doc: Messages; for CAP_NET_ADMIN.
      -
        name: dropped
        type: u64
        doc: Records (messages and events) skipped for the member; for CAP_NET_ADMIN.
      -
        name: rejected
        type: u64
        doc: Its messages that were rejected; for CAP_NET_ADMIN.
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
        doc: Messages to and from the links while it was the proxy; for CAP_NET_ADMIN.
      -
        name: carried-bytes
        type: u64
        doc: For CAP_NET_ADMIN.
      -
        name: service
        type: string
        multi-attr: true
        doc: For each service that it offers, up to 29 KiB.
      -
        name: calls
        type: u32
        doc: Its requests in flight.
      -
        name: held
        type: u32
        doc: Requests that it is serving.
      -
        name: buffered
        type: u32
        doc: The part of its backlog that is in its own memory.
      -
        name: lag-ms
        type: u32
        doc: Its oldest unread record is at least so old.
      -
        name: gaps
        type: u64
        doc: Times that it was skipped.
      -
        name: lossy
        type: u8
        doc: It is lossy, by its own choice or by the limit on lag.
      -
        name: more-services
        type: u32
        doc: The number of its services whose names did not fit. Absent if it is 0.
      -
        name: lossy-by-choice
        type: flag
        doc: It has asked to be lossy.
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
        doc: Name of the service. The following attributes appear only in replies.
      -
        name: node
        type: u32
        doc: Host; 0 on a ring of scope machine.
      -
        name: members
        type: u32
        doc: Number of servers on that host.
      -
        name: busy
        type: u32
        doc: Requests being served, as last announced.
      -
        name: calls
        type: nest
        nested-attributes: calls
        doc: Only from service-stats-get, and only for this host.
      -
        name: purged
        type: u32
        doc: Jobs that service-purge has dropped.
  -
    name: calls
    name-prefix: dmring-a-calls-
    enum-name: dmring-attr-calls
    attributes:
      -
        name: calls
        type: u64
        doc: Calls that have ended, in any way.
      -
        name: succeeded
        type: u64
        doc: Those with a reply that is no error.
      -
        name: handler-errors
        type: u64
        doc: Those that a server has refused.
      -
        name: no-server
        type: u64
        doc: Those that found no server.
      -
        name: rejected
        type: u64
        doc: Those that failed otherwise, and did not run.
      -
        name: unknown
        type: u64
        doc: Those that failed otherwise, and may have run.
      -
        name: cancelled
        type: u64
        doc: Those whose caller has cancelled or left.
      -
        name: timeouts
        type: u64
        doc: Those whose deadline has passed.
      -
        name: one-way
        type: u64
        doc: One-way requests, which are no calls.
      -
        name: dropped
        type: u64
        doc: Those that reached no server.
      -
        name: pending
        type: u64
        doc: Calls that have begun and not ended.
      -
        name: backlog
        type: u64
        doc: Requests of any host in this host's queue.
      -
        name: recent-calls
        type: u64
        doc: Calls and jobs that have ended in the last 3 to 6 s.
      -
        name: recent-failures
        type: u64
        doc: Those that have not succeeded.
      -
        name: latency-sum-ns
        type: u64
        doc: The sum of the times in the buckets.
      -
        name: latency
        type: u64
        multi-attr: true
        doc: For each of 24 buckets, the calls that a server has answered. The bounds double from 8 us.
      -
        name: pad
        type: pad
      -
        name: jobs-done
        type: u64
        doc: Jobs that a worker has finished. A job is a one-way request to one server.
      -
        name: jobs-failed
        type: u64
        doc: Jobs that a worker has refused.
      -
        name: jobs-unknown
        type: u64
        doc: Jobs that may have run, but whose worker is lost.
      -
        name: jobs-waiting
        type: u64
        doc: Jobs that have been accepted and have not ended.
      -
        name: jobs-unknown-recent
        type: u64
        doc: The unknown jobs of the last 275 to 550 s.
      -
        name: jobs-held
        type: u64
        doc: Jobs of any host that this host's workers have.
      -
        name: idle-ms
        type: u64
        doc: The time since a request has ended, up to 3 s too high. Absent if none has.
      -
        name: succeeded-ms
        type: u64
        doc: The time since a call or a job has succeeded. Absent if none has.
      -
        name: failed-ms
        type: u64
        multi-attr: true
        doc: The ages of the last three failures that are at least 1 s apart, the latest first.
  -
    name: senders
    name-prefix: dmring-a-senders-
    enum-name: dmring-attr-senders
    attributes:
      -
        name: ring
        type: string
      -
        name: drained
        type: u8
        doc: With 1, this host accepts no messages. With 0, it accepts them again.
        checks:
          max: 1
      -
        name: notice
        type: flag
        doc: This host failed while it was unconfirmed. The readers of all hosts get a gap.
      -
        name: missed
        type: u32
        doc: Node ID of a host that failed so, and cannot tell. The readers of this host get a gap.
      -
        name: jobs-drained
        type: u8
        doc: With 1, new jobs wait, and those of other hosts are returned. Also for scope machine.
        checks:
          max: 1
  -
    name: container
    name-prefix: dmring-a-container-
    enum-name: dmring-attr-container
    attributes:
      -
        name: fd
        type: u32
        doc: Descriptor of a network namespace. Requests only.
      -
        name: inode
        type: u32
        doc: Inode number of that namespace. Replies only.
  -
    name: topic
    name-prefix: dmring-a-topic-
    enum-name: dmring-attr-topic
    attributes:
      -
        name: ring
        type: string
      -
        name: name
        type: binary
        doc: The topic, up to 255 bytes. This and the following attributes appear only in replies.
      -
        name: prefix
        type: flag
        doc: The name is a prefix.
      -
        name: members
        type: u32
        doc: Number of subscribers on this host.
  -
    name: reservation
    name-prefix: dmring-a-reservation-
    enum-name: dmring-attr-reservation
    attributes:
      -
        name: ring
        type: string
      -
        name: source
        type: u8
        enum: reserved-by
      -
        name: name
        type: string
        doc: >-
          A service name, which also covers that name with a slash before or after it; or a prefix
          followed by an asterisk.
      -
        name: uid
        type: u32
        doc: A user who may offer the name, in the user namespace of the requesting socket.
      -
        name: entry
        type: nest
        multi-attr: true
        nested-attributes: reservation-entry
        doc: Only in requests; at most 1024.
  -
    name: reservation-entry
    subset-of: reservation
    attributes:
      -
        name: name
      -
        name: uid
  -
    name: queue-group
    name-prefix: dmring-a-queue-group-
    enum-name: dmring-attr-queue-group
    attributes:
      -
        name: ring
        type: string
      -
        name: source
        type: u8
        enum: reserved-by
        checks:
          max: 1
      -
        name: service
        type: string
      -
        name: topic
        type: binary
        checks:
          max-len: 255
      -
        name: prefix
        type: flag
        doc: The topic is a prefix, and may be empty.
  -
    name: auth
    name-prefix: dmring-a-auth-
    enum-name: dmring-attr-auth
    attributes:
      -
        name: ring
        type: string
      -
        name: keys
        type: binary
        doc: >-
          One or two keys of 32 bytes; absent for none. This host uses the first and accepts both.
        checks:
          min-len: 32
          max-len: 64
      -
        name: required
        type: flag
        doc: Reject unauthenticated links. Keys imply this, except in release 1.4.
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
        doc: >-
          Host; 0 on a ring of scope machine. This and the following attributes appear only in
          replies.
      -
        name: member
        type: u32
        doc: Member ID on that host.
      -
        name: state
        type: u32
        doc: An application-defined number.
      -
        name: progress
        type: u32
        doc: A second application-defined number.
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
        doc: In the initial PID namespace, because all listeners get the same event.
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
        doc: Duration of the membership, or of the previous term.
      -
        name: view
        type: u32
        doc: View number.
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
        doc: From 1; it must be higher than the last one.
      -
        name: join
        type: flag
        doc: The host leaves the current view and joins the next.
      -
        name: prev
        type: u32
        doc: Number of the view that ends.
      -
        name: sequencer
        type: u32
        doc: Node ID; default the first host.
      -
        name: quorum
        type: flag
        doc: Messages are accepted.
      -
        name: ordered
        type: u64
        doc: >-
          Position up to which the order is known; in a record, known to one of the staying hosts.
      -
        name: base
        type: u64
        doc: Order position at which the view begins; 0 with order fifo.
      -
        name: host
        type: nest
        multi-attr: true
        nested-attributes: view-host
        doc: >-
          Hosts of the view, by ascending node ID; seq is how much of each stream this host holds.
      -
        name: cut
        type: nest
        multi-attr: true
        nested-attributes: view-host
        doc: >-
          Hosts of the view that ends, in the same order; seq is the last valid message of each
          stream.
      -
        name: phase
        type: u8
        enum: view-phase
        doc: This and the following attributes appear only in replies.
      -
        name: prepared
        type: u32
        doc: Number of the view that was prepared last.
      -
        name: complete
        type: flag
        doc: This host has all that the record requires.
      -
        name: safe
        type: u64
        doc: Position up to which all hosts know the order; for CAP_NET_ADMIN, like ordered.
      -
        name: incarnation
        type: u64
        doc: This host's incarnation.
      -
        name: next-incarnation
        type: u64
        doc: This host's incarnation if it joins.
      -
        name: record
        type: nest
        nested-attributes: view
        doc: The record that the host was given, or was last complete for.
      -
        name: pad
        type: pad
      -
        name: gave-up
        type: flag
        doc: The host was filled to join another view and cannot stay in its current one.
      -
        name: blocked
        type: flag
        doc: Accepted input of a member waits for space in the log. For administrators only.
      -
        name: departed
        type: flag
        doc: Accepted input of a departed member is not in the log yet. For administrators only.
      -
        name: one-hop
        type: flag
        doc: Express copies bypass the sequencer.
      -
        name: drained
        type: flag
        doc: This host accepts no messages.
      -
        name: unconfirmed
        type: u8
        doc: >-
          1 if a failure of this host could lose a message whose sender does not confirm it. For
          administrators only.
      -
        name: stable
        type: u64
        doc: This host's messages that all hosts are known to have. For administrators only.
      -
        name: capacity
        type: u32
        doc: The most hosts that a view can have with this host's log and largest message.
      -
        name: install-wait
        type: u32
        doc: For how many ms read leases delay the install that was last rejected.
      -
        name: all-prepared
        type: flag
        doc: >-
          For view-install. Every host that could have a read lease has prepared this view, so the
          install waits for none.
      -
        name: jobs-drained
        type: flag
        doc: This host accepts no new jobs. This and the following are only in replies to administrators.
      -
        name: jobs-recent
        type: flag
        doc: This host has had a job in the last second, so its next one may cause no event.
      -
        name: jobs-own
        type: u32
        doc: Unfinished jobs that this host has accepted.
      -
        name: jobs-held
        type: u32
        doc: Jobs of any host that its workers have.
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
        doc: The host was in the previous view.
      -
        name: seq
        type: u64
        doc: Sequence number in the host's stream; in a host nest, for CAP_NET_ADMIN.
      -
        name: reason
        type: u16
        doc: Why the host is excluded.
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
      doc: Create a ring.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ ring ]
    -
      name: ring-set
      doc: >-
        Change slow, slow-ms, lag-ms, uid, gid, mode, dead-ms, rotate, proxy-timeout, conf, dev,
        like, like-dev, default-owner or note of a ring.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ ring ]
    -
      name: ring-del
      doc: Delete a ring and notify its members.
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
      doc: Show the members of one ring or of all, on this machine. Read with a buffer of 32 KiB.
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
      doc: >-
        An event. The group events is unprivileged, and has only ring and what for a control ring.
        The group admin-events needs CAP_NET_ADMIN, and has all events in full.
      attribute-set: dmring
      event:
        attributes: [ event ]
      mcgrp: events
    -
      name: proxy-elect
      doc: Make a member the proxy, or without an ID hold an election.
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
        request:
          attributes: [ view ]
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
      doc: Fetch the messages up to the record's cut that the host lacks.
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
      doc: Publish the text in why as an event of this host.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ event ]
    -
      name: auth-set
      doc: >-
        Replace the keys that authenticate links. No command returns them. Links that no longer
        qualify reconnect.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ auth ]
    -
      name: reservation-set
      doc: >-
        Replace the reserved service names of one source, or only those of the given name. Members
        that serve a name that they may no longer offer are evicted.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ reservation ]
    -
      name: reservation-get
      doc: Show the reserved service names of one ring or of all, on this host.
      attribute-set: dmring
      dump:
        request:
          attributes: [ reservation ]
        reply:
          attributes: [ reservation ]
    -
      name: topic-get
      doc: Show the subscriptions on this host, in the rings that the caller owns or administers.
      attribute-set: dmring
      dump:
        request:
          attributes: [ topic ]
        reply:
          attributes: [ topic ]
    -
      name: container-get
      doc: Show the network namespaces that may use the caller's rings.
      attribute-set: dmring
      dump:
        reply:
          attributes: [ container ]
    -
      name: container-add
      doc: Let a network namespace use the caller's rings, as an application.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ container ]
    -
      name: container-del
      doc: End the access of a network namespace, and evict its members.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ container ]
    -
      name: service-stats-get
      doc: Like service-get, with the statistics of the calls that this host has made.
      attribute-set: dmring
      dump:
        request:
          attributes: [ service ]
        reply:
          attributes: [ service ]
    -
      name: senders-set
      doc: Stop this host's jobs or senders for a drain, or report that messages may be lost.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ senders ]
    -
      name: queue-group-add
      doc: >-
        Bind a service to a topic or a prefix. Each matching message that this host publishes then
        becomes a job for the service. A source has at most 2048 bindings.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ queue-group ]
    -
      name: queue-group-del
      doc: Remove a binding, or without a topic all that the service has from that source.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ queue-group ]
    -
      name: queue-group-get
      doc: Show the bindings of the queue groups of one ring or of all, on this host.
      attribute-set: dmring
      dump:
        request:
          attributes: [ queue-group ]
        reply:
          attributes: [ queue-group ]
    -
      name: service-purge
      doc: Drop the jobs of a service that this host has accepted and still queues.
      attribute-set: dmring
      flags: [ admin-perm ]
      do:
        request:
          attributes: [ service ]
        reply:
          attributes: [ service ]

mcast-groups:
  list:
    -
      name: admin-events
      c-define-name: dmring-genl-admin-events
    -
      name: events
      c-define-name: dmring-genl-events
    -
      name: coordinator
      c-define-name: dmring-genl-coordinator-events
