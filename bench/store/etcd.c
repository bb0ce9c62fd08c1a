// SPDX-License-Identifier: GPL-2.0-or-later
/* store-bench: etcd, with its default of linearizable reads. The messages are encoded by hand. */
#include <string.h>

#include <linux/types.h>

#include "store.h"

#define PORT		2379
#define MORE		0x80	/* in a byte of a varint */
#define COMPARE_MOD	2

/* The protobuf tag of a field that is a number, or has a length */
#define NUMBER(field)	((field) << 3)
#define BYTES(field)	((field) << 3 | 2)

static struct message request, reply;

static void add_varint(struct message *m, __u64 number)
{
	for (; number >= MORE; number >>= 7)
		m->data[m->len++] = number | MORE;
	m->data[m->len++] = number;
}

static void add_number(struct message *m, int field, __u64 number)
{
	add_varint(m, NUMBER(field));
	add_varint(m, number);
}

static void add_bytes(struct message *m, int field, const void *data, size_t len)
{
	add_varint(m, BYTES(field));
	add_varint(m, len);
	memcpy(m->data + m->len, data, len);
	m->len += len;
}

static __u64 take_varint(const __u8 **at)
{
	__u64 number = 0;
	int shift = 0;

	do {
		number |= (__u64)(**at & ~MORE) << shift;
		shift += 7;
	} while (*(*at)++ & MORE);

	return number;
}

/* Returns the field's number or length, or 0 if it is missing. Its bytes then start at *@at. */
static __u64 find(const __u8 **at, size_t len, __u64 wanted)
{
	const __u8 *end = *at + len;

	while (*at < end) {
		__u64 tag = take_varint(at), number = take_varint(at);

		if (tag == wanted)
			return number;
		if (tag & BYTES(0))
			*at += number;
	}

	return 0;
}

void etcd_open(const char *address)
{
	grpc_open(address, PORT);
}

/* Returns RangeResponse.kvs[0], and stores its length. */
static const __u8 *read_entry(const char *key, size_t *len)
{
	const __u8 *at = reply.data;

	request.len = 0;
	add_bytes(&request, 1, key, KEY_LEN);
	grpc_call("/etcdserverpb.KV/Range", &request, &reply);

	*len = find(&at, reply.len, BYTES(2));
	if (!*len)
		errx(1, "etcd lacks the key %s", key);
	return at;
}

static __u64 read_revision(const char *key)
{
	size_t len;
	const __u8 *at = read_entry(key, &len);

	return find(&at, len, NUMBER(3));
}

const void *etcd_read(const char *key, size_t *len)
{
	const __u8 *at = read_entry(key, len);

	*len = find(&at, *len, BYTES(5));
	return at;
}

static void etcd_get(const char *key)
{
	read_revision(key);
}

static void make_put(struct message *put, const char *key, const void *value, size_t len)
{
	put->len = 0;
	add_bytes(put, 1, key, KEY_LEN);
	add_bytes(put, 2, value, len);
}

void etcd_write(const char *key, const void *value, size_t len)
{
	make_put(&request, key, value, len);
	grpc_call("/etcdserverpb.KV/Put", &request, &reply);
}

static void etcd_put(const char *key, const void *value)
{
	etcd_write(key, value, VALUE_LEN);
}

/* A TxnRequest with one Compare and one RequestOp. Returns TxnResponse.succeeded. */
static bool etcd_update(const char *key, const void *value)
{
	static struct message put, compare, op;
	const __u8 *at = reply.data;

	compare.len = 0;
	add_number(&compare, 2, COMPARE_MOD);
	add_bytes(&compare, 3, key, KEY_LEN);
	add_number(&compare, 6, read_revision(key));

	make_put(&put, key, value, VALUE_LEN);
	op.len = 0;
	add_bytes(&op, 2, put.data, put.len);

	request.len = 0;
	add_bytes(&request, 1, compare.data, compare.len);
	add_bytes(&request, 2, op.data, op.len);
	grpc_call("/etcdserverpb.KV/Txn", &request, &reply);
	return find(&at, reply.len, NUMBER(2));
}

const struct store store_etcd = { "etcd", etcd_open, etcd_get, etcd_put, etcd_update };
