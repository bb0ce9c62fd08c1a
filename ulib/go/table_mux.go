// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build linux && cgo

package dmring

/*
#cgo noescape table_get
#cgo nocallback table_get
#cgo noescape dmring_table_hold_check
#cgo nocallback dmring_table_hold_check

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <dmring_table_mux.h>

// What a read returns. A goroutine can move to another thread, so dmring_why() is copied at once.
struct found {
	uint64_t version;
	char why[512];
};

static int64_t explain(int64_t ret, struct found *found)
{
	if (ret < 0)
		snprintf(found->why, sizeof(found->why), "%s",
			 ret == -ENOENT || ret == -EAGAIN ? "" : dmring_why());
	return ret;
}

// These take "char *" for the reason in mux.go.
static int64_t table_get(struct dmring_table *t, _Bool is_local, const char *key, size_t len,
			 char *buf, struct found *found)
{
	return explain((is_local ? dmring_table_get_local : dmring_table_try_get)(t, key, len, buf,
		DMRING_TABLE_VALUE_MAX, &found->version), found);
}

static int table_open(struct dmring_table_mux **mux, __u64 id, const char *name, unsigned int flags,
		      unsigned int scope, struct found *found)
{
	return explain(dmring_table_mux_open(mux, id, name, flags, scope), found);
}

static int table_begin(struct dmring_table *t, _Bool is_local, struct dmring_txn **txn,
		       struct found *found)
{
	int ret;

	if (!is_local && dmring_table_catch_up(t, NULL, 0, 0))
		return -EAGAIN;

	ret = dmring_table_begin_local(t, txn);
	if (!ret)
		found->version = dmring_txn_version(*txn);
	return explain(ret, found);
}

static int txn_get(struct dmring_txn *txn, const char *key, size_t len, struct dmring_entry *e,
		   struct found *found)
{
	int ret = dmring_txn_get(txn, key, len, e);

	e->key = NULL;
	return explain(ret, found);
}

static int txn_list(struct dmring_txn *txn, const char *prefix, size_t len,
		    struct dmring_table_batch *batch, struct found *found)
{
	return explain(dmring_txn_list(txn, prefix, len, batch), found);
}

static int64_t txn_ttl(struct dmring_txn *txn, const char *key, size_t len, struct found *found)
{
	return explain(dmring_txn_ttl(txn, key, len), found);
}

static int txn_put(struct dmring_txn *txn, const char *key, size_t key_len, const char *value,
		   size_t len, uint64_t ttl_ms, unsigned int flags, struct found *found)
{
	return explain(ttl_ms ? dmring_txn_put_ttl(txn, key, key_len, value, len, ttl_ms) :
				dmring_txn_put(txn, key, key_len, value, len, flags), found);
}

static int txn_del(struct dmring_txn *txn, const char *key, size_t len, struct found *found)
{
	return explain(dmring_txn_del(txn, key, len), found);
}

// Go must not pass a structure that points to its memory, so these build the guard.
#define HOLDS	struct dmring_table_hold **holds, size_t count
#define GUARD	&(struct dmring_table_guard){ holds, count }

static int table_put(struct dmring_table_mux *mux, __u64 id, HOLDS, const char *key, size_t key_len,
		     const char *value, size_t len, uint64_t version, uint64_t ttl_ms,
		     unsigned int flags)
{
	return dmring_table_mux_put(mux, id, GUARD, key, key_len, value, len, version, ttl_ms, flags);
}

static int table_del(struct dmring_table_mux *mux, __u64 id, HOLDS, const char *key, size_t len,
		     uint64_t version, unsigned int flags)
{
	return dmring_table_mux_del(mux, id, GUARD, key, len, version, flags);
}

static int table_prepare(struct dmring_table_mux *mux, __u64 id, HOLDS, unsigned int conflicts)
{
	return dmring_table_mux_prepare(mux, id, GUARD, conflicts);
}

static int table_commit(struct dmring_table_mux *mux, __u64 id, HOLDS, struct dmring_txn *txn)
{
	return dmring_table_mux_commit(mux, id, GUARD, txn);
}

static int table_watch(struct dmring_table_mux *mux, __u64 id, const char *prefix, size_t len,
		       uint64_t since, unsigned int flags)
{
	return dmring_table_mux_watch(mux, id, prefix, len, since, flags);
}

static int table_lock(struct dmring_table_mux *mux, __u64 id, const char *key, size_t key_len,
		      const char *value, size_t len, unsigned int flags,
		      struct dmring_table_hold **hold)
{
	return dmring_table_mux_lock(mux, id, key, key_len, value, len, flags, hold);
}

static int hold_update(struct dmring_table_hold *hold, __u64 id, const char *value, size_t len)
{
	return dmring_table_hold_update(hold, id, value, len);
}
*/
import "C"

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

// This file converts types; <dmring_table_mux.h> has the rules. table_unsupported.go repeats the
// names that other files use.

const (
	flagCreate     = C.DMRING_TABLE_CREATE
	flagMemory     = C.DMRING_TABLE_MEMORY
	flagLocalReads = C.DMRING_TABLE_LOCAL_READS
	flagStaleOK    = C.DMRING_TABLE_STALE_OK
	flagLease      = C.DMRING_TABLE_LEASE
	flagAllKeys    = C.DMRING_TABLE_MUX_PREFIX
	flagContents   = C.DMRING_TABLE_MUX_CONTENTS
	flagTry        = C.DMRING_TABLE_MUX_TRY

	versionAbsent  = C.DMRING_TABLE_ABSENT
	versionPresent = C.DMRING_TABLE_PRESENT
	versionAny     = C.DMRING_TABLE_ANY

	tableResult = C.DMRING_TABLE_MUX_RESULT
	tableReady  = C.DMRING_TABLE_MUX_READY
	tableLost   = C.DMRING_TABLE_MUX_LOST
	tableLog    = C.DMRING_TABLE_MUX_LOG
	tableEnd    = C.DMRING_TABLE_MUX_END
	tablePut    = C.DMRING_TABLE_MUX_PUT
	tableDel    = C.DMRING_TABLE_MUX_DEL
	tableReload = C.DMRING_TABLE_MUX_RELOAD
	tableStale  = C.DMRING_TABLE_MUX_STALE
	tableFailed = C.DMRING_TABLE_MUX_FAILED
)

func (b *tableBatch) next() tableRecord {
	head := (*C.struct_dmring_table_record)(unsafe.Pointer(&(*b)[0]))
	body := (*b)[C.sizeof_struct_dmring_table_record:head.size]
	*b = (*b)[head.size:]

	return tableRecord{
		kind:    int(head._type),
		id:      uint64(head.id),
		version: uint64(head.version),
		errno:   syscall.Errno(-head.error),
		hasMore: head.more != 0,
		key:     body[:head.key_len],
		data:    body[head.key_len:][:head.len],
	}
}

// free takes a batch of cTxn.list or tableMux.take, from its start.
func (b tableBatch) free() {
	C.free(unsafe.Pointer(unsafe.SliceData(b)))
}

func batchOf(c C.struct_dmring_table_batch) tableBatch {
	return unsafe.Slice((*byte)(c.records), c.size)
}

func keyChars(key string) *C.char {
	return topicChars(key, true)
}

func explained[T C.int | C.int64_t](ret T, found *C.struct_found) *Error {
	if ret >= 0 {
		return nil
	}

	why := found.why // the copy lets found stay on the stack
	return &Error{Errno: syscall.Errno(-ret), Text: C.GoString(&why[0])}
}

// started converts the return value of an operation.
func started(ret C.int) (isPending bool, err *Error) {
	if ret < 0 {
		return false, &Error{Errno: syscall.Errno(-ret), Text: C.GoString(C.dmring_strerror(ret))}
	}
	return ret > 0, nil
}

// A tableMux is a struct dmring_table_mux. Its methods never block, and need Table.use.
type tableMux struct {
	c     *C.struct_dmring_table_mux
	table *C.struct_dmring_table // set by opened
}

func openTableMux(id uint64, name string, flags uint, isPrivate bool) (*tableMux, *Error) {
	cName, err := appendString(nil, name)
	if err != nil {
		return nil, err
	}

	var scope C.uint
	if isPrivate {
		scope = C.DMRING_PROCESS
	}

	var c *C.struct_dmring_table_mux
	var found C.struct_found
	ret := C.table_open(&c, C.__u64(id), chars(cName), C.uint(flags), scope, &found)
	if err := explained(ret, &found); err != nil {
		return nil, err
	}
	return &tableMux{c: c}, nil
}

func (m *tableMux) opened()          { m.table = C.dmring_table_mux_table(m.c) }
func (m *tableMux) close()           { C.dmring_table_mux_close(m.c) }
func (m *tableMux) free()            { C.dmring_table_mux_free(m.c) }
func (m *tableMux) cancel(id uint64) { C.dmring_table_mux_cancel(m.c, C.__u64(id)) }

func (m *tableMux) pollable() (*os.File, error) {
	return pollableCopy(C.dmring_table_mux_fd(m.c))
}

// read returns a batch that is valid until the next call.
func (m *tableMux) read() (b tableBatch, hasMore bool, err *Error) {
	var batch C.struct_dmring_table_batch
	if hasMore, err = started(C.dmring_table_mux_read(m.c, &batch)); err != nil {
		return nil, false, err
	}
	return batchOf(batch), hasMore, nil
}

func (m *tableMux) catchUp(id uint64) (bool, *Error) {
	return started(C.dmring_table_mux_catch_up(m.c, C.__u64(id)))
}

func (m *tableMux) sync(id uint64) (bool, *Error) {
	return started(C.dmring_table_mux_sync(m.c, C.__u64(id)))
}

// Any value fits into a valueBuffer, so that a read needs only one call.
type valueBuffer struct {
	found C.struct_found
	value [C.DMRING_TABLE_VALUE_MAX]byte
}

var valueBuffers = sync.Pool{New: func() any { return new(valueBuffer) }}

// get fails with EAGAIN if it has to catch up first, as does begin.
func (m *tableMux) get(key string, isLocal bool) (value []byte, version uint64, err *Error) {
	buf := valueBuffers.Get().(*valueBuffer)
	defer valueBuffers.Put(buf)

	ret := C.table_get(m.table, C._Bool(isLocal), keyChars(key), C.size_t(len(key)),
		chars(buf.value[:]), &buf.found)
	if ret < 0 {
		return nil, 0, explained(ret, &buf.found)
	}
	return clone(buf.value[:ret]), uint64(buf.found.version), nil
}

func (m *tableMux) begin(isLocal bool) (x *cTxn, version uint64, err *Error) {
	var c *C.struct_dmring_txn
	var found C.struct_found
	if err := explained(C.table_begin(m.table, C._Bool(isLocal), &c, &found), &found); err != nil {
		return nil, 0, err
	}
	return &cTxn{c: c}, uint64(found.version), nil
}

// The caller keeps g alive until C has returned.
func holdsOf(g guard) (**C.struct_dmring_table_hold, C.size_t) {
	holds := make([]*C.struct_dmring_table_hold, len(g))
	for i, h := range g {
		holds[i] = h.c
	}
	return unsafe.SliceData(holds), C.size_t(len(holds))
}

func (m *tableMux) put(id uint64, g guard, key string, value []byte, o putOptions) (bool, *Error) {
	defer runtime.KeepAlive(g)

	holds, count := holdsOf(g)
	return started(C.table_put(m.c, C.__u64(id), holds, count, keyChars(key), C.size_t(len(key)),
		chars(value), C.size_t(len(value)), C.uint64_t(o.version), C.uint64_t(o.ttl),
		C.uint(o.flags)))
}

func (m *tableMux) delete(id uint64, g guard, key string, version uint64, flags uint) (bool, *Error) {
	defer runtime.KeepAlive(g)

	holds, count := holdsOf(g)
	return started(C.table_del(m.c, C.__u64(id), holds, count, keyChars(key), C.size_t(len(key)),
		C.uint64_t(version), C.uint(flags)))
}

func (m *tableMux) prepare(id uint64, g guard, conflicts uint) (bool, *Error) {
	defer runtime.KeepAlive(g)

	holds, count := holdsOf(g)
	return started(C.table_prepare(m.c, C.__u64(id), holds, count, C.uint(conflicts)))
}

// commit ends x, even if it fails.
func (m *tableMux) commit(id uint64, g guard, x *cTxn) (bool, *Error) {
	defer runtime.KeepAlive(g)

	holds, count := holdsOf(g)
	return started(C.table_commit(m.c, C.__u64(id), holds, count, x.c))
}

func (m *tableMux) watch(id uint64, prefix string, since uint64, flags uint) (bool, *Error) {
	return started(C.table_watch(m.c, C.__u64(id), keyChars(prefix), C.size_t(len(prefix)),
		C.uint64_t(since), C.uint(flags)))
}

// take returns a batch that the caller must free.
func (m *tableMux) take(id uint64) tableBatch {
	var batch C.struct_dmring_table_batch
	C.dmring_table_mux_take(m.c, C.__u64(id), &batch)
	return batchOf(batch)
}

func (m *tableMux) unwatch(id uint64) {
	C.dmring_table_mux_unwatch(m.c, C.__u64(id))
}

func (m *tableMux) lock(id uint64, key string, value []byte, flags uint) (*hold, *Error) {
	var c *C.struct_dmring_table_hold
	_, err := started(C.table_lock(m.c, C.__u64(id), keyChars(key), C.size_t(len(key)),
		chars(value), C.size_t(len(value)), C.uint(flags), &c))
	if err != nil {
		return nil, err
	}

	h := &hold{c}
	runtime.AddCleanup(h, func(c *C.struct_dmring_table_hold) { C.dmring_table_hold_free(c) }, c)
	return h, nil
}

// A hold is a struct dmring_table_hold. Contexts refer to it, so the garbage collector frees it.
type hold struct {
	c *C.struct_dmring_table_hold
}

func (h *hold) update(id uint64, value []byte) (bool, *Error) {
	defer runtime.KeepAlive(h)
	return started(C.hold_update(h.c, C.__u64(id), chars(value), C.size_t(len(value))))
}

func (h *hold) unlock(id uint64) (bool, *Error) {
	defer runtime.KeepAlive(h)
	return started(C.dmring_table_hold_unlock(h.c, C.__u64(id)))
}

// check needs no Table.use.
func (h *hold) check() *Error {
	defer runtime.KeepAlive(h)

	var found C.struct_found
	return explained(C.dmring_table_hold_check(h.c, &found.why[0], C.size_t(len(found.why))), &found)
}

// A cTxn is a struct dmring_txn. Its methods need Table.use.
type cTxn struct {
	c *C.struct_dmring_txn
}

func (x *cTxn) abort() {
	C.dmring_table_abort(x.c)
}

func (x *cTxn) get(key string) (value []byte, version uint64, err *Error) {
	var e C.struct_dmring_entry
	var found C.struct_found
	ret := C.txn_get(x.c, keyChars(key), C.size_t(len(key)), &e, &found)
	if ret < 0 {
		return nil, 0, explained(ret, &found)
	}
	return clone(unsafe.Slice((*byte)(unsafe.Pointer(e.value)), e.len)), uint64(e.version), nil
}

// list returns a batch that the caller must free.
func (x *cTxn) list(prefix string) (tableBatch, *Error) {
	var batch C.struct_dmring_table_batch
	var found C.struct_found
	if ret := C.txn_list(x.c, keyChars(prefix), C.size_t(len(prefix)), &batch, &found); ret < 0 {
		return nil, explained(ret, &found)
	}
	return batchOf(batch), nil
}

func (x *cTxn) ttl(key string) (time.Duration, *Error) {
	var found C.struct_found
	ret := C.txn_ttl(x.c, keyChars(key), C.size_t(len(key)), &found)
	return time.Duration(max(ret, 0)) * time.Millisecond, explained(ret, &found)
}

func (x *cTxn) put(key string, value []byte, l Lifetime) *Error {
	var found C.struct_found
	return explained(C.txn_put(x.c, keyChars(key), C.size_t(len(key)), chars(value),
		C.size_t(len(value)), C.uint64_t(l.ttl), C.uint(l.flags), &found), &found)
}

func (x *cTxn) delete(key string) *Error {
	var found C.struct_found
	return explained(C.txn_del(x.c, keyChars(key), C.size_t(len(key)), &found), &found)
}
