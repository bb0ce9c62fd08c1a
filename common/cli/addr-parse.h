/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parsing and resolution of ADDR:PORT values
 */
#ifndef COMMON_CLI_ADDR_PARSE_H
#define COMMON_CLI_ADDR_PARSE_H

#include "common/util/sockaddr.h"

struct ifaddr_list;
struct resolve;
struct args;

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
 */
struct addr_spec {
	const char *key;
	const char *text;
	in_port_t port;
	const struct ifaddr_list *local;
	struct resolve **later;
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

#endif /* COMMON_CLI_ADDR_PARSE_H */
