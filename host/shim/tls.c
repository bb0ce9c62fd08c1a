// SPDX-License-Identifier: GPL-2.0-only
/*
 * A TLS stream. OpenSSL would make a system call for each record, so it works on a BIO pair. One
 * call then moves many records between that pair's buffers and the socket.
 */
#include <openssl/ssl.h>
#include <sys/socket.h>

#include "openssl.h"
#include "text.h"
#include "tls.h"
#include "tls-session.h"

#define RECORD_SIZE	((size_t)SSL3_RT_MAX_PLAIN_LENGTH)
#define BATCH_SIZE	(8 * RECORD_SIZE)	/* bytes for one system call */
/* The last record of a batch must fit, and a KeyUpdate that the configuration may have padded. */
#define OUTPUT_SIZE	(BATCH_SIZE + 2 * (size_t)SSL3_RT_MAX_PACKET_SIZE)
/* RFC 8446, 5.5 limits AES-GCM to 2^24.5 records for each key. OpenSSL does not count them. */
#define RECORDS_PER_KEY	4096

struct tls {
	int fd;
	SSL *ssl;
	BIO *wire;		/* the socket's half of the pair */
	struct tls_key_choice key;
	const char *error;
	bool is_established;
	bool is_readable;	/* the socket may have input */
	bool has_ended;		/* no event will announce further input */
	u32 records;		/* sent */
	size_t start, end;	/* the part of @peeked that is not consumed */
	u8 peeked[RECORD_SIZE];
};

struct tls *tls_open(int fd, const char *ring, bool accepted)
{
	OPENSSL_SECTION();
	struct tls *tls = calloc(1, sizeof(*tls));
	BIO *inner;

	if (!tls)
		return NULL;
	tls->fd = fd;
	strscpy(tls->key.ring, ring, sizeof(tls->key.ring));

	tls->ssl = tls_session_new(&tls->key, accepted);
	if (!tls->ssl || !BIO_new_bio_pair(&inner, OUTPUT_SIZE, &tls->wire, BATCH_SIZE)) {
		net_info_ratelimited("cannot start TLS: %s\n", openssl_take_error());
		tls_close(tls);
		return NULL;
	}

	SSL_set_bio(tls->ssl, inner, inner);
	return tls;
}

void tls_close(struct tls *tls)
{
	OPENSSL_SECTION();

	if (!tls)
		return;

	SSL_free(tls->ssl);
	BIO_free(tls->wire);
	free(tls);
}

bool tls_has_lost_key(const struct tls *tls)
{
	return tls->key.identity[0] &&
	       !tls_keys_find(tls->key.ring, tls->key.identity, sizeof(tls->key.identity));
}

/*
 * The socket
 */

int tls_flush(struct tls *tls)
{
	OPENSSL_SECTION();

	while (tls_unsent(tls)) {
		char *data;
		int len = BIO_nread0(tls->wire, &data);

		len = syscall_result(send(tls->fd, data, len, MSG_NOSIGNAL));
		if (len < 0)
			return len;
		BIO_nread(tls->wire, &data, len);
	}
	return 0;
}

size_t tls_unsent(const struct tls *tls)
{
	return BIO_ctrl_pending(tls->wire);
}

/* Reads the socket once. OpenSSL must have taken all earlier input. */
static int fill(struct tls *tls)
{
	int size, len;
	char *space;

	if (!tls->is_readable)
		return -EAGAIN;

	size = BIO_nwrite0(tls->wire, &space);
	len = syscall_result(recv(tls->fd, space, size, 0));
	/* After a short read, new input causes a new event. */
	if (len == -EAGAIN || (len > 0 && len < size))
		tls->is_readable = tls->has_ended;
	if (len <= 0)
		return len ?: -ECONNRESET;

	BIO_nwrite(tls->wire, &space, len);
	return 0;
}

void tls_note_input(struct tls *tls, bool has_ended)
{
	tls->is_readable = true;
	tls->has_ended |= has_ended;
}

/*
 * Failures
 */

/* Returns NULL if OpenSSL's own text has to do. */
static const char *explain_handshake(const struct tls *tls, int reason)
{
	if (tls->key.is_missing && !tls_keys_first(tls->key.ring))
		return "this host has no key for TLS; check its ringd, and \"key\" in dmring.conf";
	if (tls->key.is_missing)
		return "it has a different TLS key; use the same key on all hosts";
	if (reason == SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE)
		return "it rejects this host's TLS key; use the same key on all hosts";
	if (reason == SSL_R_NO_SUITABLE_KEY_SHARE)
		return "it has no common TLS group; add X25519 to \"Groups\" in its openssl.cnf";
	if (reason == SSL_R_WRONG_VERSION_NUMBER)
		return "it does not use TLS; all hosts need \"encrypt tls\"";
	return NULL;
}

static const char *explain(const struct tls *tls, int reason)
{
	if (!tls->is_established)
		return explain_handshake(tls, reason);
	if (reason == SSL_R_DECRYPTION_FAILED_OR_BAD_RECORD_MAC ||
	    reason == SSL_R_SSLV3_ALERT_BAD_RECORD_MAC)
		return "a TLS record was altered on the network";
	return NULL;
}

static void log_failure(const struct tls *tls, const char *cause)
{
	struct sockaddr_storage peer;
	char name[80] = "a peer";

	if (!getpeername(tls->fd, (void *)&peer, &(socklen_t){ sizeof(peer) }))
		kernel_snprintf(name, sizeof(name), "%pISpc", &peer);
	net_info_ratelimited("ring %s: TLS with %s has failed: %s\n", tls->key.ring, name, cause);
}

/* ringd's probes and port scanners offer no key, and are not worth a line in the log. */
static bool is_stranger(const struct tls *tls)
{
	return SSL_is_server(tls->ssl) && !tls->key.identity[0] && !tls->key.is_missing;
}

/* Ends the stream after an error of OpenSSL. */
static int fail(struct tls *tls)
{
	const char *known = explain(tls, ERR_GET_REASON(ERR_peek_last_error()));
	const char *detail = openssl_take_error();

	tls->error = known ?: "TLS has failed; the log of dmring-host has the cause";
	if (!is_stranger(tls))
		log_failure(tls, known ?: detail);

	/* The alert tells the peer why, if the socket still takes it. */
	tls_flush(tls);
	return -ECONNABORTED;
}

const char *tls_error(const struct tls *tls)
{
	return tls->error;
}

/*
 * The handshake
 */

static int step_handshake(struct tls *tls)
{
	int result = SSL_do_handshake(tls->ssl);

	if (result <= 0 && SSL_get_error(tls->ssl, result) != SSL_ERROR_WANT_READ)
		return fail(tls);
	if (result <= 0)
		return tls_flush(tls) ?: fill(tls);

	/* A server may ignore the offered key, and complete the handshake with a certificate. */
	if (!SSL_session_reused(tls->ssl)) {
		tls->error = "it answers with a TLS certificate instead of the ring's key";
		return -ECONNABORTED;
	}

	tls->is_established = true;
	return tls_flush(tls);
}

int tls_handshake(struct tls *tls)
{
	OPENSSL_SECTION();
	int err = 0;

	/* The first step makes a key. A later one may read the alert of a peer that has closed. */
	if (tls->has_ended && SSL_get_state(tls->ssl) == TLS_ST_BEFORE)
		return -ECONNRESET;

	while (!err && !tls->is_established)
		err = step_handshake(tls);
	return err;
}

/* Returns 0 if the stream can carry data. */
static int check_stream(const struct tls *tls)
{
	if (tls->error)
		return -ECONNABORTED;
	if (tls->is_established)
		return 0;
	return tls->has_ended ? -ECONNRESET : -EAGAIN;
}

/*
 * Sending
 */

/* Takes up to @most bytes from the vector **@vec, and steps to the next one after its last byte. */
static struct iovec take_piece(struct iovec **vec, size_t most)
{
	struct iovec piece = { (*vec)->iov_base, min((*vec)->iov_len, most) };

	(*vec)->iov_base += piece.iov_len;
	(*vec)->iov_len -= piece.iov_len;
	if (!(*vec)->iov_len)
		++*vec;
	return piece;
}

/* Takes the largest possible record. Only one that spans vectors is copied, into a static area. */
static struct iovec take_record(struct iovec **vec, const struct iovec *end)
{
	static u8 joined[RECORD_SIZE];
	size_t len = 0;

	if ((*vec)->iov_len >= RECORD_SIZE || *vec + 1 == end)
		return take_piece(vec, RECORD_SIZE);

	while (*vec < end && len < RECORD_SIZE) {
		struct iovec piece = take_piece(vec, RECORD_SIZE - len);

		memcpy(joined + len, piece.iov_base, piece.iov_len);
		len += piece.iov_len;
	}
	return (struct iovec){ joined, len };
}

static bool encrypt_record(struct tls *tls, struct iovec record)
{
	bool needs_key = !(++tls->records % RECORDS_PER_KEY);

	if (needs_key && !SSL_key_update(tls->ssl, SSL_KEY_UPDATE_NOT_REQUESTED))
		return false;
	return SSL_write(tls->ssl, record.iov_base, record.iov_len) > 0;
}

int tls_send(struct tls *tls, struct iovec *vec, size_t count)
{
	OPENSSL_SECTION();
	const struct iovec *end = vec + count;
	int taken = 0, err = check_stream(tls) ?: tls_flush(tls);

	if (err)
		return err;

	while (vec < end && tls_unsent(tls) < BATCH_SIZE) {
		struct iovec record = take_record(&vec, end);

		if (!encrypt_record(tls, record))
			return fail(tls);
		taken += record.iov_len;
	}

	err = tls_flush(tls);
	return err && err != -EAGAIN ? err : taken;
}

/*
 * Receiving
 */

static bool has_buffered_input(const struct tls *tls)
{
	return BIO_ctrl_wpending(tls->wire) || SSL_pending(tls->ssl);
}

bool tls_has_input(const struct tls *tls)
{
	if (!tls->is_established)
		return check_stream(tls) != -EAGAIN;
	return tls->is_readable || tls->error || tls->start < tls->end || has_buffered_input(tls);
}

/* Reads from one record. Returns the number of bytes, or an error. */
static int decrypt(struct tls *tls, u8 *to, size_t size)
{
	int err = check_stream(tls);

	if (!err && !has_buffered_input(tls))
		err = fill(tls);

	while (!err) {
		int len = SSL_read(tls->ssl, to, size);

		if (len > 0)
			return len;
		err = SSL_get_error(tls->ssl, len) == SSL_ERROR_WANT_READ ? fill(tls) : fail(tls);
	}
	return err;
}

int tls_recv(struct tls *tls, u8 *to, size_t len)
{
	OPENSSL_SECTION();
	size_t done = min(len, tls->end - tls->start);

	memcpy(to, tls->peeked + tls->start, done);
	tls_consume(tls, done);

	while (done < len) {
		int result = decrypt(tls, to + done, len - done);

		if (result < 0)
			return (int)done ?: result;
		done += result;
	}
	return done;
}

int tls_peek(struct tls *tls, u8 **data)
{
	OPENSSL_SECTION();

	if (tls->start == tls->end) {
		int len = decrypt(tls, tls->peeked, sizeof(tls->peeked));

		if (len < 0)
			return len;
		tls->start = 0;
		tls->end = len;
	}

	*data = tls->peeked + tls->start;
	return tls->end - tls->start;
}

void tls_consume(struct tls *tls, size_t len)
{
	tls->start += len;
}
