// SPDX-License-Identifier: GPL-2.0-or-later
/* store-bench: a minimal gRPC client, which costs less than one with a gRPC library */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/param.h>

#include <linux/types.h>
#include <nghttp2/nghttp2.h>

#include "store.h"

#define GRPC_HEAD	5	/* a flag, and the length in big-endian order */

static nghttp2_session *session;
static int server;

/* The call in progress. Both bodies start with GRPC_HEAD. */
static struct message sending, received;
static size_t sent;
static bool succeeded;

static ssize_t must(ssize_t ret)
{
	if (ret < 0)
		errx(1, "gRPC: %s", nghttp2_strerror(ret));
	return ret;
}

static void append(struct message *m, const void *data, size_t len)
{
	if (len > sizeof(m->data) - m->len)
		errx(1, "gRPC: a message is too long");

	memcpy(m->data + m->len, data, len);
	m->len += len;
}

static int on_header(nghttp2_session *s, const nghttp2_frame *frame, const __u8 *name,
		     size_t name_len, const __u8 *value, size_t value_len, __u8 flags, void *arg)
{
	if (!strcmp((const char *)name, "grpc-status"))
		succeeded = !strcmp((const char *)value, "0");
	return 0;
}

static int on_data(nghttp2_session *s, __u8 flags, __s32 stream, const __u8 *data, size_t len,
		   void *arg)
{
	append(&received, data, len);
	return 0;
}

static ssize_t read_body(nghttp2_session *s, __s32 stream, __u8 *to, size_t room, __u32 *flags,
			 nghttp2_data_source *source, void *arg)
{
	size_t len = MIN(room, sending.len - sent);

	memcpy(to, sending.data + sent, len);
	sent += len;
	if (sent == sending.len)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return len;
}

void grpc_open(const char *address, int port)
{
	struct sockaddr_in to = {
		.sin_family = AF_INET, .sin_port = htons(port),
		.sin_addr.s_addr = inet_addr(address),
	};
	nghttp2_session_callbacks *callbacks;

	server = socket(AF_INET, SOCK_STREAM, 0);
	if (server < 0 || setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int)) ||
	    connect(server, &to, sizeof(to)))
		err(1, "cannot connect to %s:%d", address, port);

	must(nghttp2_session_callbacks_new(&callbacks));
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
	must(nghttp2_session_client_new(&session, callbacks, NULL));
	nghttp2_session_callbacks_del(callbacks);
	must(nghttp2_submit_settings(session, 0, NULL, 0));
}

static nghttp2_nv header(const char *name, const char *value)
{
	return (nghttp2_nv){ (__u8 *)name, (__u8 *)value, strlen(name), strlen(value), 0 };
}

/* Returns the ID of the stream. */
static int submit(const char *path, const struct message *request)
{
	const nghttp2_data_provider provider = { .read_callback = read_body };
	const nghttp2_nv headers[] = {
		header(":method", "POST"), header(":scheme", "http"), header(":authority", "etcd"),
		header(":path", path), header("content-type", "application/grpc"),
		header("te", "trailers"),
	};
	const __u8 head[GRPC_HEAD] = { 0, 0, request->len >> 16, request->len >> 8, request->len };

	succeeded = false;
	received.len = 0;
	sending.len = 0;
	sent = 0;
	append(&sending, head, GRPC_HEAD);
	append(&sending, request->data, request->len);

	return must(nghttp2_submit_request(session, NULL, headers,
					   sizeof(headers) / sizeof(*headers), &provider, NULL));
}

/* All pending frames go out in one write. */
static void write_frames(void)
{
	static struct message out;
	const __u8 *frame;
	size_t len;

	out.len = 0;
	while ((len = must(nghttp2_session_mem_send(session, &frame))))
		append(&out, frame, len);

	if (out.len && send(server, out.data, out.len, MSG_NOSIGNAL) != (ssize_t)out.len)
		err(1, "gRPC: cannot send");
}

static void read_frames(void)
{
	static __u8 in[sizeof(struct message)];
	ssize_t len = recv(server, in, sizeof(in), 0);

	if (len <= 0)
		errx(1, "gRPC: the server has closed the connection");
	must(nghttp2_session_mem_recv(session, in, len));
}

void grpc_call(const char *path, const struct message *request, struct message *reply)
{
	int stream = submit(path, request);

	do {
		write_frames();
		read_frames();
	} while (nghttp2_session_find_stream(session, stream));

	if (!succeeded || received.len < GRPC_HEAD)
		errx(1, "gRPC: the server has rejected %s", path);

	reply->len = 0;
	append(reply, received.data + GRPC_HEAD, received.len - GRPC_HEAD);
}
