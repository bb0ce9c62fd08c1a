/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Client of the kernel's generic netlink family "dmring"
 *
 * A request is built without a socket, so all usage errors are found before the kernel is
 * contacted. Functions that return int log their errors and return an enum exit_status.
 */
#ifndef COMMON_NETLINK_GENL_H
#define COMMON_NETLINK_GENL_H

#include <linux/types.h>

#include "format.h"

#define NL_REQUEST_SIZE	4096

struct nl;
struct nlattr;
struct nlmsghdr;

/* Called with the top-level nest of each message */
typedef void (*nl_fn)(const struct nlattr *object, void *arg);

/* Starts a request in @buf, which has NL_REQUEST_SIZE bytes. @flags is 0 or NLM_F_DUMP. */
struct nlmsghdr *nl_begin(void *buf, __u8 cmd, __u16 flags);

/* Appends a string, truncated to fit the buffer. The kernel validates it. */
void nl_put_name(struct nlmsghdr *nlh, __u16 attr, const char *name);

/* Connects. Logs the error and returns NULL on failure. */
struct nl *nl_open(void);
void nl_close(struct nl *nl);
int nl_fd(const struct nl *nl);

/* Sends a request and passes each reply to @fn, which may be NULL. */
int nl_call(struct nl *nl, struct nlmsghdr *nlh, nl_fn fn, void *arg);

/* Like nl_call(), but logs nothing and returns 0 or a negative errno */
int nl_try(struct nl *nl, struct nlmsghdr *nlh, nl_fn fn, void *arg);

/* Like nl_call(), on a temporary connection */
int nl_do(struct nlmsghdr *nlh, nl_fn fn, void *arg);

/* Like nl_do(), but repeats an interrupted dump. Calls @restart before each attempt. */
int nl_dump(struct nlmsghdr *nlh, nl_fn fn, void (*restart)(void *arg), void *arg);

/* Subscribes to the kernel's events. The connection cannot be used for requests afterwards. */
int nl_subscribe(struct nl *nl);

/* Passes all pending events to @fn. A NULL event means that events were lost. */
int nl_events(struct nl *nl, nl_fn fn, void *arg);

/*
 * request.c: Building and sending netlink requests about a ring or its peers, members, views and
 * services
 *
 * @buf has NL_REQUEST_SIZE bytes. @object is the top-level attribute, such as DMRING_A_PEER. The
 * first argument in @w is the ring name. Functions that return int return an enum exit_status.
 */

/* The ring name is the first attribute of every object. */
#define REQUEST_ATTR_RING	1

struct nlattr;
struct arg_spec;
struct args;

/* Starts a request about @ring. Returns the object's nest, which the caller ends. */
struct nlattr *request_begin(void *buf, __u8 cmd, __u16 flags, __u16 object, const char *ring);

/* Builds a complete request from the ring name and the options of @table. */
int request_parse(struct args *w, __u8 cmd, __u16 object, const struct arg_spec *table, void *buf);

/* Like request_parse(), and sends the request. */
int request_do(struct args *w, __u8 cmd, __u16 object, const struct arg_spec *table);

/*
 * Runs "OBJECT show [NAME]". @flags applies if a ring is named: NLM_F_DUMP if a ring has many such
 * objects, 0 if it has one.
 */
int request_show(struct args *w, __u8 cmd, __u16 flags, __u16 object,
		 const struct out_field *fields);

/* Like request_show(), with the output settings of @out */
int request_out(struct args *w, __u8 cmd, __u16 flags, __u16 object, struct out *out);

/* Like request_show() with NLM_F_DUMP, printed in columns with a header */
int request_table(struct args *w, __u8 cmd, __u16 object, const struct out_field *fields);

/* Builds the query that request_show() sends. A NULL @ring means all rings. */
void request_get(void *buf, __u8 cmd, __u16 flags, __u16 object, const char *ring);

/* Like nl_dump(), for the objects of @ring, or of all rings if that is NULL */
int request_dump(__u8 cmd, __u16 object, const char *ring, nl_fn fn, void (*restart)(void *arg),
		 void *arg);

/* request_dump(), or a function that lets a privileged process make the request */
typedef int (*request_dump_fn)(__u8 cmd, __u16 object, const char *ring, nl_fn fn,
			       void (*restart)(void *arg), void *arg);

/* Logs which rings hide their details from the caller. Checks only @ring, unless it is NULL. */
int request_report_hidden(const char *ring);

/* Logs which rings a dump of all statuses or services omits. */
int request_report_unreadable(void);

#endif /* COMMON_NETLINK_GENL_H */
