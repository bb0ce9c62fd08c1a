// SPDX-License-Identifier: GPL-2.0-or-later
/* TLS for connections to the application, by OpenSSL */
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "wire.h"

static SSL_CTX *context;

static const char *last_error(void)
{
	unsigned long code = ERR_peek_error();

	if (ERR_SYSTEM_ERROR(code))
		return g_strerror(ERR_GET_REASON(code));
	return ERR_reason_error_string(code) ?: "the connection was closed";
}

int tls_setup(const char *ca_file)
{
	context = SSL_CTX_new(TLS_client_method());
	if (!context)
		return log_err("cannot set up TLS: %s", last_error());
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
	SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS |
				  SSL_MODE_ENABLE_PARTIAL_WRITE);
	/* Trust any certificate of the file, also an intermediate CA or the server's own. */
	X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
	if (ca_file && !SSL_CTX_load_verify_file(context, ca_file))
		return log_err("\"at-ca\": cannot read PEM certificates from %s: %s", ca_file,
			       last_error());
	if (!ca_file && !SSL_CTX_set_default_verify_paths(context))
		return log_err("cannot read the system's CA certificates: %s", last_error());
	return STATUS_OK;
}

struct ssl_st *tls_new(int fd, const char *host, char **error)
{
	SSL *tls = SSL_new(context);

	if (!tls || !SSL_set_fd(tls, fd) || !SSL_set1_host(tls, host) ||
	    (!g_hostname_is_ip_address(host) && !SSL_set_tlsext_host_name(tls, host))) {
		*error = g_strdup_printf("cannot start a TLS session: %s", last_error());
		SSL_free(tls);
		return NULL;
	}
	return tls;
}

void tls_free(struct ssl_st *tls)
{
	SSL_free(tls);
}

void tls_allow_abrupt_end(struct ssl_st *tls)
{
	SSL_set_options(tls, SSL_OP_IGNORE_UNEXPECTED_EOF);
}

int tls_handshake(struct ssl_st *tls, char **error)
{
	long verdict;

	ERR_clear_error();
	switch (SSL_get_error(tls, SSL_connect(tls))) {
	case SSL_ERROR_NONE:
		return 0;
	case SSL_ERROR_WANT_READ:
		return EV_READ;
	case SSL_ERROR_WANT_WRITE:
		return EV_WRITE;
	}
	verdict = SSL_get_verify_result(tls);
	if (verdict == X509_V_OK)
		*error = g_strdup_printf("TLS handshake failed: %s", last_error());
	else
		*error = g_strdup_printf("certificate rejected: %s; see \"at-ca\"",
					 X509_verify_cert_error_string(verdict));
	return -1;
}

static ssize_t set_errno(int code)
{
	if (code == SSL_ERROR_WANT_READ || code == SSL_ERROR_WANT_WRITE)
		errno = EAGAIN;
	else if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_UNEXPECTED_EOF_WHILE_READING)
		errno = ECONNRESET;
	else
		errno = code == SSL_ERROR_SSL ? EPROTO : ECONNRESET;
	return -1;
}

/* Reads one TLS record. @size must hold the largest, because poll() cannot see a buffered rest. */
ssize_t tls_recv(struct ssl_st *tls, void *buf, size_t size)
{
	int n, code;

	ERR_clear_error();
	n = SSL_read(tls, buf, size);
	if (n > 0)
		return n;
	code = SSL_get_error(tls, n);
	return code == SSL_ERROR_ZERO_RETURN ? 0 : set_errno(code);
}

ssize_t tls_send(struct ssl_st *tls, const void *data, size_t len)
{
	int n;

	ERR_clear_error();
	n = SSL_write(tls, data, len);
	return n > 0 ? n : set_errno(SSL_get_error(tls, n));
}

/* If the socket is full, the TLS alert is lost, and the peer sees only the end of the stream. */
void tls_shutdown(struct ssl_st *tls)
{
	SSL_shutdown(tls);
}
