// SPDX-License-Identifier: GPL-2.0-or-later
/* Execution of a JSON list of operations. Keys and values are encoded as in a table export. */
#include <sodium.h>

#include "common/proto/json-bytes.h"
#include "common/proto/json-parse.h"
#include "table.h"

#define BOM	"\xef\xbb\xbf"
#define OPENERS_PER_OP	10	/* opening brackets and commas that one operation may have */

struct op {
	const char *verb;
	GString *key;
	GString *value;
	struct json_object *version;
	struct json_object *lock;
	struct json_object *ttl;
};

static GString *decode(const char *text, size_t len)
{
	GString *bytes = g_string_sized_new(len);

	if (!sodium_base642bin((void *)bytes->str, len, text, len, NULL, &bytes->len, NULL,
			       sodium_base64_VARIANT_ORIGINAL))
		return bytes;
	g_string_free(bytes, true);
	return NULL;
}

/* Returns the bytes of @string, or NULL if it is invalid. The prefix @coded marks base64. */
static GString *bytes_of(struct json_object *string, const char *coded)
{
	const char *text = json_object_get_string(string);
	size_t len = json_object_get_string_len(string);

	if (text && coded && g_str_has_prefix(text, coded))
		return decode(text + strlen(coded), len - strlen(coded));
	return text ? g_string_new_len(text, len) : NULL;
}

static GString *value_of(struct json_object *o)
{
	return bytes_of(field(o, "value", json_type_string), NULL) ?:
	       bytes_of(field(field(o, "value", json_type_object), JSON_BINARY, json_type_string),
			"");
}

static __u64 ttl_ms_of(const struct op *op)
{
	return query_ttl_ms(json_object_get_double(op->ttl));
}

/* Unknown fields are errors, so that a misspelled condition is not silently ignored. */
static const char *validate(const struct op *op, struct json_object *o)
{
	bool puts = !strcmp(op->verb, "put");

	if ((!puts && strcmp(op->verb, "get") && strcmp(op->verb, "del")) ||
	    json_object_get_string_len(field(o, "op", json_type_string)) != (int)strlen(op->verb))
		return "\"op\" must be \"get\", \"put\" or \"del\"";
	if (!op->key || puts != !!op->value)
		return "needs a \"key\", and a \"value\" only for \"put\" (strings or base64)";
	if (json_object_object_length(o) != 2 + puts + !!op->version + !!op->lock + !!op->ttl ||
	    json_object_get_int64(op->version) < 0 || json_object_get_int64(op->lock) < 0)
		return "only op, key, value, and the numbers ttl, version and lock are allowed";
	if (op->ttl && (!puts || !ttl_ms_of(op)))
		return "\"ttl\" is only for \"put\", and must be " QUERY_TTL_RANGE;
	return NULL;
}

static bool meets_conditions(const struct op *op, const struct dmring_entry *e)
{
	if (op->lock && (!e->value || !lock_ttl_ms(e, json_object_get_uint64(op->lock))))
		return false;
	/* An entry that this list has just written has version 0, but does not count as absent. */
	return !op->version || (json_object_get_uint64(op->version) == e->version &&
				(!e->value || e->version));
}

static int apply(const struct op *op, struct dmring_txn *txn, struct json_object *results)
{
	const struct dmring_entry absent = { .key = op->key->str, .key_len = op->key->len };
	bool gets = !strcmp(op->verb, "get"), declines;
	struct dmring_entry e = absent;
	int err = gets || op->version || op->lock ? dmring_txn_get(txn, e.key, e.key_len, &e) : 0;

	if (err && err != -ENOENT)
		return err;
	if (err)
		e = absent;
	declines = !meets_conditions(op, &e);
	json_object_array_add(results, gets || declines ? listing_entry_json(txn, &e) : NULL);
	if (gets || declines)
		return declines ? TRANSACTION_DECLINED : 0;
	if (!op->value)
		return dmring_txn_del(txn, absent.key, absent.key_len);
	return transaction_put(txn, op->key, op->value, ttl_ms_of(op));
}

static int run_one(struct transaction *t, struct dmring_txn *txn, struct json_object *o,
		   struct json_object *results)
{
	g_autoptr(GString) key = bytes_of(field(o, "key", json_type_string), TABLE_BINARY_KEY);
	g_autoptr(GString) value = value_of(o);
	struct op op = {
		field_text(o, "op"), key, value, field(o, "version", json_type_int),
		field(o, "lock", json_type_int),
		field(o, "ttl", json_type_int) ?: field(o, "ttl", json_type_double),
	};
	const char *problem = validate(&op, o);

	if (!problem)
		return apply(&op, txn, results);
	t->reason = g_strdup_printf("operation %zu: %s", json_object_array_length(results),
				    problem);
	return -EINVAL;
}

int table_ops_run(struct transaction *t, struct dmring_txn *txn, struct json_object *ops,
		  struct json_object *to)
{
	struct json_object *results = json_object_new_array();
	size_t i, count = json_object_array_length(ops);
	int result = 0;

	json_object_object_add(to, "results", results);
	json_object_object_del(to, "failed");
	for (i = 0; i < count && !result; i++)
		result = run_one(t, txn, json_object_array_get_idx(ops, i), results);
	if (result == TRANSACTION_DECLINED)
		field_set_number(to, "failed", i - 1);
	return result;
}

bool table_ops_only_read(struct json_object *ops)
{
	size_t i;

	for (i = 0; i < json_object_array_length(ops); i++)
		if (strcmp(field_text(json_object_array_get_idx(ops, i), "op"), "get"))
			return false;
	return true;
}

/* Limits the number of values before parsing, because json-c needs hundreds of bytes for each. */
static bool has_few_values(const GString *text)
{
	size_t i, openers = 0;
	bool quoted = false;

	for (i = 0; i < text->len; i++) {
		quoted ^= text->str[i] == '"';
		openers += !quoted && strchr("[{,", text->str[i]);
		i += text->str[i] == '\\';
	}
	return openers <= OPENERS_PER_OP * TABLE_OPS_MAX;
}

struct json_object *table_ops_parse(const GString *text, const char **error)
{
	size_t skip = g_str_has_prefix(text->str, BOM) ? strlen(BOM) : 0;
	struct json_object *ops = NULL;

	*error = NULL;
	if (has_few_values(text))
		ops = json_parse(text->str + skip, text->len - skip, JSON_ALLOW_NUL, error);
	if (json_object_is_type(ops, json_type_array) &&
	    json_object_array_length(ops) <= TABLE_OPS_MAX)
		return ops;
	json_object_put(ops);
	return NULL;
}
