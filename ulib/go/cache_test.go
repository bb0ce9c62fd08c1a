// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func describeKey[K comparable](_ context.Context, key K) (string, error) {
	return fmt.Sprintf("%#v", key), nil
}

func expectValue[K, V comparable](t *testing.T, c *dmring.Cache[K, V], key K, wanted V) {
	t.Helper()
	if value, err := c.Get(background, key); value != wanted || err != nil {
		t.Fatalf("Get(%v) = %v, %v; wanted %v", key, value, err, wanted)
	}
}

func asyncGet[K comparable, V any](ctx context.Context, c *dmring.Cache[K, V], key K) <-chan error {
	return async(func() error {
		_, err := c.Get(ctx, key)
		return err
	})
}

func TestCacheKeysHaveTheTextOfOtherLanguages(t *testing.T) {
	type id uint16
	type pair struct {
		tenant string
		user   id
	}

	ring := dmringtest.NewRing(t)
	cache := dmringtest.NewCache(ring, "keys", describeKey[any])
	sub, err := ring.Connect().Subscribe(background, "keys", nil)
	must(t, err)

	for key, text := range map[any]string{
		"é": "é", -7: "-7", int64(8): "8", id(9): "9", true: "1", nil: "None", pair{"a", 1}: "a:1",
		[2]byte{'x', 'y'}: "xy", [2]any{"b", nil}: "b:None", netip.MustParseAddr("::1"): "::1",
	} {
		must(t, cache.Invalidate(background, key))
		if m, err := sub.Next(background); err != nil || string(m.Data) != text {
			t.Fatalf("%#v is sent as %v, %v", key, m, err)
		}
	}

	for _, key := range []any{1.5, new(int), []byte("x"), [1]any{map[int]int{}}} {
		if _, err := cache.Get(background, key); !errors.Is(err, syscall.EINVAL) {
			t.Errorf("the key %#v gives %v", key, err)
		}
	}
}

func TestCacheKeepsKeysWithOneTextApart(t *testing.T) {
	cache := dmringtest.NewCache(dmringtest.NewRing(t), "keys", describeKey[[2]string])

	for range 2 {
		expectValue(t, cache, [2]string{"a:b", "c"}, `[2]string{"a:b", "c"}`)
		expectValue(t, cache, [2]string{"a", "b:c"}, `[2]string{"a", "b:c"}`)
	}
}

func TestCacheRejectsBadOptions(t *testing.T) {
	for _, option := range []dmring.CacheOption{dmring.MaxSize(0), dmring.TTL(0), dmring.Lossy()} {
		if _, err := dmring.NewCache("r", "t", describeKey[int], option); !errors.Is(err, syscall.EINVAL) {
			t.Errorf("got %v", err)
		}
	}
	if _, err := dmring.NewCache("r", "", describeKey[int]); err == nil {
		t.Error("an empty topic is accepted")
	}
}

func TestEachCallerOfASharedLoadKeepsItsOwnContext(t *testing.T) {
	type traceKey struct{}
	started, release := make(chan context.Context, 2), make(chan struct{})
	cache := dmringtest.NewCache(dmringtest.NewRing(t), "t", func(ctx context.Context, _ int) (int, error) {
		started <- ctx
		<-release
		return 42, ctx.Err()
	})

	ctx, cancel := context.WithTimeout(context.WithValue(background, traceKey{}, "trace"), time.Hour)
	first := asyncGet(ctx, cache, 1)
	load := receive(t, started)
	if _, has := load.Deadline(); has || load.Value(traceKey{}) != "trace" {
		t.Errorf("the loader has a deadline, or lacks the caller's values")
	}

	cancel()
	matches(t, receive(t, first), context.Canceled)
	short, cancel := context.WithTimeout(background, time.Millisecond)
	defer cancel()
	matches(t, receive(t, asyncGet(short, cache, 1)), context.DeadlineExceeded)

	close(release)
	expectValue(t, cache, 1, 42)
	if stats := cache.Stats(); stats.Misses != 1 {
		t.Errorf("%+v", stats)
	}
}

func TestALoaderThatPanicsOrExitsFailsOnlyItsLoad(t *testing.T) {
	logger, lines := captureLog()
	actions := make(chan func(), 1)
	cache := dmringtest.NewCache(dmringtest.NewRing(t), "t", func(context.Context, int) (int, error) {
		(<-actions)()
		return 42, nil
	}, logger)

	for _, action := range []func(){func() { panic("no rows") }, runtime.Goexit} {
		actions <- action
		matches(t, receive(t, asyncGet(background, cache, 1)))
		if line := receive(t, lines); !strings.Contains(line, "cache_test.go") {
			t.Errorf("the log lacks the stack: %s", line)
		}
	}

	actions <- func() {}
	expectValue(t, cache, 1, 42)
}

func TestClosingACacheEndsItsLoads(t *testing.T) {
	started := make(chan context.Context)
	cache := dmringtest.NewCache(dmringtest.NewRing(t), "t", func(ctx context.Context, _ int) (int, error) {
		started <- ctx
		<-ctx.Done()
		return 0, ctx.Err()
	})
	lookup := asyncGet(background, cache, 1)
	load := receive(t, started)

	must(t, cache.Close())
	matches(t, receive(t, lookup), dmring.ErrClosed)
	receive(t, load.Done())
	if stats := cache.Stats(); stats != (dmring.CacheStats{Misses: 1}) {
		t.Errorf("%+v", stats)
	}
}

func TestACacheWithoutQuorumIsBypassedAndReportsALostInvalidation(t *testing.T) {
	logger, lines := captureLog()
	ring := dmringtest.NewRing(t)
	cache := dmringtest.NewCache(ring, "t", describeKey[int], logger, dmring.CloseTimeout(0))
	expectValue(t, cache, 1, "1")

	ring.Inject(dmringtest.NoQuorum)
	expectValue(t, cache, 1, "1")
	if line := receive(t, lines); !strings.Contains(line, "bypassed") || cache.Stats().Bypasses != 1 {
		t.Errorf("%+v, and the log has %s", cache.Stats(), line)
	}

	// An invalidation outlasts its context.
	cancelled, cancel := context.WithCancel(background)
	cancel()
	sub, err := ring.Connect().Subscribe(background, "t", nil)
	must(t, err)
	matches(t, cache.Invalidate(cancelled, 2), context.Canceled)
	ring.Inject(dmringtest.Recovery)
	m, err := sub.Next(background)
	for errors.Is(err, dmring.ErrGap) {
		m, err = sub.Next(background)
	}
	if err != nil || string(m.Data) != "2" {
		t.Fatalf("got %v, %v", m, err)
	}

	ring.Inject(dmringtest.NoQuorum)
	matches(t, cache.Invalidate(cancelled, 3), context.Canceled)
	matches(t, cache.Close(), context.DeadlineExceeded)
	if line := receive(t, lines); !strings.Contains(line, "an invalidation may be lost") {
		t.Errorf("the log has %s", line)
	}
}

func TestACacheFreesWhatItHasDropped(t *testing.T) {
	cache := dmringtest.NewCache(dmringtest.NewRing(t), "t", func(context.Context, int) (*[64]int, error) {
		return new([64]int), nil
	})
	var values []weak.Pointer[[64]int]
	for key := range 200 {
		value, err := cache.Get(background, key)
		must(t, err)
		values = append(values, weak.Make(value))
	}

	must(t, cache.InvalidateAll(background))
	for end := time.Now().Add(patience); len(values) > 0; runtime.GC() {
		for len(values) > 0 && values[0].Value() == nil {
			values = values[1:]
		}
		if time.Now().After(end) {
			t.Fatalf("up to %d values are still referenced", len(values))
		}
	}
}

func TestACacheFollowsTheClockOfSynctest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loads := 0
		cache := dmringtest.NewCache(dmringtest.NewRing(t), "t", func(context.Context, int) (int, error) {
			loads++
			return loads, nil
		}, dmring.TTL(time.Hour))

		start := time.Now()
		expectValue(t, cache, 1, 1)
		time.Sleep(time.Hour - time.Nanosecond)
		expectValue(t, cache, 1, 1)
		time.Sleep(time.Nanosecond)
		expectValue(t, cache, 1, 2)

		must(t, cache.Invalidate(t.Context(), 1))
		expectValue(t, cache, 1, 3)
		if elapsed := time.Since(start); elapsed != time.Hour {
			t.Errorf("the cache has moved the clock to %v", elapsed)
		}
	})
}

// The caches have fewer entries than keys, so their slots change all the time.
func TestConcurrentLookupsAreNeverStale(t *testing.T) {
	var versions [8]atomic.Int64
	load := func(_ context.Context, key int) ([2]int64, error) {
		defer runtime.Gosched()
		return [2]int64{int64(key), versions[key].Load()}, nil
	}
	ring := dmringtest.NewRing(t)
	writer := dmringtest.NewCache(ring, "t", load, dmring.MaxSize(5))
	reader := dmringtest.NewCache(ring, "t", load, dmring.MaxSize(5))

	var group sync.WaitGroup
	for worker := range 16 {
		group.Go(func() {
			for round := range 50 {
				key := (worker + round) % len(versions)
				version := versions[key].Add(1)
				if err := writer.Invalidate(background, key); err != nil {
					t.Error(err)
				}

				for _, cache := range [...]*dmring.Cache[int, [2]int64]{reader, writer} {
					got, err := cache.Get(background, key)
					if err != nil || got[0] != int64(key) || got[1] < version {
						t.Errorf("key %d is %v, %v after version %d", key, got, err, version)
					}
				}
			}
		})
	}
	group.Wait()
}

func TestACacheHitAllocatesNothing(t *testing.T) {
	cache := dmringtest.NewCache(dmringtest.NewRing(t), "t", describeKey[int])
	expectValue(t, cache, 1000, "1000")

	if count := testing.AllocsPerRun(100, func() { cache.Get(background, 1000) }); count != 0 {
		t.Errorf("%v allocations", count)
	}
}

func BenchmarkCacheHit(b *testing.B) {
	cache := dmringtest.NewCache(dmringtest.NewRing(b), "t", describeKey[int])

	for b.Loop() {
		cache.Get(background, 1000)
	}
}

func ExampleCache() {
	ctx := context.Background()
	database := map[int]string{7: "Ada"}
	loadUser := func(_ context.Context, id int) (string, error) { return database[id], nil }

	users, err := dmring.NewCache("example", "users", loadUser, dmring.MaxSize(1000), dmring.Private())
	if err != nil {
		panic(err)
	}
	defer users.Close()
	fmt.Println(users.Get(ctx, 7))

	// Commit the change first. Once Invalidate has returned, no process gets the old value.
	database[7] = "Grace"
	if err := users.Invalidate(ctx, 7); err != nil {
		panic(err)
	}
	fmt.Println(users.Get(ctx, 7))
	// Output:
	// Ada <nil>
	// Grace <nil>
}
