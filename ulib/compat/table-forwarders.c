// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: forwarders to the table functions, which are in libdmring-table
 *
 * Released programs expect these functions in libdmring.so.2, and link with -ldmring alone. A
 * program that imports them loads libdmring-table when it starts. Other callers, such as Python,
 * load it with their first call. A program that only sends messages never loads it.
 * A linker script in place of libdmring.so would not do: programs also pass that name to dlopen().
 */
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <link.h>
#include <dmring_table.h>

#include "../internal.h"

#define OWN_LIBRARY	"libdmring.so.2"
#define TABLE_LIBRARY	"libdmring-table.so.2"
#define TABLE_VERSION	"DMRING_TABLE_1.2"

/* Copy the directory of @library to @path, which has PATH_MAX bytes. */
static bool find_directory(void *library, char *path)
{
#ifdef __GLIBC__
	return !dlinfo(library, RTLD_DI_ORIGIN, path);
#else
	struct link_map *map;

	if (dlinfo(library, RTLD_DI_LINKMAP, &map) || !realpath(map->l_name, path))
		return false;

	*strrchr(path, '/') = '\0';
	return true;
#endif
}

/* Look in libdmring's own directory first: a program's run path does not apply to this dlopen(). */
static void *open_table_library(void)
{
	void *self = dlopen(OWN_LIBRARY, RTLD_LAZY | RTLD_NOLOAD), *library = NULL;
	char path[PATH_MAX + sizeof("/" TABLE_LIBRARY)];

	if (self && find_directory(self, path))
		library = dlopen(strcat(path, "/" TABLE_LIBRARY), RTLD_NOW);
	if (self)
		dlclose(self);
	return library ?: dlopen(TABLE_LIBRARY, RTLD_NOW);
}

/*
 * Return the target of @wanted, or NULL with an error message. All targets are looked up at once,
 * so that no later call takes the dynamic linker's lock. Concurrent callers store the same values.
 */
static void *load(struct forwarder *wanted)
{
	void *library = open_table_library(), *target;
	struct forwarder *f;

	/* The release pairs with the acquire in FORWARD_OR(). */
	for (f = __start_forwarders; library && f < __stop_forwarders; f++)
		store_release(&f->target, dlvsym(library, f->name, TABLE_VERSION));
	target = load_acquire(&wanted->target);
	if (!target)
		dmring_fail(-ELIBACC, "cannot use tables: %s; install libdmring-table",
			    dlerror() ?: "a function is missing");
	return target;
}

static struct link_map *main_program(void)
{
	void *handle = dlopen(NULL, RTLD_LAZY);
	struct link_map *map;

	return handle && !dlinfo(handle, RTLD_DI_LINKMAP, &map) ? map : NULL;
}

/* Does the main program import a table function? Its dynamic string table has their names. */
static bool program_uses_tables(void)
{
	static const char prefix[] = "dmring_table_";
	struct link_map *program = main_program();
	uintptr_t names = 0, size = 0;
	typeof(program->l_ld) entry;

	for (entry = program ? program->l_ld : NULL; entry && entry->d_tag != DT_NULL; entry++)
		if (entry->d_tag == DT_STRTAB)
			names = entry->d_un.d_ptr;
		else if (entry->d_tag == DT_STRSZ)
			size = entry->d_un.d_val;
	/* The dynamic linker does not relocate this address on every architecture. */
	if (names && names < program->l_addr)
		names += program->l_addr;
	return names && memmem((void *)names, size, prefix, strlen(prefix));
}

/*
 * A program may enter a chroot or a sandbox before its first table call, and could not load the
 * library then. If loading fails here, that call tries again and reports the error.
 */
static void __attribute((constructor)) load_early(void)
{
	if (program_uses_tables() && !load(__start_forwarders))
		dmring_why_clear();
}

/* Define the function @fn. It returns @failure if libdmring-table cannot be loaded. */
#define FORWARD_OR(failure, type, fn, parameters, arguments)					\
	static struct forwarder to_##fn __attribute((used, section("forwarders"))) = {		\
		.name = #fn									\
	};											\
	type fn parameters									\
	{											\
		typeof(fn) *target = load_acquire(&to_##fn.target) ?: load(&to_##fn);		\
												\
		return target ? target arguments : (failure);					\
	}
#define FORWARD(...)	FORWARD_OR(-ELIBACC, __VA_ARGS__)

static int clear_handle(struct dmring_table **t)
{
	if (t)
		*t = NULL;
	return -ELIBACC;
}

FORWARD_OR(clear_handle(t), int, dmring_table_open,
	   (struct dmring_table **t, const char *name, const struct dmring_table_opts *opts,
	    int timeout_ms),
	   (t, name, opts, timeout_ms))
FORWARD_OR(0, uint64_t, dmring_txn_version, (const struct dmring_txn *txn), (txn))
FORWARD_OR((void)0, void, dmring_table_abort, (struct dmring_txn *txn), (txn))
FORWARD_OR(NULL, const struct dmring_table_origin *, dmring_txn_origin,
	   (const struct dmring_txn *txn), (txn))
FORWARD(int, dmring_table_close, (struct dmring_table *t), (t))
FORWARD(ssize_t, dmring_table_get,
	(struct dmring_table *t, const void *key, size_t key_len, void *buf,
	 size_t size, uint64_t *version),
	(t, key, key_len, buf, size, version))
FORWARD(int, dmring_table_each,
	(struct dmring_table *t, const void *prefix, size_t prefix_len, dmring_entry_fn fn,
	 void *arg),
	(t, prefix, prefix_len, fn, arg))
FORWARD(int64_t, dmring_table_sync, (struct dmring_table *t, int timeout_ms), (t, timeout_ms))
FORWARD(int64_t, dmring_table_wait, (struct dmring_table *t, uint64_t version, int timeout_ms),
	(t, version, timeout_ms))
FORWARD(int, dmring_table_begin, (struct dmring_table *t, struct dmring_txn **txn), (t, txn))
FORWARD(int, dmring_txn_get,
	(struct dmring_txn *txn, const void *key, size_t key_len, struct dmring_entry *e),
	(txn, key, key_len, e))
FORWARD(int, dmring_txn_each,
	(struct dmring_txn *txn, const void *prefix, size_t prefix_len, dmring_entry_fn fn,
	 void *arg),
	(txn, prefix, prefix_len, fn, arg))
FORWARD(int64_t, dmring_txn_ttl, (struct dmring_txn *txn, const void *key, size_t key_len),
	(txn, key, key_len))
FORWARD(int, dmring_txn_expect,
	(struct dmring_txn *txn, const void *key, size_t key_len, uint64_t version),
	(txn, key, key_len, version))
FORWARD(int, dmring_txn_put,
	(struct dmring_txn *txn, const void *key, size_t key_len, const void *value, size_t len,
	 unsigned int flags),
	(txn, key, key_len, value, len, flags))
FORWARD(int, dmring_txn_del, (struct dmring_txn *txn, const void *key, size_t key_len),
	(txn, key, key_len))
FORWARD(int, dmring_txn_put_ttl,
	(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
	 size_t len, uint64_t ttl_ms),
	(txn, key, key_len, value, len, ttl_ms))
FORWARD(int64_t, dmring_table_commit, (struct dmring_txn *txn, int timeout_ms), (txn, timeout_ms))
FORWARD(int64_t, dmring_table_put,
	(struct dmring_table *t, const void *key, size_t key_len, const void *value, size_t len,
	 int timeout_ms),
	(t, key, key_len, value, len, timeout_ms))
FORWARD(int64_t, dmring_table_put_if,
	(struct dmring_table *t, const void *key, size_t key_len, const void *value,
	 size_t len, uint64_t version, unsigned int flags, int timeout_ms),
	(t, key, key_len, value, len, version, flags, timeout_ms))
FORWARD(int64_t, dmring_table_del,
	(struct dmring_table *t, const void *key, size_t key_len, int timeout_ms),
	(t, key, key_len, timeout_ms))
FORWARD(int64_t, dmring_table_del_if,
	(struct dmring_table *t, const void *key, size_t key_len, uint64_t version, int timeout_ms),
	(t, key, key_len, version, timeout_ms))
FORWARD(int64_t, dmring_table_put_ttl,
	(struct dmring_table *t, const void *key, size_t key_len, const void *value,
	 size_t len, uint64_t version, uint64_t ttl_ms, int timeout_ms),
	(t, key, key_len, value, len, version, ttl_ms, timeout_ms))
FORWARD(int64_t, dmring_table_del_prefix,
	(struct dmring_table *t, const void *prefix, size_t prefix_len, int timeout_ms),
	(t, prefix, prefix_len, timeout_ms))
FORWARD(int64_t, dmring_table_lock,
	(struct dmring_table *t, const void *key, size_t key_len, const void *value, size_t len,
	 int timeout_ms),
	(t, key, key_len, value, len, timeout_ms))
FORWARD(int64_t, dmring_table_lock_unless,
	(struct dmring_table *t, const void *key, size_t key_len, const void *value, size_t len,
	 int timeout_ms, const int *cancelled),
	(t, key, key_len, value, len, timeout_ms, cancelled))
FORWARD(int64_t, dmring_table_lock_until,
	(struct dmring_table *t, const void *key, size_t key_len, uint64_t token),
	(t, key, key_len, token))
FORWARD(int, dmring_table_watch,
	(struct dmring_table *t, const void *prefix, size_t prefix_len, dmring_watch_fn fn,
	 void *arg),
	(t, prefix, prefix_len, fn, arg))
FORWARD(int, dmring_table_watch_from,
	(struct dmring_table *t, const void *prefix, size_t prefix_len, uint64_t version,
	 dmring_watch_fn fn, void *arg),
	(t, prefix, prefix_len, version, fn, arg))
FORWARD(int, dmring_table_unwatch, (struct dmring_table *t, int watch), (t, watch))
FORWARD(int, dmring_table_stat,
	(struct dmring_table *t, struct dmring_table_info *info, size_t size), (t, info, size))
FORWARD(int, dmring_table_keepers,
	(struct dmring_table *t, struct dmring_table_keeper *keepers, size_t max),
	(t, keepers, max))
FORWARD(int, dmring_table_writable, (struct dmring_table *t), (t))
FORWARD(int, dmring_table_forget, (struct dmring_table *t, uint32_t node, int timeout_ms),
	(t, node, timeout_ms))
FORWARD(int, dmring_txn_backup, (const struct dmring_txn *txn, const char *path), (txn, path))
FORWARD(int64_t, dmring_table_read_file,
	(const char *path, const char *name, dmring_stored_fn fn, void *arg), (path, name, fn, arg))
FORWARD(int64_t, dmring_table_advance, (struct dmring_table *t, uint64_t version, int timeout_ms),
	(t, version, timeout_ms))
FORWARD(int, dmring_txn_diff,
	(const struct dmring_txn *from, const struct dmring_txn *to, dmring_entry_fn fn, void *arg),
	(from, to, fn, arg))
