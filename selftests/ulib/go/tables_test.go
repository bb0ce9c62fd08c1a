// SPDX-License-Identifier: LGPL-2.1-or-later

package resources

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"

	"dmring.invalid/dmring"
)

func openTable(t *testing.T) *dmring.Table {
	table, err := dmring.OpenTable(background, "config", dmring.InMemory())
	must(t, err)
	t.Cleanup(func() { table.Close() })
	return table
}

// useTable leaves an unread watch, a held lock and a transaction for Close to end.
func useTable(i int) error {
	table, err := dmring.OpenTable(background, "config", dmring.Private())
	if err != nil {
		return err
	}
	defer table.Close()

	_, errWatch := table.Watch(background, "")
	lock, err := table.Lock(background, fmt.Sprint("L", i), nil)
	if err != nil {
		return err
	}
	_, errPut := table.Put(lock.Context(background), "k", make([]byte, 10000))

	_, err = table.Transact(background, func(txn *dmring.Txn) error {
		return errors.Join(txn.Put("k", make([]byte, 10000)), table.Close())
	})
	if !errors.Is(err, dmring.ErrClosed) {
		return fmt.Errorf("Transact has returned %v", err)
	}
	return errors.Join(errWatch, errPut)
}

func TestHundredsOfTables(t *testing.T) {
	open := func(count int) {
		for i := range count {
			must(t, useTable(i))
			if _, err := dmring.OpenTable(background, "news"); !errors.Is(err, syscall.EPROTOTYPE) {
				t.Fatal("OpenTable has returned", err)
			}
		}
	}

	open(20)
	warm := measure(t)
	open(200)
	expectNoGrowth(t, warm, 100<<10, 200<<10)
}

// useEverything ends what it begins, and writes nothing that stays.
func useEverything(table *dmring.Table, parent context.Context, held *dmring.Lock) error {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	ctx = held.Context(ctx)

	for _, err := range table.Follow(ctx, "k") {
		if err != nil {
			return err
		}
		break
	}
	for _, err := range table.List(ctx, "k") {
		if err != nil {
			return err
		}
	}

	_, errTxn := table.Transact(ctx, func(txn *dmring.Txn) error {
		_, err := txn.Get("k")
		return err
	})
	return errors.Join(errTxn, table.WithLock(ctx, "L", nil, func(context.Context, *dmring.Lock) error {
		return nil
	}))
}

func TestAnOpenTableDoesNotGrow(t *testing.T) {
	table := openTable(t)
	_, err := table.Put(background, "k", make([]byte, 1000))
	must(t, err)
	held, err := table.Lock(background, "held", nil)
	must(t, err)

	use := func(count int) {
		for range count {
			must(t, useEverything(table, t.Context(), held))
		}
	}
	use(100)
	warm := measure(t)
	use(1000)
	expectNoGrowth(t, warm, 150<<10, 100<<10)
}

func TestThousandsOfWaitsForATableHoldNoThreads(t *testing.T) {
	const count = 2000
	daemon, err := strconv.Atoi(os.Getenv("DAEMON_PID"))
	must(t, err)
	table := openTable(t)
	held, err := table.Lock(background, "L", nil)
	must(t, err)
	before := measure(t)

	must(t, syscall.Kill(daemon, syscall.SIGSTOP))
	defer syscall.Kill(daemon, syscall.SIGCONT)

	var waits atomic.Int64
	ctx := &countingContext{background, &waits}
	wait := together(count, func(i int) error {
		if i%10 == 0 {
			return table.WithLock(ctx, "L", nil, func(context.Context, *dmring.Lock) error { return nil })
		}
		_, err := table.Put(ctx, "k", nil)
		return err
	})

	// Each operation looks at its context before it starts, and again to wait.
	eventually(t, func() error {
		if n := waits.Load(); n < 2*count {
			return fmt.Errorf("only %d operations wait", n/2)
		}
		return nil
	})
	expectFewThreads(t)
	if now := measure(t); now.cThreads > before.cThreads+100 {
		t.Errorf("%+v has grown to %+v", before, now)
	}

	must(t, syscall.Kill(daemon, syscall.SIGCONT))
	must(t, held.Unlock())
	must(t, wait())
}
