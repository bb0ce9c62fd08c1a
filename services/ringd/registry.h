/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The registry of configured rings: loads the configuration file and keeps the rings in line */
#ifndef RINGD_REGISTRY_H
#define RINGD_REGISTRY_H

#include "common/util/spawn.h"
#include "provision.h"
#include "ring/ring.h"
#include "state/state.h"

/**
 * struct config - what a reload reads from disks; initialize with zeros
 * @file: the parsed configuration
 * @origin: its name, see provision_origin()
 * @keys: its key files
 * @records: the stored records of its rings' tables
 */
struct config {
	struct conf file;
	char origin[DMRING_CONF_SIZE];
	struct config_key *keys;
	struct stored_record *records;
};

/**
 * struct table_record - the record of a ring's table (common/text/table-record.h); times in ns
 * @value: the record for the kernel and the other hosts
 * @saved: the record in the file; 0 after a failed write
 * @saving: the record that is being written, or 0. It joins @value when the write has ended
 * @has_failed: the last write has failed
 * @is_fifo: the ring cannot have a table
 * @due: when to look at the ring next, or 0
 * @looked_at: when that was last done
 * @watch_until: until then, a member that has just attached may turn out to be a keeper
 */
struct table_record {
	u64 value;
	u64 saved;
	u64 saving;
	bool has_failed;
	bool is_fifo;
	u64 due;
	u64 looked_at;
	u64 watch_until;
};

/**
 * struct registry_entry - a ring that is configured, or is being removed
 * @next: next entry
 * @name: ring name
 * @created: the kernel has the ring as configured
 * @wanted: the ring is in the configuration file
 * @is_removed: it has been missing from the file, and no later line has been applied to it
 * @is_drained: an operator has drained an earlier @managed, which holds for the next one too
 * @is_control: it is the control ring of another ring
 * @managed: its membership state; NULL for a local ring, or until the ring is created
 * @retry_at: when to retry after a failure (ns)
 * @backoff: the current back-off delay (ns)
 * @awaits_disk: the attempt continues when a thread has read or written the ring's files
 * @files: the files of the current attempt, or NULL
 * @record: what the ring remembers about its table
 * @transient: the last attempt has failed for a reason that can end by itself
 * @rejected: the last attempt has failed, or has not applied all options
 * @error: why the last attempt to create the ring has failed, or ""
 */
struct registry_entry {
	struct registry_entry *next;
	char name[DMRING_NAME_SIZE];
	bool created;
	bool wanted;
	bool is_removed;
	bool is_drained;
	bool is_control;
	struct managed_ring *managed;
	u64 retry_at;
	u64 backoff;
	bool awaits_disk;
	struct ring_files *files;
	struct table_record record;
	bool transient;
	bool rejected;
	char error[ERRMSG_SIZE];
};

/**
 * struct registry - all rings of this ringd
 * @path: the configuration file
 * @daemon: resources that all rings share
 * @file: the parsed configuration
 * @keys: its key files
 * @provision: see provision.h
 * @first: list of rings
 * @reconcile_at: when to resolve names and retry failed rings (ns)
 * @names_at: when to log unresolved names (ns), 0 once that is done
 * @refresh_at: when to resolve the names of unreachable hosts again (ns)
 * @seeds_at: when to resolve all names of the "join" lists again (ns)
 * @announce_at: when to announce the running reload again (ns); 0 if there is none
 * @is_new_file: the rings have not been compared with @file yet
 * @needs_prune: rings may have been removed from the configuration
 */
struct registry {
	const char *path;
	struct daemon *daemon;
	struct conf file;
	struct config_key *keys;
	struct provision provision;
	struct registry_entry *first;
	u64 reconcile_at;
	u64 names_at;
	u64 refresh_at;
	u64 seeds_at;
	u64 announce_at;
	bool is_new_file;
	bool needs_prune;
};

/* Replaces the configuration with @config, which is empty afterwards. */
void registry_load(struct registry *reg, struct config *config);

/* Creates the rings that can be created now, and runs the coordinators that are due. */
void registry_run(struct registry *reg);

/* Call when any thread has ended its work on a disk. */
void registry_check_disk(struct registry *reg);

/* The ring of that name, or NULL */
struct registry_entry *registry_find(const struct registry *reg, const char *name);

/* The latest time for the next registry_run() (ns) */
u64 registry_due(const struct registry *reg);

/* Does the creation of any ring wait for a disk? */
bool registry_awaits_disk(const struct registry *reg);

/* Does the kernel have all configured rings? */
bool registry_all_created(const struct registry *reg);

/* Has any ring failed to be configured? Waiting for an address or a removal is no failure. */
bool registry_has_failed(const struct registry *reg);

/* The name of a ring that cannot be created until an administrator acts, or NULL */
const char *registry_find_unusable(const struct registry *reg);

/* Calls departure_step() for all rings. Returns true when this host may stop. */
bool registry_depart(struct registry *reg, u64 elapsed);

/* Writes a one-line status of all rings into @line, which has the size of an error buffer. */
void registry_format_status(const struct registry *reg, char *line);

/* Frees the registry. The rings stay in the kernel. */
void registry_close(struct registry *reg);

/*
 * setup.c: One attempt to create or reconfigure a ring
 */

/*
 * @base: the running base ring of @conf, or NULL. Returns false after a logged failure, or with
 * @e->awaits_disk set.
 */
bool setup_ring(struct registry *reg, struct registry_entry *e, const struct conf_ring *conf,
		struct managed_ring *base);

/* Deletes the ring @name from the kernel, and its state file, so that it can get a new node ID. */
void setup_forget_id(struct registry *reg, const char *name);

/*
 * table-record.c: Remembering that a ring's table has keepers
 */

struct stored_record {
	struct stored_record *next;
	char ring[DMRING_NAME_SIZE];
	u64 value;
};

/* Returns the records of all rings of @f and of their control rings. Waits for the disk. */
struct stored_record *table_records_read(const struct conf *f, const char *dir);
void table_records_free(struct stored_record *list);

/* Call after each load of the configuration. @has_keeper: the file has one for the ring. */
void table_record_load(struct registry_entry *e, const struct stored_record *list, bool has_keeper);

/* Call when the ring has been set up, and when the kernel has sent an event for it. */
void table_record_ring_changed(struct registry_entry *e);

/* Call at @e->record.due. */
void table_record_run(struct daemon *daemon, struct registry_entry *e);

/* Call when any thread has ended its work on a disk. */
void table_record_check_write(struct daemon *daemon, struct registry_entry *e);

/* The ring has been removed from the configuration, so a later ring of its name is a new one. */
void table_record_forget(struct daemon *daemon, struct registry_entry *e);

/*
 * functions-child.c: The program ringd-functions, for a ringd without the option -R
 */

/**
 * struct functions_child - ringd-functions as a child of ringd
 * @argv: its command
 * @wanted: a ring has functions
 * @child: its process
 */
struct functions_child {
	char *argv[6];
	bool wanted;
	struct spawn_child child;
};

/* Borrows the paths of the configuration file and of the state directory. */
void functions_child_init(struct functions_child *f, const char *conf, const char *dir);

/* Replaces this process with the program. Returns an exit status after a logged failure. */
int functions_child_exec(struct functions_child *f);

/* Reloads the child if a ring of the list @rings has functions, and otherwise stops it. */
void functions_child_want(struct functions_child *f, const struct conf_ring *rings);

/* Reaps and starts the child. Call it after SIGCHLD, and by the time that it returns (ns). */
u64 functions_child_run(struct functions_child *f);

/*
 * search.c: The search for the configured hosts that do not answer. It marks the names that the
 * next conf_resolve() must look up again.
 */

/*
 * Marks the names of the hosts that do not answer, and contacts all their addresses. Returns true
 * if the ring needs ring_reconfigure().
 */
bool search_hosts(struct managed_ring *mr, struct conf_ring *conf);

/* Marks all names of the "join" list. A name can move while its previous host still answers. */
void search_all_seeds(struct conf_ring *conf);

/* Marks all names of a ring that could not start. Any of them may become this host's. */
void search_self(struct conf_ring *conf);

/* Is a lookup in flight? */
bool search_is_resolving(const struct conf *file);

/*
 * relocate.c: Rings whose listener the other hosts cannot reach. The kernel cannot move a
 * listener, so such a ring must be created again.
 */

/* Has the kernel's ring lost its address, or does it lack IPv6, while @conf would work? */
bool relocate_is_needed(struct kernel *kernel, const struct conf_ring *conf);

/* Replaces 0.0.0.0 in @conf with [::], if the kernel's ring already listens there. */
void relocate_keep_ipv6(struct kernel *kernel, struct conf_ring *conf);

/* Deletes the ring and its followers from the kernel, and logs that. The state files remain. */
void relocate_delete(struct provision *p, const struct conf_ring *conf);

/*
 * config-keys.c: The key files of a configuration
 */

/**
 * struct config_key - a key file as it was last read
 * @next: in its list
 * @err: 0, or a negative errno with a message in @why
 * @why: see @err
 * @file: the keys, unless @err is set
 * @path: as in the configuration
 */
struct config_key {
	struct config_key *next;
	int err;
	char why[ERRMSG_SIZE];
	struct key_file file;
	char path[];
};

/* Returns a list of one file, which has not been read. */
struct config_key *config_key_new(const char *path);

/* These two wait for the disk. The second returns a list of all key files of @f. */
void config_key_read(struct config_key *k);
struct config_key *config_keys_read(const struct conf *f);

/* Returns NULL if @path is NULL, or is not in @list. */
struct config_key *config_keys_find(struct config_key *list, const char *path);

/* Takes the result of @again if that file was unusable. Only a reload changes a usable key. */
void config_keys_retry(struct config_key *list, const struct config_key *again);

/* Fails with a logged error if a key file of @f is unusable, and cannot be corrected. */
int config_keys_check(const struct conf *f);

/* Also wipes the keys. */
void config_keys_free(struct config_key *list);

/*
 * config-reader.c: config_read() and the first conf_resolve() in a thread, one at a time
 */

/* Waits for the disks. Returns an exit status. @config needs config_free() in any case. */
int config_read(const char *path, const char *state_dir, struct config *config);
void config_free(struct config *config);

/* Borrows the strings, and signals the eventfd @wake_fd at the end. NULL after a logged error. */
struct config_reader *config_reader_start(const char *path, const char *state_dir, int wake_fd);
bool config_reader_has_ended(const struct config_reader *r);

/* Frees a reader that has ended. The results are those of config_read(). */
int config_reader_finish(struct config_reader *r, struct config *config);

/*
 * ring-files.c: Reading the files of one ring in a thread
 */

/**
 * struct ring_files - the files for one attempt to create a ring
 * @key: its key file, read again; else NULL
 * @is_for_start: the following fields are in use (invariant)
 * @state_err: the result of state_load(), with a message in @state_why
 * @state_why: see @state_err
 * @state: this host's state, unless @state_err is set
 * @hosts: the addresses in the state file
 * @markers: see struct markers
 * @names: the saved names of its functions
 */
struct ring_files {
	struct config_key *key;
	bool is_for_start;
	int state_err;
	char state_why[ERRMSG_SIZE];
	struct persistent_state state;
	struct hosts hosts;
	struct markers markers;
	struct saved_names names;
};

/*
 * Starts to read into *@to, and signals @dir->ended at the end. Returns -EINPROGRESS, or another
 * negative errno with a message in @errbuf. For a start, the state file must have no write.
 */
int ring_files_begin(struct ring_files **to, const struct state_dir *dir,
		     const struct conf_ring *conf, bool is_for_start, bool with_key, char *errbuf);
bool ring_files_are_read(const struct ring_files *f);

/* Frees *@f, if any, and sets it to NULL. Does not wait for the thread. */
void ring_files_drop(struct ring_files **f);

/*
 * functions-ring.c: The private control ring of a ring with functions; see also ring/share.c
 */

/* The control ring of @conf, as a ring with "like". It borrows @name; the caller frees its nest. */
struct conf_ring functions_ring_derive(const char *name, const struct conf_ring *conf);

#endif /* RINGD_REGISTRY_H */
