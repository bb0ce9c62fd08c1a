// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build linux && cgo

package dmring

/*
#cgo pkg-config: dmring
#cgo noescape cache_lookup
#cgo nocallback cache_lookup

#include <stdio.h>
#include <unistd.h>
#include <dmring_cache.h>

// A goroutine can move to another thread between two calls, so these copy dmring_why() at once.
static int copy_why(int ret, char *why)
{
	if (ret < 0)
		snprintf(why, DMRING_CACHE_NOTICE_SIZE, "%s", dmring_why());
	return ret;
}

static int cache_open(struct dmring_cache **cache, const char *name, const char *topic, size_t len,
		      struct dmring_cache_opts opts, struct dmring_opts connection, char *why)
{
	opts.connection = &connection;
	return copy_why(dmring_cache_open(cache, name, topic, len, &opts), why);
}

static int cache_lookup(struct dmring_cache *cache, const char *key, size_t len,
			struct dmring_cache_lookup *lookup, char *why)
{
	return copy_why(dmring_cache_lookup(cache, key, len, lookup), why);
}

static int cache_invalidate(struct dmring_cache *cache, const char *key, size_t len, __u64 *number,
			    char *why)
{
	return copy_why(dmring_cache_invalidate_start(cache, key, len, number), why);
}

static int cache_poll(struct dmring_cache *cache, __u64 number, char *why)
{
	return copy_why(dmring_cache_wait(cache, number, 0), why);
}

static int cache_fd(struct dmring_cache *cache, char *why)
{
	return copy_why(dmring_cache_fd(cache), why);
}
*/
import "C"

import (
	"os"
	"syscall"
	"time"
)

// This file converts types; <dmring_cache.h> has the rules. cache_unsupported.go repeats the names.

const (
	cacheHit    = C.DMRING_CACHE_HIT
	cacheLoad   = C.DMRING_CACHE_LOAD
	cacheJoin   = C.DMRING_CACHE_JOIN
	cacheBypass = C.DMRING_CACHE_BYPASS

	defaultCacheSize    = C.DMRING_CACHE_ENTRIES
	defaultCacheTTL     = C.DMRING_CACHE_TTL_MS * time.Millisecond
	invalidationTimeout = C.DMRING_CACHE_TIMEOUT_MS * time.Millisecond
)

// A cacheCore is a struct dmring_cache. Its methods need Cache.mu, except for free.
type cacheCore struct {
	c    *C.struct_dmring_cache
	text [C.DMRING_CACHE_NOTICE_SIZE]C.char // the last error or notice
}

func (k *cacheCore) check(ret C.int) *Error {
	if ret >= 0 {
		return nil
	}
	return &Error{Errno: syscall.Errno(-ret), Text: C.GoString(&k.text[0])}
}

func openCacheCore(ring, topic string, o *cacheOptions) (*cacheCore, *Error) {
	name, err := appendString(nil, ring)
	if err != nil {
		return nil, err
	}

	opts := C.struct_dmring_cache_opts{
		size:        C.sizeof_struct_dmring_cache_opts,
		max_entries: C.size_t(o.maxSize),
		ttl_ns:      C.__s64(o.ttl),
	}
	connection := C.struct_dmring_opts{size: C.sizeof_struct_dmring_opts}
	if o.connection.isPrivate {
		connection.scope = C.DMRING_PROCESS
	}

	k := new(cacheCore)
	return k, k.check(C.cache_open(&k.c, chars(name), topicChars(topic, true), C.size_t(len(topic)),
		opts, connection, &k.text[0]))
}

// free may block.
func (k *cacheCore) free() {
	C.dmring_cache_free(k.c)
}

// lookUp updates l.
func (k *cacheCore) lookUp(key []byte, l *lookup) *Error {
	c := C.struct_dmring_cache_lookup{
		now_ns: C.__u64(l.now),
		state:  [...]C.__u64{C.__u64(l.state[0]), C.__u64(l.state[1])},
	}
	if l.mustReload {
		c.flags = C.DMRING_CACHE_RELOAD
	}

	ret := C.cache_lookup(k.c, chars(key), C.size_t(len(key)), &c, &k.text[0])
	l.result, l.slot, l.load, l.isPending = int(ret), int(c.slot), uint64(c.load), c.pending != 0
	l.wait = time.Duration(c.wait_ms) * time.Millisecond
	l.state = [...]uint64{uint64(c.state[0]), uint64(c.state[1])}
	return k.check(ret)
}

func (k *cacheCore) finish(slot int, load uint64, hasValue bool) {
	var has C.int
	if hasValue {
		has = 1
	}

	C.dmring_cache_finish(k.c, C.__u32(slot), C.__u64(load), has)
}

// collect calls free for each slot that has lost its entry.
func (k *cacheCore) collect(free func(slot int)) {
	var slots [64]C.__u32

	for count := len(slots); count == len(slots); {
		count = int(C.dmring_cache_collect(k.c, &slots[0], C.size_t(len(slots))))
		for _, slot := range slots[:count] {
			free(int(slot))
		}
	}
}

func (k *cacheCore) notices() (texts []string) {
	for C.dmring_cache_notice(k.c, &k.text[0]) > 0 {
		texts = append(texts, C.GoString(&k.text[0]))
	}
	return texts
}

// invalidate starts an invalidation. An empty key stands for all keys.
func (k *cacheCore) invalidate(key []byte) (uint64, *Error) {
	var number C.__u64
	err := k.check(C.cache_invalidate(k.c, chars(key), C.size_t(len(key)), &number, &k.text[0]))
	return uint64(number), err
}

// outcome has ETIMEDOUT while the invalidation goes on.
func (k *cacheCore) outcome(number uint64) *Error {
	return k.check(C.cache_poll(k.c, C.__u64(number), &k.text[0]))
}

func (k *cacheCore) pollable() (*os.File, *Error) {
	fd := C.cache_fd(k.c, &k.text[0])
	if fd < 0 {
		return nil, k.check(fd)
	}

	file, err := pollableCopy(fd)
	if err != nil {
		return nil, systemError("cannot duplicate the descriptor", err)
	}
	return file, nil
}

func (k *cacheCore) stats() CacheStats {
	var s C.struct_dmring_cache_stats

	C.dmring_cache_stats_get(k.c, &s)
	return CacheStats{uint64(s.hits), uint64(s.misses), uint64(s.bypasses), int(s.entries)}
}

func sleepInRealTime(d time.Duration) {
	C.usleep(C.uint(d.Microseconds()))
}
