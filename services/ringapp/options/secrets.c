// SPDX-License-Identifier: GPL-2.0-or-later
/* The gateway's secrets: the token, and the key that signs tickets */
#include <stdlib.h>

#include "common/util/files.h"
#include "common/util/key-file.h"
#include "common/util/log.h"
#include "util/util.h"
#include "options.h"

#define TICKET_KEY_MIN	32	/* bytes, as RFC 7518, section 3.2, demands for HS256 */

/* Reads the file's one word into *@to. @what names the file in messages. */
static int read_word(const struct args *w, const char *what, const char *path, char **to)
{
	char *text = text_read(path), *rest = text, *words[TEXT_WORDS + 1];
	int n, count = 0;

	if (!text)
		return STATUS_FAILED;
	while ((n = dmtext_split(&rest, words)) >= 0) {
		if (n && !count)
			*to = g_strdup(words[0]);
		count += n;
	}
	free(text);
	if (count != 1)
		return args_error(w, "%s %s has %d words, not 1; see \"ringctl key\"", what, path,
				  count);
	if (!ringapp_opts_is_word(*to))
		return args_error(w, "%s %s must contain only printable ASCII", what, path);
	return STATUS_OK;
}

/* The file is checked before it is opened, but errors in its contents are more specific. */
static int read_secret(const struct args *w, const char *what, const char *path, char **to)
{
	char why[ERRMSG_SIZE];
	int unsafe = key_file_check_access(what, path, why);
	int status = read_word(w, what, path, to);

	if (!status && unsafe)
		return args_error(w, "%s", why);
	return status;
}

static int set_token(const struct args *w, struct ringapp_opts *o)
{
	if (o->token_file)
		return read_secret(w, "token file", o->token_file, &o->token);
	/* Without a random token, every local user could reach the ring through this gateway. */
	if (o->supervised || o->ticket_file || (o->private_gateway && !o->open))
		o->token = g_strdup_printf("%016llx%016llx", random_id(), random_id());
	return STATUS_OK;
}

/* The key that signs tickets must be long, because a ticket's holder can guess it offline. */
static int read_ticket_key(const struct args *w, struct ringapp_opts *o)
{
	const char *path = o->ticket_file;
	int status;

	if (!path)
		return STATUS_OK;

	status = read_secret(w, "ticket-key file", path, &o->ticket_key);
	if (status)
		return status;
	if (strlen(o->ticket_key) < TICKET_KEY_MIN)
		return args_error(w, "the key in %s needs at least %d bytes; see \"ringctl key\"",
				  path, TICKET_KEY_MIN);
	if (!g_strcmp0(o->ticket_key, o->token))
		return args_error(w, "the key in %s must differ from the token", path);
	return STATUS_OK;
}

int secrets_read(const struct args *w, struct ringapp_opts *o)
{
	return set_token(w, o) ?: read_ticket_key(w, o);
}
