// SPDX-License-Identifier: LGPL-2.1-or-later
/* Conversions between the values of JavaScript and C */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "addon.h"

#define UTF8_MAX	4	/* bytes of one character */

void dmring_args_begin(struct args *args, napi_env env, napi_callback_info info)
{
	size_t count = MAX_ARGS;

	memset(args, 0, offsetof(struct args, space));
	args->env = env;
	dmring_arg_check(args, napi_get_cb_info(env, info, &count, args->values, NULL, NULL));
}

/* Free the strings. Returns @result, or else the failure of a bad argument. */
napi_value dmring_args_end(struct args *args, napi_value result)
{
	for (int i = 0; i < args->next; i++)
		free(args->copies[i]);

	if (args->error)
		return dmring_js_result(args->env, args->error, dmring_why());
	return result;
}

napi_value dmring_arg(struct args *args)
{
	return args->values[args->next++];
}

void dmring_arg_check(struct args *args, napi_status status)
{
	if (status != napi_ok && !args->error)
		args->error = dmring_fail(-EINVAL, "argument %d has the wrong type", args->next);
}

__s64 dmring_arg_number(struct args *args)
{
	napi_value value = dmring_arg(args);
	__s64 number = 0;

	dmring_arg_check(args, napi_get_value_int64(args->env, value, (int64_t *)&number));
	return number;
}

__u64 dmring_arg_bigint(struct args *args)
{
	napi_value value = dmring_arg(args);
	__u64 number = 0;
	bool is_exact;

	dmring_arg_check(args, napi_get_value_bigint_uint64(args->env, value, (uint64_t *)&number,
							    &is_exact));
	return number;
}

static struct bytes copy_long_string(struct args *args, napi_value value)
{
	size_t len = 0;
	char *copy;

	dmring_arg_check(args, napi_get_value_string_utf8(args->env, value, NULL, 0, &len));
	copy = malloc(len + 1);
	if (!copy) {
		args->error = dmring_fail(-ENOMEM, "no memory for a string of %zu bytes", len);
		return (struct bytes){};
	}

	args->copies[args->next - 1] = copy;
	dmring_arg_check(args, napi_get_value_string_utf8(args->env, value, copy, len + 1, &len));
	return (struct bytes){ copy, len };
}

static struct bytes copy_string(struct args *args, napi_value value)
{
	size_t room = sizeof(args->space) - args->used;
	char *copy = args->space + args->used;
	size_t len = 0;

	/* Node.js cuts a string before the first character that does not fit. */
	dmring_arg_check(args, napi_get_value_string_utf8(args->env, value, copy, room, &len));
	if (len + UTF8_MAX >= room)
		return copy_long_string(args, value);

	args->used += len + 1;
	return (struct bytes){ copy, len };
}

static struct bytes view_array(struct args *args, napi_value value)
{
	void *data = NULL;
	size_t len = 0;

	/* The length counts elements, so it never exceeds the bytes of any kind of array. */
	dmring_arg_check(args, napi_get_typedarray_info(args->env, value, NULL, &len, &data,
							NULL, NULL));
	return (struct bytes){ data ?: "", len };
}

/* A string as UTF-8, or a Uint8Array. The result is valid until dmring_args_end(). */
struct bytes dmring_arg_bytes(struct args *args)
{
	napi_value value = dmring_arg(args);
	napi_valuetype type = napi_undefined;

	dmring_arg_check(args, napi_typeof(args->env, value, &type));
	if (type == napi_undefined || type == napi_null)
		return (struct bytes){};
	if (type == napi_string)
		return copy_string(args, value);
	return view_array(args, value);
}

/* A C string, which is valid until dmring_args_end() */
const char *dmring_arg_string(struct args *args, const char *what)
{
	struct bytes text = copy_string(args, dmring_arg(args));

	if (!args->error && memchr(text.data, 0, text.len))
		args->error = dmring_fail(-EINVAL, "%s contains a NUL character", what);
	return text.data;
}

/* The library's text for a result of formatHeaders(). It is valid until dmring_args_end(). */
const char *dmring_arg_headers(struct args *args)
{
	struct bytes fields = copy_string(args, dmring_arg(args));
	size_t at = 0;

	args->headers[0] = '\0';
	while (!args->error && at < fields.len) {
		const char *name = fields.data + at, *value = name + strlen(name) + 1;

		args->error = dmring_header_add(args->headers, sizeof(args->headers), name, value);
		at = value + strlen(value) + 1 - fields.data;
	}
	return args->headers;
}

/* The functions below return NULL, which is undefined, only while the environment ends. */

napi_value dmring_js_number(napi_env env, double number)
{
	napi_value value = NULL;

	napi_create_double(env, number, &value);
	return value;
}

napi_value dmring_js_string(napi_env env, const char *text)
{
	napi_value value = NULL;

	napi_create_string_utf8(env, text, NAPI_AUTO_LENGTH, &value);
	return value;
}

/* @ret as a number, or { errno, message } if it is negative */
napi_value dmring_js_result(napi_env env, int ret, const char *why)
{
	napi_value value = NULL;

	if (ret >= 0) {
		napi_create_int32(env, ret, &value);
		return value;
	}

	napi_create_object(env, &value);
	napi_set_named_property(env, value, "errno", dmring_js_number(env, ret));
	napi_set_named_property(env, value, "message",
				dmring_js_string(env, *why ? why : dmring_strerror(ret)));
	return value;
}

/* A Buffer with a copy of @batch, or NULL if that is empty */
napi_value dmring_js_batch(napi_env env, const struct dmring_mux_batch *batch)
{
	napi_value value = NULL;

	if (batch->size)
		napi_create_buffer_copy(env, batch->size, batch->records, NULL, &value);
	return value;
}
