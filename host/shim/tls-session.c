// SPDX-License-Identifier: GPL-2.0-only
/*
 * OpenSSL's settings for links. The system's configuration selects the providers. It cannot change
 * the version, the cipher or the key exchange.
 */
#include <openssl/ssl.h>

#include "openssl.h"
#include "tls-session.h"

/* Every implementation of TLS 1.3 must have this suite, and FIPS 140 approves it. */
#define SUITE_NAME	"TLS_AES_128_GCM_SHA256"
#define SUITE_ID	((const u8[]){ 0x13, 0x01 })

static SSL_CTX *context;

/* OpenSSL takes a pre-shared key in the form of a session. Returns NULL on failure. */
static struct ssl_session_st *use_key(struct ssl_st *ssl, const struct tls_key *key)
{
	struct tls_key_choice *choice = SSL_get_app_data(ssl);
	struct ssl_session_st *session;

	choice->is_missing = !key;
	if (!key)
		return NULL;

	session = SSL_SESSION_new();
	if (!session || !SSL_SESSION_set1_master_key(session, key->secret, sizeof(key->secret)) ||
	    !SSL_SESSION_set_cipher(session, SSL_CIPHER_find(ssl, SUITE_ID)) ||
	    !SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION)) {
		SSL_SESSION_free(session);
		return NULL;
	}

	memcpy(choice->identity, key->identity, sizeof(choice->identity));
	return session;
}

static int offer_key(struct ssl_st *ssl, const EVP_MD *digest, const u8 **identity, size_t *len,
		     struct ssl_session_st **session)
{
	const struct tls_key_choice *choice = SSL_get_app_data(ssl);

	*session = use_key(ssl, tls_keys_first(choice->ring));
	*identity = (const u8 *)choice->identity;
	*len = sizeof(choice->identity);
	return !!*session;
}

/* Without a session, OpenSSL finds no certificate either, and sends "handshake failure". */
static int accept_key(struct ssl_st *ssl, const u8 *identity, size_t len,
		      struct ssl_session_st **session)
{
	const struct tls_key_choice *choice = SSL_get_app_data(ssl);

	*session = use_key(ssl, tls_keys_find(choice->ring, identity, len));
	return *session || choice->is_missing;
}

/*
 * All rings reconnect at once when a host fails, so the cheap groups come first: P-384 costs 20
 * times as much as X25519. The others are for peers that have no cheap one.
 */
static bool set_groups(SSL_CTX *new)
{
	static const char *const groups[] = {
		"X25519MLKEM768", "X25519", "P-256", "X448", "P-384", "P-521",
	};
	char list[80] = "";
	size_t i, len = 0;

	/* OpenSSL rejects a whole list if its providers lack one of the groups. */
	for (i = 0; i < ARRAY_SIZE(groups); i++)
		if (SSL_CTX_set1_groups_list(new, groups[i]))
			len += snprintf(list + len, sizeof(list) - len, "%s%s", len ? ":" : "",
					groups[i]);

	ERR_clear_error();
	return SSL_CTX_set1_groups_list(new, list);
}

static bool configure(SSL_CTX *new)
{
	SSL_CTX_set_psk_use_session_callback(new, offer_key);
	SSL_CTX_set_psk_find_session_callback(new, accept_key);
	SSL_CTX_clear_options(new, SSL_OP_ALLOW_NO_DHE_KEX | SSL_OP_ENABLE_MIDDLEBOX_COMPAT);

	/* A resumed session would outlive the removal of its key. */
	SSL_CTX_set_session_cache_mode(new, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_num_tickets(new, 0);

	return SSL_CTX_set_min_proto_version(new, TLS1_3_VERSION) &&
	       SSL_CTX_set_max_proto_version(new, TLS1_3_VERSION) &&
	       SSL_CTX_set_ciphersuites(new, SUITE_NAME) && set_groups(new);
}

const char *tls_session_obstacle(void)
{
	OPENSSL_SECTION();

	if (context)
		return NULL;

	context = SSL_CTX_new(TLS_method());
	if (context && configure(context))
		return NULL;

	log_err("cannot set up TLS: %s", openssl_take_error());
	SSL_CTX_free(context);
	context = NULL;
	return "OpenSSL provides no TLS 1.3; check the providers and FIPS mode in openssl.cnf";
}

struct ssl_st *tls_session_new(struct tls_key_choice *choice, bool accepted)
{
	struct ssl_st *ssl = SSL_new(context);

	if (!ssl || !SSL_set_app_data(ssl, choice)) {
		SSL_free(ssl);
		return NULL;
	}

	if (accepted)
		SSL_set_accept_state(ssl);
	else
		SSL_set_connect_state(ssl);
	return ssl;
}
