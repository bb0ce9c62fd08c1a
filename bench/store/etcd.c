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

static void etcd_open(const char *address)
{
	grpc_open(address, PORT);
}

/* Returns RangeResponse.kvs[0].mod_revision. */
static __u64 read_revision(const char *key)
{
	struct message request = { 0 }, reply;
	const __u8 *at = reply.data;
	size_t len;

	add_bytes(&request, 1, key, KEY_LEN);
	grpc_call("/etcdserverpb.KV/Range", &request, &reply);

	len = find(&at, reply.len, BYTES(2));
	if (!len)
		errx(1, "etcd lacks the key %s", key);
	return find(&at, len, NUMBER(3));
}

static void etcd_get(const char *key)
{
	read_revision(key);
}

static struct message put_request(const char *key, const void *value)
{
	struct message put = { 0 };

	add_bytes(&put, 1, key, KEY_LEN);
	add_bytes(&put, 2, value, VALUE_LEN);
	return put;
}

static void etcd_put(const char *key, const void *value)
{
	struct message request = put_request(key, value), reply;

	grpc_call("/etcdserverpb.KV/Put", &request, &reply);
}

/* A TxnRequest with one Compare and one RequestOp. Returns TxnResponse.succeeded. */
static bool etcd_update(const char *key, const void *value)
{
	struct message put = put_request(key, value), compare = { 0 }, op = { 0 }, txn = { 0 };
	struct message reply;
	const __u8 *at = reply.data;

	add_number(&compare, 2, COMPARE_MOD);
	add_bytes(&compare, 3, key, KEY_LEN);
	add_number(&compare, 6, read_revision(key));
	add_bytes(&op, 2, put.data, put.len);

	add_bytes(&txn, 1, compare.data, compare.len);
	add_bytes(&txn, 2, op.data, op.len);
	grpc_call("/etcdserverpb.KV/Txn", &txn, &reply);
	return find(&at, reply.len, NUMBER(2));
}

const struct store store_etcd = { "etcd", etcd_open, etcd_get, etcd_put, etcd_update };
