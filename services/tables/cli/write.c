// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl table put, del and forget */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/util/stdout.h"
#include "verbs.h"

static const char *describe_failed_condition(__u64 version)
{
	if (version == DMRING_TABLE_ABSENT)
		return "exists";
	return version == DMRING_TABLE_PRESENT ? "does not exist" : "does not have that version";
}

static int report_result(const struct table_cmd *c, __s64 ret)
{
	if (ret == -EAGAIN && c->key) {
		log_err("table %s is unchanged: key \"%s\" %s", c->name, c->key,
			describe_failed_condition(c->version));
		return TABLE_CONFLICT;
	}
	if (ret == -EBUSY) {
		table_failed(c, ret);
		return TABLE_CONFLICT;
	}
	if (ret < 0)
		return table_failed(c, ret);
	if (cli_flags.json)
		printf("{\"version\":%lld}\n", (long long)ret);
	return output_commit();
}

static __s64 put(const struct table_cmd *c, size_t len)
{
	if (c->ttl)
		return dmring_table_put_ttl(c->table, c->key, strlen(c->key), c->value, len,
					    c->version, c->ttl / 1000000, table_timeout_ms(c));
	return dmring_table_put_if(c->table, c->key, strlen(c->key), c->value, len, c->version, 0,
				   table_timeout_ms(c));
}

int table_put(struct table_cmd *c)
{
	static char input[DMRING_TABLE_VALUE_MAX + 1];
	size_t len = strlen(c->value);

	if (!strcmp(c->value, "-")) {
		c->value = input;
		len = fread(input, 1, sizeof(input), stdin);
	}
	if (ferror(stdin))
		return log_err("cannot read stdin: %m");
	if (len > DMRING_TABLE_VALUE_MAX)
		return log_err("the value is too long (at most %d bytes)", DMRING_TABLE_VALUE_MAX);
	return table_open(c, 0) ?: report_result(c, put(c, len));
}

int table_del(struct table_cmd *c)
{
	return table_open(c, 0) ?:
	       report_result(c, dmring_table_del_if(c->table, c->key, strlen(c->key), c->version,
						    table_timeout_ms(c)));
}

int table_del_prefix(struct table_cmd *c)
{
	__s64 ret;

	if (!*c->prefix != c->all) {
		log_err(c->all ? "\"all\" needs an empty prefix" :
			"the prefix is empty; add \"all\" to delete every key");
		return STATUS_USAGE;
	}
	ret = table_open(c, 0);
	if (ret)
		return ret;
	ret = dmring_table_del_prefix(c->table, c->prefix, strlen(c->prefix), table_timeout_ms(c));
	return report_result(c, ret);
}

/*
 * Forgetting keepers without a majority is dangerous: if the absent ones return, they could restore
 * the table among themselves, and lose the later commits. So it needs the option "force".
 */
static int require_majority(const struct table_cmd *c)
{
	if (c->force || dmring_table_writable(c->table) != -EHOSTDOWN)
		return STATUS_OK;
	log_err("table %s: cannot forget a keeper while most are not running", c->name);
	log_info("if they are gone for good, make sure that their files are too, and add \"force\"");
	return TABLE_UNAVAILABLE;
}

int table_forget(struct table_cmd *c)
{
	int ret = table_open(c, 0) ?: require_majority(c);

	if (ret)
		return ret;
	ret = dmring_table_forget(c->table, c->node, table_timeout_ms(c));
	return ret ? table_failed(c, ret) : STATUS_OK;
}
