// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func newTable(t testing.TB) *dmring.Table {
	return dmringtest.NewRing(t).OpenTable()
}

func put(t testing.TB, table *dmring.Table, key, value string) uint64 {
	t.Helper()
	version, err := table.Put(background, key, []byte(value))
	if err != nil {
		t.Fatal(err)
	}
	return version
}

func errorOf[T any](_ T, err error) error { return err }

// matchesInTable is matches, which also knows the conditions of tables.
func matchesInTable(t *testing.T, err error, wanted ...error) {
	t.Helper()
	matches(t, err, wanted...)

	for _, target := range []error{dmring.ErrNotFound, dmring.ErrConflict, dmring.ErrUnavailable,
		dmring.ErrLockLost, dmring.ErrKeyInUse, dmring.ErrHistoryLost} {
		if errors.Is(err, target) && !errors.Is(errors.Join(wanted...), target) {
			t.Errorf("%v matches %v", err, target)
		}
	}
}

func TestTableErrors(t *testing.T) {
	table := newTable(t)
	cancelled, cancel := context.WithCancel(background)
	cancel()
	expired, cancel := context.WithTimeout(background, 0)
	defer cancel()

	matchesInTable(t, errorOf(table.Get(background, "k")), dmring.ErrNotFound)
	matchesInTable(t, errorOf(table.TTL(background, "k")), dmring.ErrNotFound)
	matchesInTable(t, errorOf(table.Get(cancelled, "k")), context.Canceled)
	matchesInTable(t, errorOf(table.Put(cancelled, "k", nil)), context.Canceled)
	matchesInTable(t, errorOf(table.Put(expired, "k", nil)), context.DeadlineExceeded,
		dmring.ErrUnavailable)
	matchesInTable(t, errorOf(table.Put(background, "k", nil, dmring.IfPresent())), dmring.ErrConflict)
	matchesInTable(t, errorOf(table.DeletePrefix(background, "")), syscall.EINVAL)
	matchesInTable(t, errorOf(dmring.OpenTable(background, "t", dmring.Private(), dmring.Lazy())),
		syscall.EINVAL)
	matchesInTable(t, errorOf(dmring.OpenTable(background, "a\x00", dmring.Private())), syscall.EINVAL)
	matchesInTable(t, errorOf(dmring.OpenTable(background, "", dmring.Private())), syscall.EINVAL)

	version := put(t, table, "k", "v")
	if synced, err := table.Sync(background); err != nil || synced < version {
		t.Error("Sync has returned", synced, err)
	}
	must(t, errorOf(table.DeleteAll(background)))
	matchesInTable(t, errorOf(table.Get(background, "k")), dmring.ErrNotFound)

	must(t, table.Close())
	matchesInTable(t, errorOf(table.Get(background, "k")), dmring.ErrClosed)
	matchesInTable(t, errorOf(table.Put(background, "k", nil)), dmring.ErrClosed)
}

func TestAReadIsOneCallOfC(t *testing.T) {
	table, value := newTable(t), bytes.Repeat([]byte("v"), 128<<10)
	put(t, table, "k", string(value))

	// The table's goroutine may still be making a call of its own.
	const reads = 100
	before := runtime.NumCgoCall()
	for range reads {
		if got, err := table.Get(background, "k"); err != nil || !bytes.Equal(got, value) {
			t.Fatal(len(got), err)
		}
	}
	if calls := runtime.NumCgoCall() - before; calls > reads+10 {
		t.Error(reads, "reads have made", calls, "calls")
	}
}

func TestAListIsASnapshotThatOutlivesItsTable(t *testing.T) {
	table := newTable(t)
	for _, key := range []string{"a", "b", "c"} {
		put(t, table, key, key+key)
	}

	var kept []dmring.Entry
	for entry, err := range table.List(background, "") {
		must(t, err)
		if kept = append(kept, entry); len(kept) == 2 {
			break
		}
		put(t, table, "b", "new")
		table.Close()
	}
	if got := fmt.Sprintf("%s %s", kept[0].Value, kept[1].Value); got != "aa bb" {
		t.Error("got", got)
	}
}

func TestATransactionEndsWithItsFunction(t *testing.T) {
	table := newTable(t)
	var escaped *dmring.Txn

	func() {
		defer func() { recover() }()
		table.Transact(background, func(txn *dmring.Txn) error {
			escaped = txn
			must(t, txn.Put("k", nil))
			panic("out of stock")
		})
	}()
	matchesInTable(t, escaped.Put("k", nil), dmring.ErrClosed)

	// A conflict that the function itself returns is no reason to call it again.
	_, err := table.Transact(background, func(*dmring.Txn) error { return dmring.ErrConflict })
	if err != dmring.ErrConflict {
		t.Error("got", err)
	}

	ctx, cancel := context.WithCancel(background)
	_, err = table.Transact(ctx, func(txn *dmring.Txn) error {
		cancel()
		return txn.Put("k", nil)
	})
	matchesInTable(t, err, context.Canceled)
	matchesInTable(t, errorOf(table.Get(background, "k")), dmring.ErrNotFound)
}

func TestASlowWatchFailsOrReloads(t *testing.T) {
	table, value := newTable(t), string(make([]byte, 128<<10))
	plain, err := table.Watch(background, "k")
	must(t, err)
	reloading, err := table.Watch(background, "k", dmring.Contents())
	must(t, err)

	for range 600 {
		put(t, table, "k", value)
	}
	last := put(t, table, "k", "last")

	for change, failure := range plain.All(background) {
		if err = failure; change.Version == last {
			t.Fatal("the history is longer than this test expects")
		}
	}
	matchesInTable(t, err, dmring.ErrHistoryLost)
	matchesInTable(t, errorOf(plain.Next(background)), dmring.ErrHistoryLost)

	reloads := 0
	for change, err := range reloading.All(background) {
		must(t, err)
		if change.Kind == dmring.ChangeReload {
			reloads++
		} else if string(change.Value) == "last" {
			break
		}
	}
	if reloads != 2 || reloading.Version() < last {
		t.Error("got", reloads, "reloads up to version", reloading.Version())
	}
}

func TestWatchResumesBeforeItsUnreadContents(t *testing.T) {
	table := newTable(t)
	put(t, table, "flag", "on")
	first, err := table.Watch(background, "", dmring.Contents())
	must(t, err)
	first.Close()

	second, err := table.Watch(background, "", dmring.Contents(), dmring.Since(first.Version()))
	must(t, err)
	defer second.Close()
	put(t, table, "later", "")

	change, err := second.Next(background)
	must(t, err)
	if change.Kind != dmring.ChangeReload {
		t.Errorf("the contents were skipped; the first change is %+v", change)
	}
}

func TestFollowHasEachValueOfItsKey(t *testing.T) {
	table := newTable(t)
	put(t, table, "flag2", "other")
	next, stop := iter.Pull2(table.Follow(background, "flag"))
	defer stop()

	expect := func(wanted []byte) {
		t.Helper()
		value, err, _ := next()
		if err != nil || !bytes.Equal(value, wanted) || (value == nil) != (wanted == nil) {
			t.Fatalf("got %#v and %v, wanted %#v", value, err, wanted)
		}
	}

	expect(nil)
	put(t, table, "flag2", "again")
	put(t, table, "flag", "on")
	put(t, table, "flag", "")
	must(t, errorOf(table.DeletePrefix(background, "flag")))
	expect([]byte("on"))
	expect([]byte{})
	expect(nil)

	put(t, table, "flag", "present")
	for value := range table.Follow(background, "flag") {
		if string(value) != "present" {
			t.Errorf("the first value is %q", value)
		}
		break
	}

	table.Close()
	_, err, _ := next()
	matchesInTable(t, err, dmring.ErrClosed)
}

func TestTheContextOfALockEndsWithIt(t *testing.T) {
	table := newTable(t)
	lock, err := table.Lock(background, "L", nil)
	must(t, err)
	ctx := lock.Context(background)
	child, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	must(t, errorOf(table.Put(child, "k", nil)))

	// Err knows of the loss before the table's goroutine does.
	must(t, errorOf(table.Delete(background, "L")))
	if ctx.Err() == nil {
		t.Fatal("the context has outlived its lock")
	}

	for _, ended := range []context.Context{ctx, child, lock.Context(background)} {
		receive(t, ended.Done())
		matchesInTable(t, context.Cause(ended), dmring.ErrLockLost)
		matchesInTable(t, errorOf(table.Put(ended, "k", nil)), dmring.ErrLockLost, context.Canceled)
	}
	matchesInTable(t, errorOf(table.Put(context.WithoutCancel(ctx), "k", nil)), dmring.ErrLockLost)
	matchesInTable(t, lock.Unlock(), dmring.ErrLockLost)
	matchesInTable(t, lock.Unlock(), dmring.ErrLockLost)
}

func TestALockIsReleasedHoweverItsWorkEnds(t *testing.T) {
	table := newTable(t)
	ctx, cancel := context.WithCancel(background)
	err := table.WithLock(ctx, "L", nil, func(ctx context.Context, _ *dmring.Lock) error {
		cancel()
		return ctx.Err()
	})
	if err != context.Canceled {
		t.Error("got", err)
	}

	var escaped context.Context
	func() {
		defer func() { recover() }()
		table.WithLock(background, "L", nil, func(ctx context.Context, _ *dmring.Lock) error {
			escaped = ctx
			panic("out of stock")
		})
	}()
	matchesInTable(t, errorOf(table.Put(escaped, "k", nil)), context.Canceled)

	lock, err := table.TryLock(background, "L", nil)
	must(t, err)
	must(t, lock.Unlock())
	must(t, lock.Unlock())
}

func TestALeaderStandsAgainAfterALoss(t *testing.T) {
	logger, log := captureLog()
	table, done := dmringtest.NewRing(t).OpenTable(logger), errors.New("done")
	var tokens []uint64

	err := table.Lead(background, "L", nil, func(ctx context.Context, lock *dmring.Lock) error {
		if tokens = append(tokens, lock.Token()); len(tokens) == 3 {
			return done
		}
		must(t, errorOf(table.Delete(background, "L")))
		receive(t, ctx.Done())
		return ctx.Err()
	})
	if err != done || len(tokens) != 3 || tokens[0] >= tokens[1] || tokens[1] >= tokens[2] {
		t.Error("got", err, tokens)
	}
	if line := receive(t, log); !strings.Contains(line, "no longer leads") {
		t.Error("the log has", line)
	}

	err = table.Lead(background, "L", nil, func(ctx context.Context, _ *dmring.Lock) error {
		table.Close()
		return ctx.Err()
	})
	matchesInTable(t, err, dmring.ErrClosed)
}

func TestClosingATableUnderUse(t *testing.T) {
	ring := dmringtest.NewRing(t)
	for range 10 {
		table := ring.OpenTable()
		put(t, table, "k", "v")
		w, err := table.Watch(background, "")
		must(t, err)

		uses := []func() error{
			func() error { return errorOf(table.Get(background, "k")) },
			func() error { return errorOf(table.TTL(background, "k")) },
			func() error { return errorOf(table.Put(background, "k", nil)) },
			func() error { return errorOf(w.Next(background)) },
			func() error {
				return errorOf(table.Transact(background, func(txn *dmring.Txn) error {
					return txn.Put("other", nil)
				}))
			},
			func() error {
				return table.WithLock(background, "L", nil, func(ctx context.Context, _ *dmring.Lock) error {
					return errorOf(table.Put(ctx, "guarded", nil))
				})
			},
		}

		var running, users sync.WaitGroup
		for _, use := range append(uses, uses...) {
			running.Add(1)
			users.Go(func() {
				err := use()
				for running.Done(); err == nil; runtime.Gosched() {
					err = use()
				}
				if !errors.Is(err, dmring.ErrClosed) && !errors.Is(err, dmring.ErrLockLost) &&
					!errors.Is(err, dmring.ErrOutcomeUnknown) {
					t.Error(err)
				}
			})
		}

		running.Wait()
		users.Go(func() { table.Close() })
		table.Close()
		users.Wait()
	}
}

func BenchmarkTable(b *testing.B) {
	for _, size := range []struct{ entries, bytes int }{{10, 16}, {100_000, 16}, {100, 128 << 10}} {
		table, value := newTable(b), make([]byte, size.bytes)
		_, err := table.Transact(background, func(txn *dmring.Txn) (err error) {
			for i := 0; i < size.entries && err == nil; i++ {
				err = txn.Put(fmt.Sprint("k", i), value)
			}
			return err
		})

		measure := func(name string, f func() error) {
			b.Run(fmt.Sprintf("%s/%dx%dB", name, size.entries, size.bytes), func(b *testing.B) {
				for err == nil && b.Loop() {
					err = f()
				}
				if err != nil {
					b.Fatal(err)
				}
			})
		}
		measure("get", func() error { return errorOf(table.Get(background, "k1")) })
		measure("put", func() error { return errorOf(table.Put(background, "k1", value)) })
		measure("list", func() (err error) {
			for _, err = range table.List(background, "k") {
			}
			return err
		})
	}
}
