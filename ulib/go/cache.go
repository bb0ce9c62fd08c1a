// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"sync"
	"syscall"
	"time"
)

// A Cache is a bounded cache in each process, whose keys any process on any host can invalidate, in
// any language. All its methods are safe for concurrent use.
//
// It empties itself where invalidations may be missing. While its host cannot know that it gets all
// of them, each lookup calls the loader.
//
// A key is a string, an integer, a bool, an [encoding.TextMarshaler] such as a UUID, or an array or
// struct of these. A struct is the same key as a tuple of its fields in Python.
type Cache[K comparable, V any] struct {
	// These do not change after NewCache.
	ring, topic  string
	loader       func(context.Context, K) (V, error)
	logger       *slog.Logger // nil selects the default at the time of each record
	closeTimeout time.Duration
	hasFakeClock bool
	lifetime     context.Context // ends at Close
	endLifetime  context.CancelCauseFunc
	closeOnce    sync.Once
	closeError   error // set under closeOnce

	// mu serializes the calls of core, and protects the fields below. No user code runs under it.
	mu          sync.Mutex
	core        *cacheCore    // nil after Close
	slots       []*load[K, V] // the entries and the running loads, where core has put them
	finalStats  CacheStats    // set by Close
	poller      *os.File      // a duplicate of core's eventfd, from the first invalidation on
	progress    chan struct{} // closed when invalidations have ended; nil if no goroutine polls
	unconfirmed uint64        // the latest invalidation, until a caller has seen its end
}

// CacheStats has the counts of one [Cache].
type CacheStats struct {
	Hits     uint64 // includes the lookups that have shared a load
	Misses   uint64
	Bypasses uint64 // lookups while the entries could not be trusted
	Size     int    // entries
}

// A load is one call of the loader, and then its entry.
type load[K comparable, V any] struct {
	key   K
	done  chan struct{} // closed when the rest is set
	value V
	err   error
}

// A lookup is a struct dmring_cache_lookup, with the result of its last call.
type lookup struct {
	now          int64
	mustReload   bool
	result, slot int
	load         uint64
	wait         time.Duration
	isPending    bool
	state        [2]uint64
}

// NewCache returns a cache of the loader's values. It does not wait, and connects to the ring at its
// first use. The topic carries the invalidations, so all caches of the same data have the same one.
// The caller must end the cache with [Cache.Close].
//
// The loader runs in a goroutine of its own, and concurrent lookups of a key share it. Its context
// has the values of the first caller's context, but ends only at Close. So a loader that can hang
// needs a timeout of its own. While the cache is bypassed, each load has its caller's context. A
// panic is logged, and becomes the error of the load.
func NewCache[K comparable, V any](ring, topic string, loader func(context.Context, K) (V, error),
	options ...CacheOption) (*Cache[K, V], error) {
	o := cacheOptions{maxSize: defaultCacheSize, ttl: defaultCacheTTL}
	o.connection.closeTimeout = defaultCloseTimeout
	for _, option := range options {
		option.applyToCache(&o)
	}

	if err := o.check(); err != nil {
		return nil, err.in("open cache", topic)
	}
	if loader == nil {
		return nil, (&Error{Errno: syscall.EINVAL, Text: "the loader is nil"}).in("open cache", topic)
	}
	core, err := openCacheCore(ring, topic, &o)
	if err != nil {
		return nil, err.in("open cache", topic)
	}

	// Only the clock of testing/synctest has no monotonic reading for Round to remove.
	now := time.Now()
	c := &Cache[K, V]{ring: ring, topic: topic, loader: loader, logger: o.connection.logger,
		closeTimeout: o.connection.closeTimeout, hasFakeClock: now == now.Round(0), core: core}
	c.lifetime, c.endLifetime = context.WithCancelCause(context.Background())
	return c, nil
}

// Get returns the cached value, or the result of the loader. Do not modify the value: callers share
// it. A hit makes no system call.
//
// Concurrent lookups of a key share one call of the loader, and its error, for the first 5 seconds
// of that call. An error is not stored, and nor is a value whose key was invalidated during the
// load. If ctx ends, only this caller stops waiting.
func (c *Cache[K, V]) Get(ctx context.Context, key K) (value V, _ error) {
	var buffer [64]byte
	text, err := appendKey(buffer[:0], key)

	for l := (lookup{}); err == nil; {
		var found *load[K, V]
		if found, err = c.lookUp(ctx, key, text, &l); err != nil {
			break
		}
		if l.result == cacheHit {
			return found.value, nil
		}

		var isDone bool
		if isDone, err = c.await(ctx, found, &l); isDone {
			return found.value, found.err
		}
	}
	return value, err.in("get from cache", c.topic)
}

// lookUp returns an entry or a running load. After nil, the caller must pause and ask again.
func (c *Cache[K, V]) lookUp(ctx context.Context, key K, text []byte, l *lookup) (*load[K, V], *Error) {
	if c.hasFakeClock {
		l.now = time.Now().UnixNano()
	}

	c.mu.Lock()
	found, err := c.findLocked(key, text, l)
	if err != nil || (l.result == cacheHit && !l.isPending) {
		c.mu.Unlock()
		return found, err
	}

	notices := c.collectLocked()
	if l.result == cacheLoad || l.result == cacheBypass {
		found = c.startLoadLocked(ctx, key, *l)
	}
	c.mu.Unlock()

	c.warn(notices)
	return found, nil
}

func (c *Cache[K, V]) findLocked(key K, text []byte, l *lookup) (*load[K, V], *Error) {
	if c.core == nil {
		return nil, cacheClosedError()
	}

	for ; ; l.mustReload = true {
		err := c.core.lookUp(text, l)
		if err != nil || (l.result != cacheHit && l.result != cacheJoin) {
			return nil, err
		}

		// The slot may belong to another key with the same text.
		if found := c.slots[l.slot]; found.key == key {
			return found, nil
		}
	}
}

// await waits for found, which may be nil. If that is not done, it prepares l for another attempt.
func (c *Cache[K, V]) await(ctx context.Context, found *load[K, V], l *lookup) (bool, *Error) {
	// A fake clock would race ahead while the library connects.
	if found == nil && c.hasFakeClock && ctx.Err() == nil {
		sleepInRealTime(l.wait)
		return false, nil
	}

	var done <-chan struct{}
	var retry <-chan time.Time
	if found != nil {
		done = found.done
	}
	if found == nil || l.result == cacheJoin {
		retry = time.After(l.wait)
	}

	select {
	case <-done:
		// A loader that obeys its context fails because of Close.
		if found.err != nil && c.lifetime.Err() != nil {
			return false, cacheClosedError()
		}
		return true, nil
	case <-ctx.Done():
		return false, contextError(ctx)
	case <-c.lifetime.Done():
		return false, cacheClosedError()
	case <-retry:
	}

	if found != nil {
		*l = lookup{}
	}
	return false, nil
}

// A loadContext has the lifetime of the cache, and the values of the first caller.
type loadContext struct {
	context.Context
	caller context.Context
}

func (l loadContext) Value(key any) any {
	switch key {
	case deadlineKey{}, handlerKey{}:
		return nil
	}
	if value := l.Context.Value(key); value != nil {
		return value
	}
	return l.caller.Value(key)
}

// startLoadLocked gives a bypass its caller's context, because nobody shares that load.
func (c *Cache[K, V]) startLoadLocked(ctx context.Context, key K, l lookup) *load[K, V] {
	started := &load[K, V]{key: key, done: make(chan struct{})}
	if l.result == cacheLoad {
		ctx = loadContext{c.lifetime, ctx}
		c.slots = append(c.slots, make([]*load[K, V], max(l.slot+1-len(c.slots), 0))...)
		c.slots[l.slot] = started
	}

	go func() {
		defer close(started.done)
		if l.result == cacheLoad {
			defer c.finish(started, l.slot, l.load)
		}

		c.runLoader(ctx, started)
	}()
	return started
}

// runLoader also sets an error after a panic or runtime.Goexit.
func (c *Cache[K, V]) runLoader(ctx context.Context, l *load[K, V]) {
	hasReturned := false
	defer func() {
		if hasReturned {
			return
		}

		text := fmt.Sprint("the loader has panicked or exited: ", recover())
		l.err = (&Error{Errno: syscall.EIO, Text: text}).in("get from cache", c.topic)
		c.log(slog.LevelError, "dmring: a loader has failed", "error", l.err, "stack",
			string(debug.Stack()))
	}()

	l.value, l.err = c.loader(ctx, l.key)
	hasReturned = true
}

func (c *Cache[K, V]) finish(l *load[K, V], slot int, number uint64) {
	var notices []string

	c.mu.Lock()
	if c.core != nil {
		c.core.finish(slot, number, l.err == nil)
		notices = c.collectLocked()
	}
	c.mu.Unlock()

	c.warn(notices)
}

// collectLocked frees the values that have lost their entries, and returns the texts for warn.
func (c *Cache[K, V]) collectLocked() []string {
	c.core.collect(func(slot int) {
		if slot < len(c.slots) {
			c.slots[slot] = nil
		}
	})
	return c.core.notices()
}

// Stats returns the counts of this cache.
func (c *Cache[K, V]) Stats() CacheStats {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.core == nil {
		return c.finalStats
	}
	return c.core.stats()
}

func (c *Cache[K, V]) warn(notices []string) {
	for _, text := range notices {
		c.log(slog.LevelWarn, "dmring: "+text)
	}
}

func (c *Cache[K, V]) log(level slog.Level, message string, args ...any) {
	args = append([]any{"ring", c.ring, "topic", c.topic}, args...)
	cmp.Or(c.logger, slog.Default()).Log(context.Background(), level, message, args...)
}

func cacheClosedError() *Error {
	return closedError("the cache is closed")
}
