// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * etcd: each client has a gRPC connection to the server on its own host, and puts its own key.
 * The request is encoded by hand, so the client costs less than one with a gRPC library.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>

#include <nghttp2/nghttp2.h>

#include "peer.h"

#define PORT		2379
#define VALUE_MAX	127	/* its length takes one byte */
#define GRPC_HEAD	5	/* a flag, and the length in big-endian order */
#define FIELD_KEY	0x0a	/* protobuf tags of a PutRequest */
#define FIELD_VALUE	0x12

static nghttp2_session *session;
static int server;

/* The call in progress */
static __u8 body[GRPC_HEAD + 2 + BENCH_KEY_LEN + 2 + VALUE_MAX];
static size_t body_len, body_sent;
static bool succeeded;

static int result(ssize_t ret)
{
	return ret < 0 ? bench_fail(0, "etcd: %s", nghttp2_strerror(ret)) : 0;
}

static int on_header(nghttp2_session *s, const nghttp2_frame *frame, const __u8 *name,
		     size_t name_len, const __u8 *value, size_t value_len, __u8 flags, void *arg)
{
	if (!strcmp((const char *)name, "grpc-status"))
		succeeded = !strcmp((const char *)value, "0");
	return 0;
}

static ssize_t read_body(nghttp2_session *s, __s32 stream, __u8 *to, size_t room, __u32 *flags,
			 nghttp2_data_source *source, void *arg)
{
	size_t len = MIN(room, body_len - body_sent);

	memcpy(to, body + body_sent, len);
	body_sent += len;
	if (body_sent == body_len)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return len;
}

static int etcd_open(struct bench_end *e)
{
	nghttp2_session_callbacks *callbacks;
	int err;

	server = bench_tcp_connect(e->c, e->nr, PORT);
	err = MIN(server, 0) ?: result(nghttp2_session_callbacks_new(&callbacks));
	if (err)
		return err;

	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	err = result(nghttp2_session_client_new(&session, callbacks, NULL));
	nghttp2_session_callbacks_del(callbacks);
	return err ?: result(nghttp2_submit_settings(session, 0, NULL, 0));
}

static void add_field(__u8 tag, const void *data, size_t len)
{
	body[body_len++] = tag;
	body[body_len++] = len;
	memcpy(body + body_len, data, len);
	body_len += len;
	body[GRPC_HEAD - 1] = body_len - GRPC_HEAD;
}

static nghttp2_nv header(const char *name, const char *value)
{
	return (nghttp2_nv){ (__u8 *)name, (__u8 *)value, strlen(name), strlen(value), 0 };
}

/* Returns the ID of the stream, or an error of nghttp2. */
static int submit_put(const char *key, const void *value, size_t len)
{
	const nghttp2_data_provider provider = { .read_callback = read_body };
	const nghttp2_nv headers[] = {
		header(":method", "POST"), header(":scheme", "http"), header(":authority", "etcd"),
		header(":path", "/etcdserverpb.KV/Put"), header("content-type", "application/grpc"),
		header("te", "trailers"),
	};

	succeeded = false;
	body_sent = 0;
	body_len = GRPC_HEAD;
	add_field(FIELD_KEY, key, BENCH_KEY_LEN);
	add_field(FIELD_VALUE, value, len);
	return nghttp2_submit_request(session, NULL, headers, ARRAY_SIZE(headers), &provider, NULL);
}

/* All pending frames go out in one write. */
static int write_frames(void)
{
	const __u8 *frame;
	ssize_t len, used = 0;
	__u8 out[4096];

	while ((len = nghttp2_session_mem_send(session, &frame)) > 0) {
		if (used + len > (ssize_t)sizeof(out))
			return bench_fail(EMSGSIZE, "etcd: send");
		memcpy(out + used, frame, len);
		used += len;
	}

	if (used && send(server, out, used, MSG_NOSIGNAL) != used)
		return bench_fail(errno, "etcd: send");
	return result(len);
}

static int read_frames(void)
{
	__u8 in[4096];
	ssize_t len = recv(server, in, sizeof(in), 0);

	if (len <= 0)
		return bench_fail(len ? errno : EPIPE, "etcd: receive");
	return result(nghttp2_session_mem_recv(session, in, len));
}

static int etcd_put(struct bench_end *e, const void *data, size_t len)
{
	int stream = submit_put(bench_key(e), data, len), err;

	do {
		err = result(stream) ?: write_frames() ?: read_frames();
	} while (!err && nghttp2_session_find_stream(session, stream));
	return err || succeeded ? err : bench_fail(0, "etcd has rejected a put");
}

const struct bench_transport bench_etcd = {
	.name = "etcd",
	.shapes = _BITUL(BENCH_COMMITS),
	.traits = BENCH_NETWORK,
	.most = VALUE_MAX,
	.open = etcd_open,
	.send = etcd_put,
};
