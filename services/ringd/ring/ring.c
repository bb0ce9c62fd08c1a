// SPDX-License-Identifier: GPL-2.0-or-later
/* A managed ring: connects its coordinator to the kernel, the state file and the network */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "common/util/log.h"
#include "core/report.h"
#include "core/coordinator.h"
#include "ring.h"
#include "state/state.h"

#define RETRY_INTERVAL	(1000 * DMRING_NS_PER_MS)
#define DRAIN_INTERVAL	(20 * DMRING_NS_PER_MS)
#define LOG_INTERVAL	(60000 * DMRING_NS_PER_MS)
#define UNKNOWN_KEY	"uses an unknown key; install the same key file on all hosts"

/*
 * Callbacks of the coordinator
 */

/* A stale request has only been overtaken by another attempt. */
static int report_step(struct managed_ring *mr, enum stall_step step, int err)
{
	if (err && err != -ESTALE)
		stall_note_rejection(mr, step, kernel_error(&mr->daemon->kernel, err));
	return errors_report_kernel(mr, ERROR_STEP, err);
}

static int get_view(void *arg, struct kernel_view *v)
{
	struct managed_ring *mr = arg;
	int err = kernel_view_get(&mr->daemon->kernel, mr->name, v);

	mr->deleted |= err == -ENOENT;
	return errors_report_kernel(mr, ERROR_VIEW, err);
}

static int prepare(void *arg, u32 number, u32 attempt, bool joins)
{
	struct managed_ring *mr = arg;
	int err = kernel_view_prepare(&mr->daemon->kernel, mr->name, number, attempt, joins);

	return report_step(mr, STALL_PREPARE, err);
}

/* A host that has just found the leader may not have contacted this host yet. */
static bool knows_all(struct managed_ring *mr, const struct dmring_view_record *rec)
{
	const struct host *host;
	u16 i;

	for (i = 0; i < rec->count; i++) {
		host = hosts_find(&mr->hosts, rec->host[i].node);
		if (rec->host[i].node != mr->transport.node && (!host || !host->in_kernel.len))
			return false;
	}
	return true;
}

static int fill(void *arg, const struct dmring_view_record *rec)
{
	struct managed_ring *mr = arg;
	int err = kernel_view_fill(&mr->daemon->kernel, mr->name, rec);

	if (err && mr->open && !knows_all(mr, rec))
		return -EAGAIN;
	return report_step(mr, STALL_FILL, err);
}

static int install(void *arg, u32 number, u32 attempt, bool all_prepared)
{
	struct managed_ring *mr = arg;
	int err = kernel_view_install(&mr->daemon->kernel, mr->name, number, attempt, all_prepared);

	return report_step(mr, STALL_INSTALL, err);
}

static int store(void *arg, const struct persistent_state *ps)
{
	struct managed_ring *mr = arg;
	const struct hosts *addresses = mr->open && !mr->base ? &mr->hosts : NULL;
	char errbuf[ERRMSG_SIZE] = "";
	int err = state_begin_store(&mr->daemon->dir, mr->name, ps, addresses, errbuf);

	return err == -EINPROGRESS ? err : errors_report(mr, ERROR_STATE_FILE, err, errbuf);
}

static u64 write_time(void *arg)
{
	struct managed_ring *mr = arg;

	return state_write_time(&mr->daemon->dir, mr->name);
}

void ring_check_write(struct managed_ring *mr)
{
	char errbuf[ERRMSG_SIZE] = "";
	u64 duration = write_time(mr);
	int err = state_end_store(&mr->daemon->dir, mr->name, errbuf);

	losses_check_write(mr);
	if (err == -EINPROGRESS || !mr->c->votes.write)
		return;

	errors_report(mr, ERROR_STATE_FILE, err, errbuf);
	mr->due = coordinator_on_stored(mr->c, err, duration, loop_now());
}

static void send_report(void *arg, u32 node, const struct report *r, bool want_reply)
{
	u8 buf[MESSAGE_MAX];

	share_send(arg, node, buf, message_put_report(buf, r, want_reply));
}

static void send_request(void *arg, u32 node, const struct step_request *req)
{
	struct managed_ring *mr = arg;
	u8 buf[MESSAGE_MAX];

	share_send(mr, node, buf, message_put_request(buf, mr->c->votes.disk.node, req));
}

/* Returns false if host @node is unknown. */
static bool find_link_path(struct managed_ring *mr, u32 node, struct probe_path *path)
{
	const struct host *host = hosts_find(&mr->hosts, node);

	if (!host)
		return false;

	path->to = hosts_link_addr(&mr->hosts, host);
	path->dev = share_link_dev(mr);
	return true;
}

static void start_probe(void *arg, u32 node, u64 timeout)
{
	struct managed_ring *mr = arg;
	struct probe_path path = { .resvport = mr->resvport };

	if (!find_link_path(mr, node, &path))
		return coordinator_on_probe(mr->c, node, PROBE_NONE, mr->c->now);

	errors_report(mr, ERROR_PROBE,
		      prober_start(&mr->prober, node, &path, loop_now() + timeout), "");
}

static void end_probe(void *arg, u32 node, enum probe_result result)
{
	struct managed_ring *mr = arg;
	struct host *host = hosts_find(&mr->hosts, node);
	struct secure *secure = share_carrier(mr)->secure;

	if (host && ring_hears(mr, node))
		nat_note_probe(&mr->hosts, host, result);

	/* A tunnel must not lower its MTU because of random loss. */
	result = probe_explain(mr->c, &(mr->base ?: mr)->meter, node, result);
	coordinator_on_probe(mr->c, node, secure_explain_probe(secure, node, result), loop_now());
}

static u32 random_u32(void *arg)
{
	(void)arg;
	return randombytes_random();
}

static void log_line(void *arg, const char *line)
{
	struct managed_ring *mr = arg;

	log_ring(mr->name, "%s", line);
}

const struct coordinator_ops ring_coordinator_ops = {
	.votes = { get_view, prepare, fill, install, store },
	.report = send_report, .request = send_request, .probe = start_probe, .random = random_u32,
	.log = log_line, .write_time = write_time,
};

/*
 * Callbacks of the meter
 */

static_assert(TRAIN_MESSAGE <= SEGMENT_MAX, "a train's datagrams must arrive one by one");

static void send_meter(void *arg, u32 node, const struct meter_message *message)
{
	struct managed_ring *mr = arg;
	u8 buf[MESSAGE_MAX];

	share_send(mr, node, buf, message_put_meter(buf, mr->transport.node, message));
}

static bool ping_tcp(void *arg, u32 node, u32 number)
{
	/* The links need the few reserved ports that there are. */
	struct probe_path path = { .resvport = false };
	struct managed_ring *mr = arg;
	int err;

	if (!find_link_path(mr, node, &path))
		return false;

	/* Pings are frequent, so a success does not let the same error be logged again. */
	err = tcp_pings_send(&mr->tcp_pings, node, number, &path);
	if (err)
		errors_report(mr, ERROR_TCP_PING, err, "");
	return !err;
}

const struct meter_ops ring_meter_ops = { send_meter, measure_links, ping_tcp };

/*
 * Incoming messages
 */

/*
 * A ringd that starts outside a view has no tunnel sessions, and its clock may have been set back.
 * A ringd that starts in a view has kept its sessions, so they must not be dropped here.
 */
static void note_restart(struct managed_ring *mr, const struct report *r)
{
	struct host *host = hosts_find(&mr->hosts, r->node);

	if (!host || host->reported == host->contact.session)
		return;
	host->reported = host->contact.session;
	if (!r->live && votes_live(&mr->c->votes))
		secure_drop_session(mr->secure, r->node);
}

static const char *option_name(u8 options)
{
	if (options & OPTIONS_TLS)
		return "encrypt";
	return options & OPTIONS_ORDER ? "order" : "identify";
}

/*
 * A view cannot contain two hosts whose kernels reject each other. Hosts with different options
 * ignore each other's messages, as in a partition, and the side with a quorum continues.
 */
static bool options_differ(struct managed_ring *mr, const struct message *m)
{
	struct host *host = hosts_find(&mr->hosts, m->from);
	u8 other;

	if (!host || m->kind != MESSAGE_REPORT)
		return host && host->differs;
	other = m->report.options ^ mr->c->cfg.options;
	if (other && !host->differs)
		log_ring(mr->name,
			 "host %u has a different \"%s\" setting and cannot share a ring with this host; on the misconfigured host, correct the configuration file, reload ringd and run \"ringctl ring del %s\"",
			 m->from, option_name(other), mr->name);
	host->differs = other;
	host->formed = m->report.cluster_id;
	return other;
}

/* The kernel must have the note before this host enters a view with the host that has sent it. */
static void adopt_note(struct managed_ring *mr, u64 note)
{
	if (note <= mr->c->cfg.note)
		return;

	if (!errors_report_kernel(mr, ERROR_NOTE,
				  kernel_ring_raise_note(&mr->daemon->kernel, mr->name, note)))
		mr->c->cfg.note = note;
}

static void handle_message(struct managed_ring *mr, const struct message *m)
{
	const struct host *host = hosts_find(&mr->hosts, m->from);
	u64 due = 0;

	if ((host && host->retired) || options_differ(mr, m))
		return;

	if (m->kind == MESSAGE_METER) {
		measure_receive(mr, m);
		return;
	}

	if (m->kind == MESSAGE_REQUEST) {
		coordinator_on_request(mr->c, m->from, &m->request, loop_now());
	} else {
		note_restart(mr, &m->report);
		adopt_note(mr, m->report.note);
		due = coordinator_on_report(mr->c, &m->report, m->want_reply, loop_now());
	}
	mr->due = min(mr->due, due);
}

static struct contact *find_contact(void *arg, __u32 node)
{
	struct managed_ring *mr = arg;
	struct host *host = hosts_find(&mr->hosts, node);

	return host ? &host->contact : NULL;
}

/* Rate limit for messages that remote hosts can trigger at will */
static bool may_log(u64 *not_before)
{
	if (loop_now() < *not_before)
		return false;
	*not_before = loop_now() + LOG_INTERVAL;
	return true;
}

/* A datagram could not be decrypted. For a known host, log that only once. */
static void log_unknown_key(struct managed_ring *mr)
{
	struct host *host = hosts_at(&mr->hosts, &mr->transport.undecryptable_from);
	char at[ADDR_TEXT_SIZE];

	if (host)
		host->bad_key_at = loop_now();
	if (host && !host->key_logged) {
		log_ring(mr->name, "host %u " UNKNOWN_KEY, host->contact.node);
		host->key_logged = true;
	} else if (!host && mr->open && may_log(&mr->log_key_at)) {
		log_ring(mr->name, "the host at %s " UNKNOWN_KEY,
			 addr_text(&mr->transport.undecryptable_from, at));
	}
}

static void log_duplicate_id(struct managed_ring *mr)
{
	char at[ADDR_TEXT_SIZE];

	if (may_log(&mr->log_duplicate_at))
		log_ring(mr->name,
			 "two hosts use node ID %u, one of them at %s; give each host its own node ID",
			 mr->transport.duplicate, addr_text(&mr->transport.duplicate_at, at));
	mr->transport.duplicate = 0;
}

static struct contact *add_contact(void *arg, __u32 node)
{
	struct managed_ring *mr = arg;
	struct host *host = join_add_host(mr, node);

	if (!mr->open && may_log(&mr->log_unlisted_at))
		log_ring(mr->name,
			 "ignoring host %u: it is not in the configuration file; add its \"peer\" line and reload ringd",
			 node);
	return host ? &host->contact : NULL;
}

static void note_outdated(void *arg, __u32 node, const struct addr *from)
{
	struct managed_ring *mr = arg;
	struct host *host = hosts_find(&mr->hosts, node);
	char at[ADDR_TEXT_SIZE];

	if (host)
		host->outdated_at = loop_now();

	if (may_log(host ? &host->log_outdated_at : &mr->log_outdated_at))
		log_ring(mr->name,
			 "ignoring host %u at %s: its ringd is " OUTDATED_CAUSE "; " OUTDATED_HINT,
			 node, addr_text(from, at));
}

const struct transport_ops ring_transport_ops = {
	.find = find_contact, .add = add_contact, .clash = join_reject_id,
	.outdated = note_outdated,
};

/* A host that has started a session or has moved lacks the earlier messages: send them again. */
static void resend_to_restarted(struct managed_ring *mr)
{
	struct host *host;

	for (host = mr->hosts.of; host < mr->hosts.of + mr->hosts.count; host++) {
		if (host->table_sent == host->contact.restarts)
			continue;
		host->table_sent = host->contact.restarts;
		join_send_hosts(mr, host);
		coordinator_resend(mr->c, host->contact.node);
	}
	mr->due = 0;
}

static void dispatch(struct managed_ring *mr, const u8 *buf, size_t len)
{
	struct message m;

	if (leave_is_message(buf, len))
		leave_receive(mr, buf, len);
	else if (len > 1 && buf[1] == MESSAGE_FAULT)
		diagnose_receive_fault(mr, buf, len);
	else if (len > 1 && buf[1] == MESSAGE_REJECTION)
		stall_receive_rejection(mr, buf, len);
	else if (len > 1 && buf[1] == MESSAGE_SURVEY)
		survey_receive(&mr->daemon->survey, mr->name, mr->transport.node,
			       mr->hosts.count + 1, buf, len);
	else if (!message_get(buf, len, &m))
		handle_message(mr, &m);
	else if (mr->open && !mr->base)
		join_handle_message(mr, buf, len);
}

void ring_receive(void *arg)
{
	struct managed_ring *mr = arg, *follower;
	unsigned long undecryptable = mr->transport.undecryptable;
	unsigned long restarts = mr->transport.restarts;
	u8 buf[TRANSPORT_MAX];
	int len = 0, n;

	for (n = 0; n < TRANSPORT_BATCH && len >= 0; n++) {
		len = transport_receive(&mr->transport, buf);
		if (len <= 0)
			continue;
		follower = share_find_receiver(mr, buf, len);
		if (follower)
			dispatch(follower, buf + SHARE_HEADER, len - SHARE_HEADER);
		else
			dispatch(mr, buf, len);
	}
	if (mr->transport.undecryptable != undecryptable)
		log_unknown_key(mr);
	if (mr->transport.duplicate)
		log_duplicate_id(mr);
	if (mr->transport.restarts != restarts)
		resend_to_restarted(mr);
}

/*
 * Running
 */

/* Update the tunnel first: the kernel connects to a new address at once. Failures are retried. */
static void sync_addresses(struct managed_ring *mr)
{
	char errbuf[ERRMSG_SIZE] = "";
	int err;

	if (loop_now() < mr->hosts.retry_at || !(mr->secure->stale || hosts_have_moved(&mr->hosts)))
		return;
	err = secure_sync_tunnel(mr->secure, &mr->hosts, errbuf);
	errors_report(mr, ERROR_TUNNEL, err, errbuf);
	if (!err) {
		err = hosts_sync_kernel(&mr->hosts, &mr->daemon->kernel, mr->name);
		if (errors_report_kernel(mr, ERROR_PEER, err) == -EADDRINUSE)
			prune_addresses(mr);
	}
	mr->hosts.retry_at = err ? loop_now() + RETRY_INTERVAL : 0;
}

/* A socket stays bound to its device, even after that device is deleted. */
static void follow_device(struct managed_ring *mr)
{
	char errbuf[ERRMSG_SIZE] = "";
	int err;

	if (mr->base || !transport_needs_rebind(&mr->transport))
		return;
	err = transport_rebind(&mr->transport, &mr->at, errbuf);
	if (!err)
		err = loop_watch(mr->daemon->loop, mr->transport.fd, &mr->watch);
	errors_report(mr, ERROR_TRANSPORT, err, errbuf);
}

bool ring_has_host(const struct managed_ring *mr, u32 node)
{
	return votes_has(&mr->c->votes, node);
}

/* Without a network, a new host cannot discover whether the ring already exists. */
static bool cannot_discover(const struct managed_ring *mr)
{
	return (mr->base ?: mr)->discovery.no_device && !mr->hosts.count &&
	       !mr->c->votes.disk.cluster_id;
}

/*
 * A ringd that does not list this host answers challenges, but sends no report. A host that reports
 * on the base ring lists this host, and so has no follower if it sends no report for that.
 */
static bool is_non_reporting(struct managed_ring *mr, const struct host *host)
{
	const struct host *via = mr->base ? hosts_find(&mr->base->hosts, host->contact.node) : host;

	if (host->differs)
		return host->formed;
	return via && via->contact.session && !via->reported && !via->differs;
}

static void mark_non_reporting(struct managed_ring *mr)
{
	const struct host *host;
	struct known_host *k;

	if (mr->c->votes.disk.cluster_id)
		return;
	for (k = mr->c->known; k < mr->c->known + mr->c->count; k++) {
		host = hosts_find(&mr->hosts, k->node);
		k->non_reporting = host && host->listed && is_non_reporting(mr, host);
	}
}

void ring_kernel_changed(struct managed_ring *mr)
{
	coordinator_kernel_changed(mr->c);
	mr->settings_stale = true;
	mr->losses.due = 0;
	mr->due = 0;
}

/* The kernel sends no event when members send messages, so a draining host polls it. */
static u64 coordinate(struct managed_ring *mr)
{
	u64 due;

	if (!drain_waits(&mr->drain, mr->c))
		return coordinator_run(mr->c, loop_now());
	coordinator_kernel_changed(mr->c);
	due = coordinator_run(mr->c, loop_now());
	if (!drain_may_leave(mr))
		return min(due, loop_now() + DRAIN_INTERVAL);
	coordinator_set_leaving(mr->c, true);
	mr->c->awaits_jobs = false;
	return 0;
}

/* The ring is not formed, is degraded, or has no other host. */
static bool is_searching(const struct managed_ring *mr)
{
	return mr->c->degraded_at || mr->c->votes.k.view.count < 2;
}

void ring_run(struct managed_ring *mr)
{
	struct managed_ring *follower;

	follow_device(mr);
	share_follow(mr);
	prune_hosts(mr);
	secure_poll(mr->secure, &mr->hosts);
	nat_update(&mr->hosts);
	prober_run(&mr->prober, end_probe, mr);
	sync_addresses(mr);
	leave_send_requests(mr);
	drain_follow(mr);
	leave_limit_removal(mr);
	discovery_run(&mr->discovery, mr->name, is_searching(mr));
	mark_non_reporting(mr);
	settings_refresh(mr);

	/* The senders stop before a drain looks at them, and resume once this host is back. */
	losses_run(mr);
	if (cannot_discover(mr) || !bootstrap_may_run(mr))
		mr->due = loop_now() + RETRY_INTERVAL;
	else
		mr->due = coordinate(mr);
	losses_run(mr);

	errors_report_kernel(mr, ERROR_AUTH, link_auth_sync(mr));
	diagnose_send_fault(mr);
	diagnose_log_links(mr);
	diagnose_log_lacking(mr);
	mr->due = min(mr->due, prober_due(&mr->prober));
	mr->due = min(mr->due, mr->losses.due);
	if (mr->secure->settle_at)
		mr->due = min(mr->due, mr->secure->settle_at);
	status_update(&mr->status, mr->c, mr->name);
	stall_run(mr);
	for (follower = mr->followers; follower; follower = follower->next_follower) {
		share_follow(follower);
		drain_follow(follower);
	}
}

const struct addr *ring_host_addr(const struct managed_ring *mr, u32 node)
{
	static const struct addr none;
	const struct host *host = hosts_find((struct hosts *)&mr->hosts, node);

	if (node == mr->c->known[mr->c->self].node)
		return &share_carrier(mr)->at;
	return host ? hosts_addr(host) : &none;
}
