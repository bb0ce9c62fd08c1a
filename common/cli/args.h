/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parsing of the arguments of a command line, or of a line of a configuration file
 *
 * Functions that return int return an enum exit_status and report their own errors.
 */
#ifndef COMMON_CLI_ARGS_H
#define COMMON_CLI_ARGS_H

#include <stddef.h>

#include <linux/types.h>

#include "common/util/sockaddr.h"
#include "verb.h"

/**
 * struct args - a cursor over arguments
 * @argc: number of arguments left
 * @argv: the next argument
 * @where: prefix of error messages, "" or "FILE:LINE: "
 * @why: if set, receives the error message instead of stderr; the caller frees the message
 * @more: extra options that args_parse() tries before its own table, or NULL
 * @more_to: destination of the values of @more
 * @seen: one bit for each option that args_parse() has found in its table
 * @seen_more: the same for @more
 * @bits: flags collected by args_bit()
 * @retry_until: deadline from stop_deadline() until which to wait for host names to resolve and for
 *            interfaces to appear; 0 for no waiting
 */
struct args {
	int argc;
	char **argv;
	const char *where;
	char **why;
	const struct arg_spec *more;
	void *more_to;
	__u64 seen;
	__u64 seen_more;
	__u32 bits;
	__s64 retry_until;
};

/**
 * struct arg_spec - an option: its keyword and the parser of its value
 * @name: the keyword
 * @take: consumes the value and stores it in @to
 * @at: netlink attribute type, or offset in a structure
 * @names: NULL-terminated values of an enumeration
 * @bit: flag for args_bit()
 * @required: the option must be given
 * @rest: the arguments after the value are another program's command line
 * @repeats: the option may be given more than once
 * @value: syntax of the value for help and completion, such as "SECONDS|never", or "" if the
 *         option has no value. NULL selects a default that fits @take; see args_syntax().
 * @help: description for "ringctl help"
 */
struct arg_spec {
	const char *name;
	int (*take)(struct args *w, const struct arg_spec *d, void *to);
	size_t at;
	const char *const *names;
	__u32 bit;
	bool required;
	bool rest;
	bool repeats;
	const char *value;
	const char *help;
};

#define ARG(word, how, where, ...) \
	{ .name = (word), .take = (how), .at = (where), __VA_ARGS__ }

/* Reports a usage error. Returns STATUS_USAGE. */
__printf(2, 3) int args_error(const struct args *w, const char *fmt, ...);

/* Like args_error(), but reports an invisible or typographic character in @word instead. */
__printf(3, 4) int args_invalid(const struct args *w, const char *word, const char *fmt, ...);

/* Consumes the next argument. Returns NULL if none is left. */
const char *args_next(struct args *w);

/* Consumes the next argument. Reports the usage error @fmt if none is left. */
__printf(3, 4) int args_require(struct args *w, const char **to, const char *fmt, ...);

/* Consumes a required ring name. */
int args_ring(struct args *w, const char **to);

/* Like args_ring(), for a new ring: rejects characters that make names look alike. */
int args_new_ring(struct args *w, const char **to);

/* Consumes an optional last argument; *@to is NULL without one. */
int args_last(struct args *w, const char **to);

/* Reports a usage error if arguments are left. */
int args_end(struct args *w);

/* Returns the option @name of the table @d, or NULL. @d may be NULL. */
const struct arg_spec *args_find(const struct arg_spec *d, const char *name);

/* Parses all remaining arguments as options of @table, which ends with a NULL name. */
int args_parse(struct args *w, const struct arg_spec *table, void *to);

/* Syntax of the option's value, "" if it has none. Valid until the next call. */
const char *args_syntax(const struct arg_spec *d);

/* Value parsers that append the attribute @d->at to the struct nlmsghdr @to */
int args_put_u32(struct args *w, const struct arg_spec *d, void *to);
int args_put_u64(struct args *w, const struct arg_spec *d, void *to);
int args_put_flag(struct args *w, const struct arg_spec *d, void *to);
int args_put_bytes32(struct args *w, const struct arg_spec *d, void *to);
int args_put_bytes64(struct args *w, const struct arg_spec *d, void *to);
int args_put_octal(struct args *w, const struct arg_spec *d, void *to);
int args_put_enum(struct args *w, const struct arg_spec *d, void *to);
int args_put_text(struct args *w, const struct arg_spec *d, void *to);
int args_put_addr(struct args *w, const struct arg_spec *d, void *to);
int args_put_user(struct args *w, const struct arg_spec *d, void *to);
int args_put_group(struct args *w, const struct arg_spec *d, void *to);

/* The same for durations. The name gives the unit of the attribute, and of a bare number. */
int args_put_ms(struct args *w, const struct arg_spec *d, void *to);
int args_put_seconds(struct args *w, const struct arg_spec *d, void *to);

/* Value parsers that store into the structure @to at the offset @d->at */
int args_set_u32(struct args *w, const struct arg_spec *d, void *to);
int args_set_u64(struct args *w, const struct arg_spec *d, void *to);
int args_set_bytes(struct args *w, const struct arg_spec *d, void *to);
int args_set_seconds(struct args *w, const struct arg_spec *d, void *to);
int args_set_text(struct args *w, const struct arg_spec *d, void *to);
int args_set_true(struct args *w, const struct arg_spec *d, void *to);

/* Value parser that discards the value */
int args_skip(struct args *w, const struct arg_spec *d, void *to);

/* Parser for an option without a value: adds @d->bit to @w->bits */
int args_bit(struct args *w, const struct arg_spec *d, void *to);

#define DURATION_MAX_SECONDS	1000000000
#define DURATION_EXAMPLES	"500ms, 5s, 2min or 1h30m"

/* Returns the nanoseconds in @text, or -1 if it is invalid, too large or lacks a unit. */
__s64 duration_parse(const char *text);

/*
 * The option "timeout": waiting for a module, a ring or a daemon that is not there yet
 *
 *	struct retry r = retry_until(deadline);
 *
 *	do
 *		err = attempt();
 *	while (is_missing(err) && retry_pause(&r, message));
 */

/**
 * struct retry - a series of attempts
 * @deadline: from stop_deadline(); negative if the command has no "timeout" and fails at once
 * @notice: when the reason for the wait is logged; 0 afterwards
 */
struct retry {
	__s64 deadline;
	__s64 notice;
};

struct retry retry_until(__s64 deadline);

/*
 * Pauses after an attempt that failed with the message @why. Returns false after the deadline or a
 * signal; the caller then reports the failure.
 */
bool retry_pause(struct retry *r, const char *why);

/*
 * The timeout in ms for one exchange with another process: the time until @deadline, or @otherwise
 * if there is none. Unless dmring-host is stopped, it is at least a second, so that "timeout 0"
 * still gets one answer.
 */
int retry_exchange_ms(__s64 deadline, int otherwise);

/*
 * Parsing and resolution of ADDR:PORT values
 */

struct resolve;

/*
 * Parses @text, the value of the option @key: "ADDR:PORT", "[ADDR]:PORT", "[ADDR%INTERFACE]:PORT",
 * "NAME:PORT" or "[NAME]:PORT". Retries temporary resolver failures and missing interfaces until
 * the deadline in @w. Reports errors and returns an enum exit_status.
 */
int addr_read(const struct args *w, const char *key, const char *text, struct addr *to);

/**
 * struct addr_spec - an address in a configuration file that all hosts share; it may be local
 * @key: the option, for error messages
 * @text: the value, as for addr_read()
 * @port: default port, or 0 if @text must include a port
 * @local: the local addresses, or NULL. If set, a name without one usable address stands for the
 *        wildcard address, provided that all its addresses are local.
 * @later: NULL to wait for the resolver; otherwise the state of an asynchronous lookup
 * @nowait: with @later: do not even wait briefly for the answer
 * @all: NULL to reject a name with several addresses. Otherwise an empty list, which gets the
 *        addresses of a name. The result is then the one in @local, or else the lowest.
 */
struct addr_spec {
	const char *key;
	const char *text;
	in_port_t port;
	const struct ifaddr_list *local;
	struct resolve **later;
	bool nowait;
	struct addr_list *all;
};

/* Like addr_read(). Returns STATUS_OK with @to->len 0 while the lookup is pending. */
int addr_find(const struct args *w, const struct addr_spec *ask, struct addr *to);

/* Checks the syntax only; resolves nothing. */
int addr_check(const struct args *w, const struct addr_spec *ask);

/*
 * Returns the port of @text, or the default @port; 0 if @text is invalid. Copies the part before
 * the port, without brackets, to @host of @size bytes, which may be 0. Resolves and logs nothing.
 */
in_port_t addr_split(const char *text, in_port_t port, char *host, size_t size);

/*
 * Returns false if the deadline in @w has passed. Otherwise pauses before a retry and returns true.
 * Logs @what and @why once, using *@logged.
 */
bool addr_wait_more(const struct args *w, bool *logged, const char *what, const char *why);

/*
 * Waits until @addr is a local address, or until the deadline in @w. A timeout is not reported:
 * the kernel rejects the address later.
 */
void addr_wait_local(const struct args *w, const struct addr *addr);

#endif /* COMMON_CLI_ARGS_H */
