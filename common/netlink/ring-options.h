/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of ring options
 *
 * One row describes an option for "ring add", "ring set", "ring show", help, completion and the
 * comparison with a configuration file.
 */
#ifndef COMMON_NETLINK_RING_OPTIONS_H
#define COMMON_NETLINK_RING_OPTIONS_H

#include "common/cli/args.h"
#include "format.h"

/* Flags of struct ring_option */
#define OPTION_SET	0x1	/* can be changed on an existing ring */
#define OPTION_KEEP	0x2	/* if a configuration file omits it, any value is accepted */

/* The lines of "ring show" that have options */
enum ring_option_line {
	OPTION_LINE_NETWORK,	/* continues the line of the ring's name */
	OPTION_LINE_LIMITS,
	OPTION_LINE_ACCESS,
	OPTION_LINES
};

/**
 * struct ring_option - an option of a ring: an attribute of DMRING_A_RING, or a flag in one
 * @word: keyword, parser and attribute. Without a parser, users cannot give the option directly.
 * @format: formats the value in a list of changes; NULL if another row covers the attribute
 * @flags: OPTION_SET, OPTION_KEEP
 * @size: size of the default in bytes, 0 if there is no fixed default
 * @initial: the default; 0 with a size of 1 is also the empty string
 * @line: the line of "ring show" that has @show
 * @show: name, formatter and visibility in "ring show"; no name if the option is not shown
 */
struct ring_option {
	struct arg_spec word;
	struct json_object *(*format)(const struct out_field *f, const struct nlattr *attr);
	__u8 flags;
	__u8 size;
	__u32 initial;
	enum ring_option_line line;
	struct out_field show;
};

/* Ends with a NULL keyword */
extern const struct ring_option ring_options[];

/* Option tables for args_parse(): all options, and those that "ring set" can change */
const struct arg_spec *ring_options_for_add(void);
const struct arg_spec *ring_options_for_set(void);

/*
 * These parse "NAME OPTIONS" into a request to create or to change a ring. @buf has
 * NL_REQUEST_SIZE bytes. They return an enum exit_status.
 */
int ring_options_parse_add(struct args *w, void *buf);
int ring_options_parse_set(struct args *w, void *buf);

struct nlmsghdr;

/*
 * Completes a request to create a ring without "log", so that the largest message fits. The
 * kernel's own default is smaller. The request must end with its DMRING_A_RING, in a buffer of
 * NL_REQUEST_SIZE bytes. @hosts is the expected number of hosts, including this one.
 */
void ring_options_add_sizes(struct nlmsghdr *nlh, unsigned int hosts);

/* Could the existing ring @nest have been created without "log", with either default? */
bool ring_options_has_default_log(const struct nlattr *nest);

/* For out_field.get_sub: the fields of the options on the line @f->bit */
const struct out_field *ring_options_fields(const struct out_field *f);

/* Returns a DMRING_A_RING nest with the defaults, for free(). */
struct nlattr *ring_options_defaults(void);

#endif /* COMMON_NETLINK_RING_OPTIONS_H */
