/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Output of the kernel's replies as JSON or text
 *
 * A table of struct out_field describes how a nest of attributes becomes a JSON object. Text output
 * is printed from the same object and table.
 */
#ifndef COMMON_NETLINK_FORMAT_H
#define COMMON_NETLINK_FORMAT_H

#include <stdbool.h>
#include <stddef.h>

#include <linux/types.h>

#include "common/util/words.h"

struct json_object;
struct nlattr;

/* out_field.flags */
#define OUT_LINE	0x1	/* text: starts a new line */
#define OUT_STATS	0x2	/* text: printed only with -s */
#define OUT_FLAT	0x4	/* the fields of @sub belong to the enclosing object */
#define OUT_BARE	0x8	/* text: the value without the name */
#define OUT_EACH	0x10	/* a list with one value or nest for each such attribute */
#define OUT_OWNER	0x20	/* only for the ring's owner and administrators */
#define OUT_ADMIN	0x40	/* only for administrators */

/**
 * struct out_field - a member of a JSON object
 * @name: name of the member; NULL ends a table
 * @get: creates the value; its @attr is NULL if the kernel sent none. A NULL result omits the
 *       member. Not used with OUT_FLAT, for nests of OUT_EACH, or if the caller adds the member.
 * @attr: netlink attribute type. With OUT_FLAT, 0 means the enclosing nest.
 * @flags: OUT_*
 * @bit: flag that out_bit() tests, or argument for @get_sub
 * @names: NULL-terminated values of an enumeration
 * @sub: fields of the nest
 * @text: name in text output, if it differs from @name
 * @words: selects the words that replace @name or a keyword as its value in text output
 * @get_sub: with OUT_FLAT, replaces @sub by a table that is built at run time
 * @is_public: may be served to HTTP clients; see out_keep_public()
 */
struct out_field {
	const char *name;
	struct json_object *(*get)(const struct out_field *f, const struct nlattr *attr);
	__u16 attr;
	__u16 flags;
	__u32 bit;
	const char *const *names;
	const struct out_field *sub;
	const char *text;
	enum words words;
	const struct out_field *(*get_sub)(const struct out_field *f);
	bool is_public;
};

#define OUT(word, how, where, ...) \
	{ .name = (word), .get = (how), .attr = (where), __VA_ARGS__ }

#define OUT_PUBLIC(word, how, where, ...) OUT(word, how, where, .is_public = true, __VA_ARGS__)

/**
 * struct out - a list of objects to print
 * @fields: fields of each object
 * @list: JSON array
 * @columns: print text in columns with a header, instead of "name value" pairs
 * @extend: if set, request_out() calls it for each object to add members from other sources
 */
struct out {
	const struct out_field *fields;
	struct json_object *list;
	bool columns;
	void (*extend)(struct json_object *object);
};

struct json_object *out_uint(const struct out_field *f, const struct nlattr *attr);
/* Like out_uint(), but a missing attribute is null instead of 0. */
struct json_object *out_nullable(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_hex(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_octal(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_bool(const struct out_field *f, const struct nlattr *attr);
/* True if the attribute is present */
struct json_object *out_flag(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_bit(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_enum(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_str(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_addr(const struct out_field *f, const struct nlattr *attr);
struct json_object *out_nest(const struct out_field *f, const struct nlattr *attr);

/* Creates a printable string: control characters and invalid UTF-8 become '?'. */
struct json_object *out_string(const char *text, size_t len);

/* Applies out_string() to each string in @value, which another host or user has made. */
void out_clean_strings(struct json_object *value);

/* Converts @nest, which may be NULL, to a JSON object. */
struct json_object *out_object(const struct out_field *fields, const struct nlattr *nest);

/*
 * Deletes the members of a result of out_object() that are not OUT_PUBLIC(), also in nests. Those
 * with one of the flags in @hidden become null.
 */
void out_keep_public(const struct out_field *fields, struct json_object *object, __u16 hidden);

/* Callbacks for nl_dump(): append an object to a struct out, and empty its list */
void out_add(const struct nlattr *nest, void *out);
void out_restart(void *out);

/* Prints @object as JSON, indented with -p, and a newline. */
void out_json(struct json_object *object);

/* Prints the list. Returns an enum exit_status. */
int out_print(const struct out *out);
/* Like out_print(), and frees the list. */
int out_end(struct out *out);

/* Prints one object on its own line and frees it. Returns an enum exit_status. */
int out_line(const struct out_field *fields, struct json_object *object);

/*
 * enum-names.c: Keywords for the values of the kernel's enumerations: indexed by value, NULL-
 * terminated
 */

extern const char *const names_scope[];
extern const char *const names_order[];
extern const char *const names_slow[];
extern const char *const names_state[];
extern const char *const names_auth[];
extern const char *const names_link[];
extern const char *const names_phase[];
extern const char *const names_away[];
extern const char *const names_ntf[];
extern const char *const names_reason[];
extern const char *const names_reserved_by[];
extern const char *const names_term[];

/*
 * fields.c: Output fields of the kernel's objects, shared by ringctl, ringapp and ringd-agent
 */

extern const struct out_field fields_proxy[];	/* the nest DMRING_A_RING_PROXY */
extern const struct out_field fields_ring[];
extern const struct out_field fields_peer[];
extern const struct out_field fields_link[];	/* a peer's node ID and public link figures */
extern const struct out_field fields_member[];
extern const struct out_field fields_view[];
extern const struct out_field fields_reservation[];
extern const struct out_field fields_service[];
extern const struct out_field fields_status[];
extern const struct out_field fields_event[];

#endif /* COMMON_NETLINK_FORMAT_H */
