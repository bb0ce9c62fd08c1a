/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The versions of the protocol between hosts, and all that the rolling upgrade needs
 *
 * Release 1.4 has version 9, and this release has version 10. A ring uses the newest version that
 * all its hosts support. dmring_core_has_protocol_10() is the only test of that version.
 *
 * The following exists only because parts of release 1.4 run beside this release. It can go when
 * 1.4 is no longer supported. Folders of services are below services/.
 *
 * For its hosts
 *   core/core.h: dmring_core_wire_reason(), because they reject DMRING_REASON_RESERVED
 *   core/core.h: dmring_core_has_watermarks(), because they reject DMRING_REC_WATERMARK
 *   core/core.h: dmring_core_reports_failed_jobs(), because they count such a job as dropped
 *   core/core-internal.h: dmring_core_packs_headers(), because they reject headers in a burst
 *   core/core.h: dmring_core_replies_may_borrow(), because they buffer less for a slow client
 *   DMRING_WIRE_HELLO_VERSION, below, and core/wire.c: NEWEST_SHIFT, the place of the real version
 *   core/core-lease.c: dmring_core_lap_heard() rejects read leases as they do, in the simulator
 *   core/core-receive.c: version_ok() accepts a BEAT without a version during a fill
 *
 * For its libraries
 *   linux/dmring.h: the marks from DMRING_MARK_CONFIRMS on, without which they omit features
 *   linux/dmring.h: dmring_group_page.protocol and DMRING_TOPIC_PROTOCOL, which they compare
 *   dmring_private.h: dmring_delegate.open_conf, which their programs set
 *
 * For its module and daemon
 *   linux/dmring_netlink.h: DMRING_A_AUTH_REQUIRED, without which they admit hosts that have no
 *       key, and DMRING_AUTH_OPTIONAL, which they then report. ringd/kernel/ring.c sends the flag
 *   ulib/kernel/mapping.c: attach_with_fallback(), because they reject the flags in NEW_FLAGS.
 *       ulib/cache/trust.c then ignores the messages without a topic
 *   linux/dmring.h: DMRING_MARK_WATERMARK, without which each read of a table is a round trip
 *   ulib/kernel/visible.c: may_be_excluded() uses the quorum lease, because they have no other
 *   ctl/module/gate.c: HIDDEN_DEVICE, because its module ignores O_EXCL
 *   common/netlink/queue-groups.h: NO_QUEUE_GROUPS and its users, common/netlink/ring-list.c:
 *       read_groups(), and common/client/host-lists.c: add_list(), because they have no groups
 *   common/conf/plan.c: owner_difference() accepts a ring without DMRING_A_RING_DEFAULT_OWNER
 *   ringd/core/report.h: kernel_view.tracks_senders, which they lack. ringd/ring/drain.c then reads
 *       what is stable from the reports, ringd/kernel/kernel.c joins one group less, and
 *       ringd/core/votes.c omits DMRING_A_VIEW_ALL_PREPARED
 *   common/client/host-jobs.c: set_drained() accepts that they do not track jobs
 *   ringd/kernel/kernel.h: has_notes, tables/lib/ring/link.h: has_record, and ring_note.exists,
 *       because they lack DMRING_A_RING_NOTE
 *
 * For its ringd
 *   ringd/core/message.c: AUTH_REQUIRED and MOVES_SEQUENCER in each report, and an unused byte in
 *       the meter's messages. Without them, it ignores a host or does not move the sequencer
 *   ringd/core/message.c: report() accepts its reports, which end before the settings
 *   ringd/core/report.h: step_request.abstains and .includes_vote, because its fill step is also
 *       its vote. ringd/core/votes.c: fill_and_vote() follows such a leader
 *   ringd/core/upgrade.c and report.is_1_4: its tentative attempts, and the hosts that it waits for
 *   ringd/state/state-text.c: "fill-voter", without which a downgrade in a fill loses the voters
 *   ringd/net/transport.c: FLAG_SHARES and FLAG_SURVEYS, without which it sends a host no messages
 *       of followers and no surveys
 *   ctl/key/hosts.c: HAS_OLD_RELEASE, because its datagrams do not name its second key
 *   ctl/health/programs.c: survey_of(), and ctl/survey/show.c, because it lacks SURVEY_GROUPS
 *   ringd/ring/bootstrap.c: follower_may_run() names the same founders of a control ring as it does
 *   ringd/provision.c, ringd/net/secure.c, conf_ring.like_dev and DMRING_A_RING_LIKE_DEV: a control
 *       ring that it has created keeps its own listener and tunnel until the module is reloaded
 *
 * For its agents and ringctl
 *   functions/model/batch.c: batch_init_format() never corrects the format, which its agents lower
 *   functions/model/schema.h: "format" in a host's entry, without which its ringctl rejects
 *       addresses and offers
 *   functions/scheduler/rollout.c: roll_back_if_user_is_lost(), for updates that its ringctl stores
 *
 * For its table library
 *   tables/lib/rules/recovery.h: DMT_MODERN, without which it takes a session for an older one
 *   tables/lib/rules/recovery.h: DMT_ASSEMBLES, because it skips parts and replacements. While a
 *       session lacks the flag, tables/lib/txn.c: submit_difference() stands in for a replacement
 *   tables/lib/store/arena.h: dmt_arena.is_1_4, because its keeper's notice has no clock
 *   tables/lib/rules/recovery.h: DMT_WATERMARKS, because its keepers send none
 *   tables/lib/keeper/server.h: dmt_notice.flags, because its arenas have no dmt_progress
 *   tables/lib/session.c: is_substitute(), and replica/record.c: dmt_record_check_donors(),
 *       because it creates a table without reading the record
 *
 * For its ringapp
 *   ringapp/protocol/ring.h: PART_AVOID, without which a sidecar does not report its own failure
 *   ringapp/redis/census.c: STATE, without which a Redis gateway sends queries in another format
 */
#ifndef _DMRING_CORE_VERSIONS_H
#define _DMRING_CORE_VERSIONS_H

/* The oldest and the newest supported version */
#define DMRING_WIRE_OLDEST	9
#define DMRING_WIRE_NEWEST	10

/*
 * The version field of HELLO, which release 1.4 sends too. Every older host accepts this value and
 * answers, so both ends learn why the link is rejected.
 */
#define DMRING_WIRE_HELLO_VERSION	5

#endif /* _DMRING_CORE_VERSIONS_H */
