/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Conversion between C structures ("records") and JSON objects, driven by field descriptors
 *
 * The first member of a record points to the JSON object that it was decoded from, or is NULL.
 * Encoding starts from a copy of that object. So a field that only a later version knows keeps
 * its value and its position.
 */
#ifndef FUNCTIONS_MODEL_RECORD_H
#define FUNCTIONS_MODEL_RECORD_H

#include "common/ev/base.h"

/* How a user writes a field's value on a command line or in functions.d */
enum record_syntax {
	SYNTAX_NONE,		/* users cannot set the field */
	SYNTAX_FLAG,		/* the keyword alone */
	SYNTAX_TEXT,
	SYNTAX_PATH,		/* starts with "/" */
	SYNTAX_NUMBER,
	SYNTAX_BYTES,
	SYNTAX_SECONDS,		/* stored as milliseconds */
	SYNTAX_ADDRESS,		/* IP/BITS, stored in canonical notation */
	SYNTAX_ENV,		/* NAME=VALUE, repeatable */
	SYNTAX_COMMAND,		/* all arguments after "--" */
};

/**
 * struct record_field - descriptor of one field; a table of them ends with a NULL @name
 * @name: of the JSON member and the option, and usually of the C member
 * @offset: of the C member
 * @type: JSON type, derived from the type of the C member
 * @always: a new object has the field even if it is 0, false or empty
 * @syntax: of the option's value
 * @value_name: placeholder for the value in help
 * @initial: default of a numeric option
 */
struct record_field {
	const char *name;
	size_t offset;
	enum json_type type;
	bool always;
	enum record_syntax syntax;
	const char *value_name;
	__u64 initial;
};

/* A member of any other C type is a compile error. */
#define RECORD_JSON_TYPE(member) _Generic((member),	\
	const char * : json_type_string,		\
	__u64 : json_type_int,				\
	bool : json_type_boolean,			\
	struct json_object * : json_type_array)

/* @lvalue is a member of a record at address 0. */
#define RECORD_MEMBER(lvalue) \
	.offset = (size_t)&(lvalue), .type = RECORD_JSON_TYPE((typeof(lvalue))0)

#define RECORD_NAMED(text, type, member, ...) \
	{ .name = (text), RECORD_MEMBER((*(struct type *)0).member), __VA_ARGS__ }

#define RECORD_FIELD(type, member, ...)	RECORD_NAMED(#member, type, member, __VA_ARGS__)

/* Sets each numeric member to its default. */
void record_set_defaults(const struct record_field *fields, void *record);

/*
 * Fills @record from @json. Strings and arrays point into @json. A field that is missing or has
 * the wrong type becomes 0, false, "", or NULL for an array.
 */
void record_decode(const struct record_field *fields, void *record, struct json_object *json);

/* Returns a new JSON object. New fields follow in table order. A NULL string counts as "". */
struct json_object *record_encode(const struct record_field *fields, const void *record);

/* Replaces the JSON object that @record owns with its encoding, and points the members there. */
void record_refresh(const struct record_field *fields, void *record);

#endif /* FUNCTIONS_MODEL_RECORD_H */
