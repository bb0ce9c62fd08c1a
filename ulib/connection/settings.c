// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the subscriptions, services, status and ballot that a connection gives each member
 *
 * Locking: settings_lock. Changes also take the lock, so that fork() never sees half of one.
 */
#include <search.h>

#include "settings.h"

struct key {
	enum setting_kind kind;
	const void *name;
	size_t len;
};

/**
 * struct setting - a subscription or a service
 * @key: comes first, for the tree; it points to @name
 * @is_applied: the newest member has it
 * @is_deferred: the program has added it while dmring-host was stopped
 * @is_ended: the program has removed it. It is no longer in the tree
 * @number: the service's number for the program, once it @has_number
 * @name: with a NUL at its end
 */
struct setting {
	struct key key;
	struct cds_list_head node;
	bool is_applied;
	bool is_deferred;
	bool is_ended;
	bool has_number;
	__u32 number;
	char name[];
};

static int compare(const void *left, const void *right)
{
	const struct key *a = left, *b = right;

	return (int)(a->kind - b->kind) ?: (int)(a->len - b->len) ?:
	       a->len ? memcmp(a->name, b->name, a->len) : 0;
}

static struct setting *find(struct connection *c, const struct key *key)
{
	struct setting **found = tfind(key, &c->settings.tree, compare);

	return found ? *found : NULL;
}

static struct setting *find_retired(struct connection *c, const char *service)
{
	struct setting *s;

	cds_list_for_each_entry(s, &c->settings.retired, node) {
		if (!strcmp(s->name, service))
			return s;
	}
	return NULL;
}

bool dmring_conn_find_service(struct connection *c, const char *service, __u32 *number)
{
	struct setting *s = find(c, &(struct key){ SET_SERVICE, service, strlen(service) });

	if (!s && load_relaxed(&c->drain_until))
		s = find_retired(c, service);
	if (!s || !s->has_number)
		return false;

	*number = s->number;
	return true;
}

static const char *name_in(struct cds_list_head *settings, __u32 number)
{
	struct setting *s;

	cds_list_for_each_entry(s, settings, node) {
		if (s->key.kind == SET_SERVICE && s->has_number && s->number == number)
			return s->key.name;
	}
	return NULL;
}

const char *dmring_conn_service_name(struct connection *c, __u32 number)
{
	return name_in(&c->settings.retired, number) ?: name_in(&c->settings.all, number);
}

static struct setting *create(struct connection *c, const struct key *key)
{
	struct setting *s = calloc(1, sizeof(*s) + key->len + 1);

	if (!s)
		return NULL;
	if (key->len)
		memcpy(s->name, key->name, key->len);
	s->key = (struct key){ key->kind, s->name, key->len };

	pthread_mutex_lock(&c->lock);
	if (tsearch(s, &c->settings.tree, compare)) {
		cds_list_add_tail(&s->node, &c->settings.all);
		c->settings.subscriptions += key->kind != SET_SERVICE;
	} else {
		free(s);
		s = NULL;
	}
	pthread_mutex_unlock(&c->lock);
	return s;
}

static void mark_ended(struct connection *c, struct setting *s)
{
	pthread_mutex_lock(&c->lock);
	tdelete(s, &c->settings.tree, compare);
	c->settings.subscriptions -= s->key.kind != SET_SERVICE;
	s->is_ended = true;
	pthread_mutex_unlock(&c->lock);
}

/* Reading resumes when a service has its number, or a subscription has its gap. */
static void mark_deferred(struct connection *c, struct setting *s)
{
	pthread_mutex_lock(&c->lock);
	s->is_deferred = true;
	note_event(c, ON_DEFERRED);
	c->owes_gap |= s->key.kind != SET_SERVICE;
	pthread_mutex_unlock(&c->lock);
}

static void destroy(struct connection *c, struct setting *s)
{
	if (!s->is_ended)
		mark_ended(c, s);

	pthread_mutex_lock(&c->lock);
	cds_list_del(&s->node);
	pthread_mutex_unlock(&c->lock);

	free(s);
}

/* Give @s to @member, or take it away. A service sets *@handle. */
static int apply(struct dmring *member, struct setting *s, bool end, __u32 *handle)
{
	unsigned int flags = (s->key.kind == SET_PREFIX ? DMRING_PREFIX : 0) |
			     (end ? DMRING_SUBSCRIBE_END : 0);
	int ret;

	if (s->key.kind == SET_SERVICE)
		ret = member->ops->offer(member, s->name, end, handle);
	else
		ret = member->ops->subscribe(member, s->name, s->key.len, flags);
	if (!ret)
		s->is_applied = !end;
	return ret;
}

/*
 * Service numbers. The program's stay the same, but each member counts from the start.
 */

__u32 dmring_conn_service_number(const struct connection *c, __u32 handle)
{
	const struct settings *all = &c->settings;
	size_t i;

	for (i = 0; i < all->restored_count; i++) {
		if (all->restored[i].handle == handle)
			return all->restored[i].number;
	}
	return all->number_base + handle;
}

__u32 dmring_conn_service_handle(const struct connection *c, __u32 number)
{
	const struct settings *all = &c->settings;
	size_t i;

	for (i = 0; i < all->restored_count; i++) {
		if (all->restored[i].number == number)
			return all->restored[i].handle;
	}
	return number - all->number_base;
}

static void assign_number(struct connection *c, struct setting *s, __u32 handle)
{
	struct settings *all = &c->settings;

	pthread_mutex_lock(&c->lock);
	s->number = s->is_applied ? dmring_conn_service_number(c, handle) : all->next_number;
	s->has_number = true;
	if (s->number >= all->next_number)
		all->next_number = s->number + 1;
	pthread_mutex_unlock(&c->lock);
}

static int keep_number(struct connection *c, __u32 handle, __u32 number)
{
	struct settings *all = &c->settings;
	struct renumbered *more;

	pthread_mutex_lock(&c->lock);
	more = reallocarray(all->restored, all->restored_count + 1, sizeof(*more));
	if (more) {
		more[all->restored_count++] = (struct renumbered){ handle, number };
		all->restored = more;
	}
	pthread_mutex_unlock(&c->lock);

	return more ? 0 : dmring_fail(-ENOMEM, "cannot restore the services: out of memory");
}

/*
 * The program's changes. If the member is lost meanwhile, they apply to the next one.
 */

int dmring_conn_add_setting(struct connection *c, struct dmring *member, enum setting_kind kind,
			    const void *name, size_t len, __u32 *number)
{
	struct key key = { kind, name, len };
	struct setting *s = find(c, &key);
	__u32 handle = 0;
	int ret;

	if (s && kind == SET_SERVICE)
		return dmring_fail(-EEXIST, "this member already offers service \"%s\"", s->name);
	if (s)
		return dmring_fail(-EEXIST, "this member already has that subscription");
	s = create(c, &key);
	if (!s)
		return dmring_fail(-ENOMEM, "cannot subscribe or offer: out of memory");

	ret = member ? apply(member, s, false, &handle) : 0;
	if (ret && ret != -ENOTCONN) {
		destroy(c, s);
		return ret;
	}

	if (c->settings.is_deferring)
		mark_deferred(c, s);
	if (kind == SET_SERVICE) {
		assign_number(c, s, handle);
		*number = s->number;
	}
	return ret;
}

static int remove_setting(struct connection *c, struct dmring *member, struct setting *s)
{
	__u32 unused;
	int ret = member && s->is_applied ? apply(member, s, true, &unused) : 0;

	if (!ret || ret == -ENOTCONN)
		destroy(c, s);
	return ret;
}

int dmring_conn_remove_setting(struct connection *c, struct dmring *member, enum setting_kind kind,
			       const void *name, size_t len)
{
	struct setting *s = find(c, &(struct key){ kind, name, len });

	c->settings.has_withdrawn |= s && kind == SET_SERVICE;
	if (s && c->settings.is_deferring) {
		mark_ended(c, s);
		return 0;
	}

	if (s)
		return remove_setting(c, member, s);
	if (kind == SET_SERVICE)
		return dmring_fail(-ENOENT, "this member does not offer service \"%s\"",
				   (const char *)name);
	return dmring_fail(-ENOENT, "this member has no such subscription");
}

static void retire(struct connection *c, struct setting *s)
{
	if (s->is_ended) {
		destroy(c, s);
		return;
	}

	pthread_mutex_lock(&c->lock);
	tdelete(s, &c->settings.tree, compare);
	s->is_ended = true;
	cds_list_move(&s->node, &c->settings.retired);
	pthread_mutex_unlock(&c->lock);
}

/* Withdrawing an offer fails only if the member is lost, and then it has none. */
bool dmring_conn_withdraw_all(struct connection *c, struct dmring *member, bool only_spare,
			      bool *has_heirs)
{
	struct setting *s, *next;
	bool has_none = true;

	/* Requests to such a service may be unread, and nothing is known about its servers. */
	*has_heirs &= !c->settings.has_withdrawn;

	cds_list_for_each_entry_safe(s, next, &c->settings.all, node) {
		bool has_heir = false;
		__u32 unused;

		if (s->key.kind != SET_SERVICE)
			continue;

		if (!only_spare || !s->is_applied) {
			if (member && s->is_applied)
				apply(member, s, true, &unused);
		} else if (!dmring_member_withdraw_spare(member, s->name, &has_heir)) {
			has_none = false;
			continue;
		}

		retire(c, s);
		*has_heirs &= has_heir;
	}
	return has_none;
}

void dmring_conn_free_settings(struct connection *c)
{
	struct setting *s, *next;

	cds_list_for_each_entry_safe(s, next, &c->settings.all, node)
		destroy(c, s);
	cds_list_for_each_entry_safe(s, next, &c->settings.retired, node)
		destroy(c, s);
	free(c->settings.restored);
}

/*
 * New members, and deferred changes
 */

static int restore_status(const struct settings *all, struct dmring *member)
{
	int ret = 0;

	if (all->has_ballot)
		ret = member->ops->ballot(member, all->is_willing, all->weight);
	if (!ret && all->has_status)
		ret = member->ops->status(member, all->status.state, all->status.progress,
					  all->status.text);
	return ret;
}

static int restore_setting(struct connection *c, struct dmring *member, struct setting *s)
{
	__u32 handle;
	int ret;

	if (s->is_applied)
		return 0;

	ret = apply(member, s, false, &handle);
	return ret || s->key.kind != SET_SERVICE ? ret : keep_number(c, handle, s->number);
}

int dmring_conn_begin_member(struct connection *c, struct dmring *member)
{
	struct settings *all = &c->settings;
	struct setting *s, *next;

	cds_list_for_each_entry_safe(s, next, &all->all, node) {
		s->is_applied = false;
		s->is_deferred = false;
		if (s->is_ended)
			destroy(c, s);
	}

	pthread_mutex_lock(&c->lock);
	all->is_deferring = false;
	all->number_base = all->next_number;
	all->restored_count = 0;
	pthread_mutex_unlock(&c->lock);

	return restore_status(all, member);
}

/* Even a service that has ended is offered first, so that no number is given out twice. */
int dmring_conn_apply_deferred(struct connection *c, struct dmring *member)
{
	struct setting *s, *next;

	cds_list_for_each_entry_safe(s, next, &c->settings.all, node) {
		int ret = s->is_deferred ? restore_setting(c, member, s) : 0;

		if (!ret && s->is_ended)
			ret = remove_setting(c, member, s);
		if (ret)
			return ret;
	}
	return restore_status(&c->settings, member);
}

int dmring_conn_restore(struct connection *c, struct dmring *member)
{
	int ret = c->settings.is_deferring ? dmring_conn_apply_deferred(c, member) : 0;
	struct setting *s;

	cds_list_for_each_entry(s, &c->settings.all, node) {
		if (!ret)
			ret = restore_setting(c, member, s);
	}
	return ret;
}
