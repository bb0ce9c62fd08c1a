// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the texts that name a lock
 *
 * The input is tried as a variable of the environment, and as the value of an entry that expires.
 *
 * Covers: services/tables/lib/section.c services/tables/lib/held.c
 * Links: services/tables/lib/[a-z]*.c services/tables/lib/ring/wire.c
 * Links: services/tables/lib/store/[a-z]*.c services/tables/lib/base/[a-z]*.c
 * Links: services/tables/lib/rules/[a-z]*.c services/tables/lib/state/[a-z]*.c
 */
#include <unistd.h>

#include "fuzz.h"
#include "services/tables/lib/table.h"

/* Only a handle that has taken a lock asks for its quorum. */
int __wrap_dmt_link_quorum(struct dmt_link *l, struct dmring_quorum *quorum)
{
	abort();
}

/* Nothing here reads the table. */
bool __wrap_dmt_link_is_attached(struct dmt_link *l)
{
	abort();
}

const char *__wrap_dmring_end_str(int error)
{
	abort();
}

/* The handle has no table yet, so an inherited lock's condition is its token. */
static void check_condition(struct dmring_table *t, const char *variable)
{
	struct dmt_buf conditions = { 0 };
	struct dmt_reader r;
	struct dmt_op op;

	FUZZ_ASSERT(!dmt_sections_check(t, false, &conditions));
	r = (struct dmt_reader){ .at = conditions.data, .left = conditions.len };

	FUZZ_ASSERT(dmt_read_op(&r, &op) == t->inherits_locks && !r.bad && !r.left);
	if (t->inherits_locks) {
		const char *key = strstr(variable, "=t/") + 3;

		FUZZ_ASSERT(op.number && !dmt_compare(op.key, DMT_BYTES(key, strlen(key))));
	}
	dmt_buf_free(&conditions);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *variables[] = { strndup((const char *)data, size), NULL }, **saved = environ;
	struct dmring_table t = { .link.name = "t", .lock = PTHREAD_MUTEX_INITIALIZER };
	int ret;

	environ = variables;
	ret = dmt_sections_inherit(&t);
	environ = saved;

	FUZZ_ASSERT(!ret || ret == -EINVAL);
	check_condition(&t, variables[0]);
	dmt_sections_free(&t);
	free(variables[0]);

	if (dmt_expiring_token(DMT_BYTES(data, size)))
		FUZZ_ASSERT(!memcmp(data, "token=", 6));
	return 0;
}
