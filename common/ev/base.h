/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Basic definitions for programs that use libev and GLib
 *
 * One thread runs libev's default loop and owns every structure, unless the structure's comment
 * names another owner. Times are seconds of CLOCK_MONOTONIC. GLib aborts when an allocation fails,
 * so every buffer or list that a client or a member can grow needs a limit.
 */
#ifndef COMMON_EV_BASE_H
#define COMMON_EV_BASE_H

#include <errno.h>
#include <stddef.h>
#include <string.h>

#include <ev.h>
#include <glib.h>

#include "common/proto/json-parse.h"
#include "common/util/log.h"
#include "common/util/utf8.h"

#define container_of(ptr, type, member)	((type *)((char *)(ptr) - offsetof(type, member)))

static inline double now(void)
{
	return g_get_monotonic_time() / 1e6;
}

/* Removes all entries. GLib has g_tree_remove_all() only from 2.70. */
static inline void tree_clear(GTree *tree)
{
	g_tree_destroy(g_tree_ref(tree));
}

static inline int string_tree_compare(const void *a, const void *b, void *arg)
{
	return strcmp(a, b);
}

/*
 * A map from strings, each of which belongs to its value. Use it if others choose the strings:
 * they could make g_str_hash() collide.
 */
static inline GTree *string_tree_new(void (*free_value)(void *value))
{
	return g_tree_new_full(string_tree_compare, NULL, NULL, free_value);
}

static inline int id_tree_compare(const void *a, const void *b, void *arg)
{
	const guint64 *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* The same for 64-bit numbers */
static inline GTree *id_tree_new(void (*free_value)(void *value))
{
	return g_tree_new_full(id_tree_compare, NULL, NULL, free_value);
}

/* Gives back the memory of an empty buffer that may stay idle for long. */
static inline void string_shrink(GString **s)
{
	if ((*s)->len || (*s)->allocated_len <= 256)
		return;
	g_string_free(*s, true);
	*s = g_string_new(NULL);
}

/* Restarts the timer to fire once, @after seconds from now. */
static inline void timer_set(struct ev_timer *t, double after)
{
	ev_timer_stop(EV_DEFAULT, t);
	ev_timer_set(t, after, 0);
	ev_timer_start(EV_DEFAULT, t);
}

/* Calls @fn from the event loop for each signal @signo. Call this once per signal. */
static inline void signal_watch(int signo,
				void (*fn)(struct ev_loop *loop, struct ev_signal *w, int events))
{
	static struct ev_signal watchers[NSIG];

	ev_signal_init(&watchers[signo], fn, signo);
	ev_signal_start(EV_DEFAULT, &watchers[signo]);
}

/* Invokes a watcher after the current callback returns. Stopping the watcher cancels the call. */
static inline void invoke_soon(void *watcher)
{
	ev_feed_event(EV_DEFAULT, watcher, EV_CUSTOM);
}

/* Helpers for json-c: serialization and hashing */

#define JSON_HASH_SIZE	13	/* hex digits and the NUL */

/* Compact JSON text, valid while @value is unchanged */
const char *json_text(struct json_object *value);

/* A deep copy of @object, or an empty object if @object is NULL */
struct json_object *json_copy(struct json_object *object);

/* Writes the start of the SHA-256 of json_text(@value) to @to. Returns @to. */
char *json_hash(struct json_object *value, char to[JSON_HASH_SIZE]);

/*
 * Subtracts the size of @item from *@space (bytes), and appends @item if space remains.
 * Consumes the reference to @item.
 */
void json_append_if_fits(struct json_object *array, struct json_object *item, ssize_t *space);

#endif /* COMMON_EV_BASE_H */
