/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The parsed dmring.conf. All hosts may have the same file, so each has to identify itself in it.
 *
 *	struct conf f = { 0 };
 *
 *	if (conf_read("/etc/dmring.conf", &f))
 *		... the error has been logged ...
 *	at once, and then every second:
 *		if (conf_resolve(&f))
 *			... walk f.first: an address or an error has changed ...
 *	conf_free(&f);
 */
#ifndef COMMON_CONF_CONFIG_H
#define COMMON_CONF_CONFIG_H

#include "common/netlink/queue-groups.h"
#include "common/netlink/reservations.h"
#include "common/util/log.h"
#include "common/util/sockaddr.h"

#define CONF_DEFAULT	"/etc/dmring.conf"

struct conf_entry;
struct nlattr;
struct resolve;

#define CONF_DEFAULT_PORT	7700
#define CONF_END_HINT		"add the line \"end\" at the end of the file"

/**
 * struct conf_host - a peer of a ring, or an entry of its "join" list
 * @next: in the order of the file
 * @node: node ID; for "join" the position in the list, which is the ID if the file has no peers
 * @text: the address as in the file, "host-a:7700"; the port is optional
 * @at: the resolved address, always with a port; at.len is 0 while it is unresolved
 * @all: all addresses of a name that other hosts can use; only conf_resolve() fills it
 * @several: the name has several addresses, and not all of them are this host's
 * @why: error message while it is unresolved, or NULL
 * @line: of the file, to be shown with @why
 * @lookup: the lookup in flight, or NULL
 * @pending: no name server has answered yet
 * @stale: set by the user of this structure: conf_resolve() looks the name up again
 */
struct conf_host {
	struct conf_host *next;
	__u32 node;
	const char *text;
	struct addr at;
	struct addr_list all;
	bool several;
	char *why;
	unsigned int line;
	struct resolve *lookup;
	bool pending;
	bool stale;
};

/**
 * struct conf_ring - a ring of the file
 * @next: in the order of the file
 * @name: its name
 * @line: of the file
 * @nest: DMRING_A_RING for DMRING_CMD_RING_ADD, without the attributes that depend on the host and
 *        the tunnel: _NODE, _LISTEN, _DEV. NULL if the file has only peers of a ring that was
 *        created by hand, which is for "ringctl up".
 * @like: name of the base ring, or NULL. The file then gives no hosts; see like.c.
 * @base: that ring
 * @like_dev: set by ringd: the base ring's tunnel, if release 1.4 has given this ring another
 * @is_control: set by ringd: it is the control ring of @base
 * @key: path of the key file, or NULL
 * @dev: the administrator's own tunnel device, or NULL
 * @announce: has "announce"
 * @open: has "announce" or "join": unlisted hosts may join
 * @excludes_slow: has "slow-host exclude"
 * @continues: has "partition continue": each partition keeps running
 * @majority: has "quorum majority", or an option that needs it
 * @prefers_majority: the file leaves the rule open: a new ring gets quorum majority, and a stored
 *        ring keeps its rule
 * @names_quorum: has the option "quorum"
 * @names_scope: has the option "scope", and no "like"
 * @functions: has "functions"
 * @has_table: the file has a "table" line for the ring
 * @manual_bootstrap: has "bootstrap manual", or implies it
 * @names_bootstrap: has the option "bootstrap"
 * @auth_required: has "auth required", which only repeats what "key" means
 * @base_node: set by ringd: this host's node ID on the base ring, or 0
 * @seen_hosts: set by ringd: the number of hosts in the last view of this ring or its base
 * @joins: the hosts to ask for admission, without this host
 * @own_joins: the entries that were taken from @joins because they named this host
 * @pooled: a name in the "join" list has several addresses, so it may stand for several hosts
 * @in_pool: one of those addresses is this host's
 * @peers: the other listed hosts
 * @own_peer: the entry that was taken from @peers because of its address, or NULL. If it is marked
 *        stale and gets another host's address, this host is identified again.
 * @reserved: the service names of its "reserve" lines
 * @reserved_line: the first of those lines, or 0
 * @groups: the bindings of its "group" lines
 * @group_line: the first of those lines, or 0
 * @self: this host; unused with scope machine. While self.at.len is 0, the ring cannot be created
 *        and self.why has the reason. If only the port is known, the address is 0.0.0.0 or [::].
 *        self.node is 0 if the ring is open and the file does not list this host.
 * @found: the address of @self comes from a "peer" line
 * @positional: self.node is only its position in @joins; a node ID in the state file overrides it
 */
struct conf_ring {
	struct conf_ring *next;
	const char *name;
	unsigned int line;
	struct nlattr *nest;
	const char *like;
	const struct conf_ring *base;
	const char *like_dev;
	bool is_control;
	const char *key;
	const char *dev;
	bool announce;
	bool open;
	bool excludes_slow;
	bool continues;
	bool majority;
	bool prefers_majority;
	bool names_quorum;
	bool names_scope;
	bool functions;
	bool has_table;
	bool manual_bootstrap;
	bool names_bootstrap;
	bool auth_required;
	__u32 base_node;
	unsigned int seen_hosts;
	struct conf_host *joins;
	struct conf_host *own_joins;
	bool pooled;
	bool in_pool;
	struct conf_host *peers;
	struct conf_host *own_peer;
	struct reservations reserved;
	unsigned int reserved_line;
	struct bindings groups;
	unsigned int group_line;
	struct conf_host self;
	bool found;
	bool positional;
};

/**
 * struct conf_table - a table that "ringctl table up" stores on disk
 * @next: the previous one in the file
 * @name: of its ring
 * @file: absolute path of its database
 * @wait: timeout for the other keepers (ns); negative for none
 * @keepers: the number of hosts that have a keeper; 0 for all
 * @nosync: commits do not wait for the disks
 * @local_reads: the keeper asks for no read lease
 * @line: of the file
 */
struct conf_table {
	struct conf_table *next;
	const char *name;
	const char *file;
	__s64 wait;
	__u32 keepers;
	bool nosync;
	bool local_reads;
	unsigned int line;
};

/**
 * struct conf_ending - what shows whether a later version of the file is complete
 * @last_entry: list of the lines other than comments and "end", from the last to the first
 * @last_line: the last line that is not blank, which may be a comment; NULL if there is none
 * @is_unique: that text occurs only there
 * @lacks_newline: that line is no comment, and has no newline
 * @is_marked: the file ends with the line "end"
 */
struct conf_ending {
	struct conf_entry *last_entry;
	char *last_line;
	bool is_unique;
	bool lacks_newline;
	bool is_marked;
};

/**
 * struct conf - a configuration file; initialize with zeros
 * @first: its rings, in the order of the file
 * @last: the last ring
 * @names: search tree of the rings
 * @tables: its tables
 * @ending: see ending.c
 * @path: of the file
 * @text: its contents, which all names point into
 */
struct conf {
	struct conf_ring *first;
	struct conf_ring *last;
	void *names;
	struct conf_table *tables;
	struct conf_ending ending;
	const char *path;
	char *text;
};

/* Does the ring need ringd? "ringctl up" creates all others. */
bool conf_is_managed(const struct conf_ring *ring);

bool conf_is_network(const struct conf_ring *ring);

/* Does it have "order total" or "order safe", as a table needs? */
bool conf_is_ordered(const struct conf_ring *ring);

/* Is @word the keyword of an option on a "ring" line? */
bool conf_is_ring_option(const char *word);

/* The number of hosts that the resolved @ring is known to have, including this one */
unsigned int conf_count_hosts(const struct conf_ring *ring);

/* Is it a network ring that does not only use the ports of its base ring? */
bool conf_has_ports(const struct conf_ring *ring);

/* Does ringd create a WireGuard device for the ring? */
bool conf_has_tunnel(const struct conf_ring *ring);

/* Does the ring have "encrypt tls", or inherit it? */
bool conf_has_tls(const struct conf_ring *ring);

/*
 * Parses the file without resolving names. @path must outlive @f. Logs errors and returns an
 * enum exit_status. Call conf_free() after a failure, too.
 */
int conf_read(const char *path, struct conf *f);

/*
 * Resolves the unresolved addresses and identifies this host, without waiting for name servers.
 * Returns whether anything has changed.
 */
bool conf_resolve(struct conf *f);

/* Return NULL if the file has no such ring or table. */
const struct conf_ring *conf_find_ring(const struct conf *f, const char *name);
const struct conf_table *conf_find_table(const struct conf *f, const char *name);

void conf_free(struct conf *f);

/*
 * The same for one ring, but blocks until everything is resolved or the deadline @retry_until has
 * passed. For "ringctl up". Logs errors and returns an enum exit_status.
 */
int conf_resolve_wait(const struct conf *f, struct conf_ring *ring, __s64 retry_until);

/* Logs that the configuration was not applied because of this line. Returns STATUS_FAILED. */
__printf(3, 4) int conf_reject(const char *path, unsigned int line, const char *fmt, ...);

/*
 * For the parser
 */

/* Finds or adds the ring. @name must outlive @f. */
struct conf_ring *conf_get_ring(struct conf *f, const char *name);

/* Appends a host. @text must outlive it. */
void conf_add_host(struct conf_host **list, __u32 node, const char *text, unsigned int line);

/* Unlinks and frees the host at @at. */
void conf_del_host(struct conf_host **at);

/*
 * parse.c: Parser of dmring.conf. config.h has the result and the usual entry point.
 */

/*
 * Collects the ring names, node IDs and tables in the file at @path ("-": stdin). Errors are logged
 * and change the result from STATUS_OK, but @f still gets everything that could be parsed.
 */
int conf_read_names(const char *path, struct conf *f);

/* Does the file have nothing but comments? False, with a message, if it cannot be read. */
bool conf_is_empty(const char *path);

/*
 * defaults.c: The options that a "ring" line implies. The parser calls these after the last line.
 */

void conf_infer_options(struct conf_ring *ring);

/* Is a table of a cluster local only by omission? Logs that, and returns an enum exit_status. */
int conf_check_local_table(const struct conf *f, const struct conf_ring *ring);

/*
 * ending.c: Detection of a truncated file
 */

/*
 * Call before @f replaces @old, which is zeroed at the start. Logs an error if @f may be truncated,
 * and returns an enum exit_status.
 */
int conf_check_reload(const struct conf *old, const struct conf *f);

/* These log the two errors of that check, and return STATUS_FAILED. @what: "ring fleet" */
int conf_reject_removal(const char *path, const char *what);
int conf_reject_last_line(const char *path);

/* For the parser: scan the text before it is split, and add each line. @item may be "". */
void conf_ending_scan(struct conf_ending *end, const char *text);
void conf_ending_add(struct conf_ending *end, const char *kind, const char *ring, const char *item);
void conf_ending_free(struct conf_ending *end);

/*
 * trusted.c: Reading the configuration file, with a check of who can change it
 */

/*
 * Like conf_read(). Also checks whether another user can change the file or @state_dir. That is an
 * error if a ring has functions, because both then decide what runs as root. Else it is a warning.
 */
int conf_read_trusted(const char *path, const char *state_dir, struct conf *f);

/*
 * like.c: "ring NAME like BASE": a ring that takes its hosts, key, quorum and ports from a base
 * ring
 */

/*
 * For the parser, when it has read all lines: sets @ring->base, and adds the inherited options to
 * @ring->nest. Logs errors and returns an enum exit_status.
 */
int conf_like_link(const struct conf *f, struct conf_ring *ring);

/* The whole configuration of @ring, with the addresses resolved so far. It borrows all pointers. */
struct conf_ring conf_like_expand(const struct conf_ring *ring);

#endif /* COMMON_CONF_CONFIG_H */
