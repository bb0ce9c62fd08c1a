// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A handle's session, and the choice of its source: the writer of the arena that the handle reads
 *
 * The source is the keeper of this host whenever that has the table, and a private replica
 * otherwise. The session owns the handle's leases. It survives a change of the source, so a restart
 * of the keeper loses no lock. It ends when the host has no quorum, because the other hosts may
 * then give its locks away. The handle is stale until its next session has joined the table.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include <sys/param.h>

#include "table.h"

#define IDLE_MS		1000
#define POLL_MS		50	/* statuses are polled, because a change raises no event */
#define SEARCH_MS	5000	/* between searches for a keeper, while a private replica works */
#define AVOID_MS	30000	/* avoid a silent keeper, or wait for its copy, this long */
#define LAG_MAX_MS	15000	/* a handle without a source becomes stale after this time */
#define RESTART_MAX_MS	5000	/* the longest wait for a keeper to restart; see below */
#define ENTRIES_PER_MS	10
#define BYTES_PER_MS	20000
#define SILENT_MS	400	/* the shortest wait for a silent keeper */

static bool has_passed(__u64 since, __u64 ms)
{
	return now_ns() - since >= ms * 1000000;
}

void dmt_session_end(struct dmring_table *t, int error, const char *why)
{
	struct dmt_session *s = &t->session;
	struct dmring_quorum quorum = { 0 };

	dmt_set_why(t, why);
	dmt_make_stale(t, error);
	dmt_client_close(&s->client);
	if (error)
		return;
	dmring_quorum_get(t->link.ring, &quorum);
	s->generation = quorum.generation;
	s->id = dmt_random();
	s->source = 0;
	s->lost_at = 0;
	s->search_at = 0;
	if (s->replica)
		dmt_replica_set_session(s->replica, s->id);
}

static void lose_source(struct dmring_table *t, const char *why)
{
	struct dmt_session *s = &t->session;

	if (s->source) {
		dmt_follow(t);
		dmt_set_why(t, why);
		dmt_disconnect(t);
		s->lost_at = now_ns();
	}
	s->source = 0;
	s->search_at = 0;
}

/* ---- the ring ---- */

static void check_quorum(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	struct dmring_quorum quorum = { .generation = s->generation };
	int ret;

	/* The only host of a ring cannot lose its quorum, unless a test injects that. */
	if (!t->link.network &&
	    (t->link.scope != DMRING_PROCESS || !dmring_quorum_get(t->link.ring, NULL))) {
		s->lease_end = ~0ULL;
		return;
	}

	ret = dmring_quorum_get(t->link.ring, &quorum);
	if (ret == -ENOTCONN)
		return;		/* see dmt_check_ring() */

	s->lease_end = ret ? 0 : quorum.confirmed_ns + quorum.lease_ms * 1000000ULL;
	if (quorum.generation != s->generation)
		dmt_session_end(t, 0, "this host has only just joined the ring");
	else if (ret == -ENOLINK && t->live)
		dmt_session_end(t, 0, dmring_end_str(ENOLINK));
}

/* ---- finding a source ---- */

/* @keeper is the status of this host's keeper, or all zero. @loaded: some replica has the table. */
struct survey {
	__u32 node;
	struct dmt_presence keeper;
	bool loaded;
};

static void survey_one(const struct dmt_presence *p, void *arg)
{
	struct survey *survey = arg;

	survey->loaded |= p->loaded;
	if (p->socket && p->node == survey->node && !survey->keeper.loaded)
		survey->keeper = *p;
}

static void drop_replica(struct dmt_session *s)
{
	if (s->replica)
		dmt_replica_destroy(s->replica);
	s->replica = NULL;
}

void dmt_session_drop(struct dmring_table *t, const char *why)
{
	struct dmt_session *s = &t->session;

	lose_source(t, why);
	if (t->keeps)
		dmt_replica_reset(s->replica, DMT_INTACT, 0, why);
	else
		drop_replica(s);
	dmt_session_end(t, 0, why);
}

static int announce_client(struct dmring_table *t)
{
	return dmt_status_announce(&t->link, (struct dmt_presence){
		.session = t->session.id, .role = DMT_ROLE_CLIENT });
}

/*
 * If the private replica is the current source, it keeps running until the keeper has taken over.
 */
static int connect_to(struct dmring_table *t, const struct dmt_presence *keeper)
{
	struct dmt_session *s = &t->session;
	int ret;

	if (!s->source)
		drop_replica(s);
	ret = s->replica ? 0 : announce_client(t);
	if (!ret)
		ret = dmt_client_connect(&s->client, &t->link, keeper->socket, s->id);
	if (ret && ret != -EAGAIN) {
		s->avoid_until = deadline_in(SEARCH_MS);
		t->link.unshared = -ret;
	}
	return ret;
}

static void start_replica(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	struct dmring_table_opts opts = t->opts;
	int ret;

	/* A handle that has had the table waits for its return, however long that takes. */
	if (t->arena && t->link.scope != DMRING_PROCESS)
		opts.flags &= ~DMRING_TABLE_CREATE;
	opts.flags |= t->arena ? DMRING_TABLE_NOWAIT : 0;
	ret = dmt_replica_create(&s->replica, &t->link, &opts);
	if (ret) {
		dmt_set_why(t, dmring_why());
		drop_replica(s);
		if (!t->arena && !(t->opts.flags & DMRING_TABLE_NOWAIT))
			dmt_session_end(t, ret, t->why);
		return;
	}
	dmt_replica_set_session(s->replica, s->id);
	dmt_replica_fall_back_on(s->replica, t->arena);
}

/* How long reads and commits are delayed (ms), to spare this process a copy of the table */
static __u64 cost_of_copy(const struct dmring_table *t)
{
	return MIN(dmt_live_size(dmt_published(t->arena)) / BYTES_PER_MS, RESTART_MAX_MS);
}

/*
 * After losing the keeper, wait for its restart before starting a private replica. Otherwise every
 * client would copy the table at each restart. The wait is longer while it delays nobody.
 */
static bool expects_restart(struct dmring_table *t)
{
	const struct dmt_session *s = &t->session;
	bool is_needed;
	__u64 ms;

	if (!s->lost_at || now_ns() < s->avoid_until)
		return false;

	pthread_mutex_lock(&t->lock);
	is_needed = t->blocked;
	pthread_mutex_unlock(&t->lock);

	ms = dmt_tree_count(dmt_root(dmt_published(t->arena))) / ENTRIES_PER_MS;
	return !has_passed(s->lost_at, MIN(ms, is_needed ? cost_of_copy(t) : RESTART_MAX_MS));
}

/* While this host's keeper is getting a copy, delay the replica's JOIN: one copy serves both. */
static void defer_copy(struct dmt_session *s, const struct survey *survey)
{
	bool defers = survey->keeper.session && !survey->keeper.loaded && survey->loaded;

	if (!defers)
		s->deferring_since = 0;
	else if (!s->deferring_since)
		s->deferring_since = now_ns();
	if (defers && s->replica->phase != DMT_LIVE && !has_passed(s->deferring_since, AVOID_MS))
		s->replica->join_at = deadline_in(4 * POLL_MS);
}

/* Do not abandon a copy that is already arriving, because the keeper may yet reject this handle. */
static bool may_connect(const struct dmt_session *s)
{
	return now_ns() >= s->avoid_until &&
	       (s->source || !s->replica || s->replica->phase == DMT_SEEKING);
}

static void find_source(struct dmring_table *t)
{
	struct survey survey = { .node = t->link.node };
	struct dmt_session *s = &t->session;
	int ret;

	if (t->keeps || s->client.fd >= 0 || now_ns() < s->search_at)
		return;
	s->search_at = deadline_in(s->source ? SEARCH_MS : POLL_MS);
	ret = dmt_status_survey(&t->link, survey_one, &survey);
	if (ret == -EACCES)
		dmt_session_end(t, ret, "a table needs both read and write permission on its ring");
	if (ret)
		return;
	if (survey.keeper.loaded && may_connect(s)) {
		ret = connect_to(t, &survey.keeper);
		if (!ret || ret == -EAGAIN)
			return;
	}
	if (!s->replica && !expects_restart(t))
		start_replica(t);
	if (s->replica)
		defer_copy(s, &survey);
}

int dmt_session_prepare(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	__u64 now;

	if (s->lost_at && has_passed(s->lost_at, LAG_MAX_MS))
		dmt_session_end(t, 0, t->why);
	find_source(t);
	if (!s->source || (s->replica && s->client.fd >= 0))
		return POLL_MS;
	now = s->lease_end == ~0ULL ? 0 : boottime_ns();
	return MIN((MAX(s->lease_end, now) - now) / 1000000 + 1, IDLE_MS);
}

/* ---- using a source ---- */

/**
 * struct source - an arena whose writer has applied this session's JOIN
 * @version: the table's version at that JOIN
 * @seq: the first revision that may have the outcome of one of the session's commits
 */
struct source {
	struct dmt_arena *arena;
	__u64 id;
	__u64 version;
	__u64 seq;
};

static bool continues(const struct dmring_table *t, const struct dmt_revision *rev)
{
	return t->live && dmt_origin(dmt_published(t->arena))->began == dmt_origin(rev)->began;
}

/* A library of release 1.4 creates a table in memory while the keepers of the real one are down. */
static bool is_substitute(const struct dmring_table *t, const struct dmt_status *status)
{
	return dmt_record_stage(t->link.record) == DMT_STAGE_STORED &&
	       !load_relaxed(&status->voters.count);
}

/*
 * Returns true if the handle may switch to @src. The source must have published everything up to
 * the JOIN, so that reads see all earlier commits. It must not be behind the current arena either.
 */
static bool is_ready(struct dmring_table *t, const struct source *src)
{
	const struct dmt_status *status = &src->arena->header->status;
	const struct dmt_revision *rev = dmt_published(src->arena);
	char why[DMT_WHY_SIZE] = "waiting for the keepers to store the table";
	int stall = dmt_describe_stall(src->arena, why);

	if (!t->session.lease_end)
		return false;
	if (load_relaxed(&status->voters.flags) & DMT_READABLE && !is_substitute(t, status) &&
	    (rev->version >= src->version || stall == -EROFS || stall == -EHOSTDOWN) &&
	    (!continues(t, rev) || rev->version >= dmt_published(t->arena)->version))
		return true;
	dmt_set_why(t, why);
	return false;
}

static int is_own(const struct dmt_entry *e, void *session)
{
	return e->owner == *(__u64 *)session;
}

static bool owns_lease(struct dmt_session *s, const struct dmt_arena *arena)
{
	return dmt_tree_each_lease(dmt_root(dmt_load(&arena->header->head)), is_own, &s->id);
}

/* A commit that takes a lease waits for this. Its own thread could not limit the time. */
static void announce_leases(struct dmring_table *t)
{
	__u64 session = t->session.id;

	if (load_relaxed(&t->leases_wanted) != session || t->leases_shown == session)
		return;
	if (dmt_status_set_leases(&t->link, session))
		return;

	pthread_mutex_lock(&t->lock);
	t->leases_shown = session;
	pthread_mutex_unlock(&t->lock);
	pthread_cond_broadcast(&t->changed);
}

/*
 * Removes "leases" from the handle's status once the session owns none. A restore of the table
 * waits for every process with that status, even for a stopped one.
 */
static void review_leases(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	bool has_none;

	if (!s->source || now_ns() < s->review_at || !t->link.lease_session)
		return;
	s->review_at = deadline_in(IDLE_MS);

	pthread_mutex_lock(&t->lock);
	has_none = cds_list_empty(&t->commits) && !t->unsure && !owns_lease(s, t->arena);
	if (has_none) {
		store_relaxed(&t->leases_wanted, 0);
		t->leases_shown = 0;
	}
	pthread_mutex_unlock(&t->lock);

	if (has_none)
		dmt_status_set_leases(&t->link, 0);
}

/*
 * Switches to @src. The replicas may have removed the session while it had no source. Its JOIN then
 * lists it again, but without its leases. In that case end the session, so the program learns of
 * it.
 */
static void adopt(struct dmring_table *t, const struct source *src)
{
	struct dmt_session *s = &t->session;

	if (t->live && !s->source && t->link.lease_session == s->id &&
	    !owns_lease(s, src->arena) && owns_lease(s, t->arena)) {
		dmt_session_end(t, 0, "the other replicas declared this handle dead");
		return;
	}

	if (dmt_rescue_begin(t, src->arena)) {
		dmt_set_why(t, "out of memory for a backup of the superseded table");
		return;
	}

	s->source = src->id;
	s->lost_at = 0;
	s->search_at = deadline_in(SEARCH_MS);
	dmt_follow_into(t, src->arena, src->seq, continues(t, dmt_published(src->arena)));
}

static void use(struct dmring_table *t, const struct source *src)
{
	struct dmt_session *s = &t->session;

	if (s->source)
		dmt_follow(t);
	if (s->source == src->id && src->arena != t->arena)
		dmt_follow_into(t, src->arena, s->seen->seq + 1, true);
	else if (s->source != src->id && is_ready(t, src))
		adopt(t, src);
}

static void check_replica(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	struct dmt_replica *r = s->replica;
	enum dmt_break broken = r->broken;

	r->broken = DMT_INTACT;
	s->is_interrupted |= broken == DMT_GAP;
	if (broken)
		lose_source(t, r->why);
	if (broken == DMT_LOST || r->error ||
	    (broken && t->link.lease_session != s->id))
		dmt_session_end(t, r->error, r->why);
	else if (r->listed)
		use(t, &(struct source){
			dmt_state_arena(&r->state), r->state.store.id, r->listed, ~0ULL });
	else
		dmt_set_why(t, r->why);
}

static void lose_keeper(struct dmring_table *t, int error)
{
	struct dmt_session *s = &t->session;

	if (!s->replica)
		lose_source(t, "the keeper of this host has stopped");
	else
		s->replica->ready_due = true;
	if (error != -ESTALE && (error != -ECONNRESET || !s->client.arena))
		s->avoid_until = deadline_in(error == -ECONNRESET ? SEARCH_MS : AVOID_MS);
	t->link.unshared = -error;
	dmt_client_close(&s->client);
	if (error == -ESTALE)
		dmt_session_end(t, 0, "the keeper of this host has ended this handle's session");
}

/* The handle gives up on a silent keeper early if a read or a commit waits for it. */
static int check_client(struct dmring_table *t)
{
	struct dmt_client *c = &t->session.client;
	bool is_urgent = t->session.source && load_relaxed(&t->late_commits);
	int ret = dmt_client_check(c, &t->link, is_urgent);

	if (!ret && is_urgent && c->silent_ms >= SILENT_MS + cost_of_copy(t))
		return -ETIMEDOUT;
	return ret;
}

/*
 * The keeper has only the outcomes of commits after the client's JOIN. So switch to the keeper only
 * when the private replica has reached that JOIN, and has supplied all earlier outcomes.
 */
static void check_keeper(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;
	struct dmt_client *c = &s->client;
	int ret = check_client(t);

	if (ret) {
		lose_keeper(t, ret);
		return;
	}
	if (!c->arena && !s->source && dmt_link_is_stable(&t->link))
		dmt_set_why(t, "the keeper of this host does not answer; is it stopped?");
	if (!c->arena || (s->replica && s->source && s->replica->own_round != c->round))
		return;
	use(t, &(struct source){ c->arena, c->round, c->joined.version, c->joined.seq + 1 });
	if (s->source && s->source == c->round) {
		drop_replica(s);
		announce_client(t);
	}
}

void dmt_session_update(struct dmring_table *t)
{
	struct dmt_session *s = &t->session;

	check_quorum(t);
	if (s->replica)
		check_replica(t);
	if (s->client.fd >= 0)
		check_keeper(t);
	review_leases(t);
	announce_leases(t);
	dmt_rescue_update(t);
	if (!s->lease_end && !t->error)
		dmt_set_why(t, dmring_end_str(ENOLINK));
}
