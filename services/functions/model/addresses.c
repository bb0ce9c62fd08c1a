// SPDX-License-Identifier: GPL-2.0-or-later
/* Detection of floating addresses that are taken */
#include "operations.h"

bool addresses_conflict(const struct revision *a, const struct revision *b)
{
	char host_a[PREFIX_TEXT_SIZE], host_b[PREFIX_TEXT_SIZE];

	return a && b && *a->address && !strcmp(revision_ip(a, host_a), revision_ip(b, host_b));
}

static bool is_replaced(const struct function_spec *stored, const char *name, GTree *files)
{
	const struct definition *d = g_tree_lookup(files, name);

	return strcmp(stored->file, d ? d->function.file : "");
}

/* A rollback would bring the stable revision back, so its address counts too. */
static char *check_functions(const struct model *m, const struct definition *d, GTree *files)
{
	const struct entry *e = NULL;
	const char *name;

	while ((e = model_next(m, KEY_FUNCTION, e))) {
		name = e->key + strlen(KEY_FUNCTION);
		if (!strcmp(name, d->name) || (files && is_replaced(&e->function, name, files)))
			continue;
		if (addresses_conflict(&d->revision, model_revision(m, name, e->function.stable)) ||
		    addresses_conflict(&d->revision, model_revision(m, name, e->function.revision)))
			return g_strdup_printf("function \"%s\" has it; change or delete that one",
					       name);
	}
	return NULL;
}

static char *check_hosts(const struct model *m, const struct definition *d)
{
	const struct entry *e = NULL;

	while ((e = model_next(m, KEY_HOST, e))) {
		if (list_contains(e->host.addresses, d->address.host))
			return g_strdup_printf("it is configured on host %u (%s); %s",
					       model_host_node(e), e->host.name,
					       "choose another, or remove it and reload ringd there");
	}
	return NULL;
}

char *addresses_check(const struct model *m, const struct definition *d, GTree *files)
{
	g_autofree char *why = NULL;

	if (*d->revision.address)
		why = check_functions(m, d, files) ?: check_hosts(m, d);
	return why ? g_strdup_printf("function \"%s\" cannot have address %s: %s", d->name,
				     d->address.host, why) : NULL;
}
