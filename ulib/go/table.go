// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"syscall"
)

// A Table is a handle of a replicated key-value store. All its methods are safe for concurrent use.
// A key has 1 to 1,024 bytes, and a value up to 128 KiB. Both are copied.
//
// A read sees every commit that was acknowledged before the read began, on any host. It usually
// takes the value from this host's memory. While the host has no quorum or dmring-host restarts,
// reads fail with [ErrUnavailable], and writes wait until their contexts end. The handle recovers by
// itself, but its locks and leases are lost.
type Table struct {
	// These do not change after OpenTable.
	name    string
	logger  *slog.Logger // nil selects the default at the time of each record
	isLocal bool         // reads need not catch up
	mux     *tableMux
	ended   chan struct{} // closed when mux is freed

	lastID  atomic.Uint64
	lastLog chan struct{} // belongs to the reader

	// Each call of mux holds use for reading. No user code runs under it. It precedes all other locks.
	use      sync.RWMutex
	isClosed bool // protected by use; only the reader may still call mux

	mu         sync.Mutex // protects the fields below
	operations map[uint64]chan tableOutcome
	watches    map[uint64]*Watch
	locks      map[uint64]*Lock // those that are wanted or held
	txns       map[*Txn]struct{}
}

// A tableRecord is a struct dmring_table_record. Its slices point into its batch.
type tableRecord struct {
	kind        int
	id, version uint64
	errno       syscall.Errno
	hasMore     bool
	key, data   []byte
}

// A tableBatch is a sequence of records.
type tableBatch []byte

func (r *tableRecord) failure() *Error {
	if r.errno == 0 {
		return nil
	}
	return &Error{Errno: r.errno, Text: string(r.data)}
}

// OpenTable opens the table on the ring of that name, and waits for its contents until ctx ends.
// The context has no effect after that. A [Private] table is created if it is missing, and lasts as
// long as a handle is open. The caller must call [Table.Close].
func OpenTable(ctx context.Context, name string, options ...TableOption) (*Table, error) {
	var o tableOptions
	for _, option := range options {
		option.applyToTable(&o)
	}
	if err := cmp.Or(o.check(), errorIfDone(ctx)); err != nil {
		return nil, err.inTable("open table", name)
	}

	t := &Table{
		name:       name,
		logger:     o.shared.logger,
		isLocal:    o.flags&flagLocalReads != 0,
		ended:      make(chan struct{}),
		operations: map[uint64]chan tableOutcome{},
		watches:    map[uint64]*Watch{},
		locks:      map[uint64]*Lock{},
		txns:       map[*Txn]struct{}{},
	}
	if err := t.open(ctx, &o); err != nil {
		return nil, err.inTable("open table", name)
	}
	return t, nil
}

func (t *Table) open(ctx context.Context, o *tableOptions) *Error {
	op, err := t.start(func(id uint64) (_ bool, err *Error) {
		t.mux, err = openTableMux(id, t.name, o.flags, o.shared.isPrivate)
		return true, err
	})
	if err != nil {
		return err
	}
	if err := t.startReader(); err != nil {
		t.mux.free()
		return err
	}

	if _, err := t.wait(ctx, op); err != nil {
		return err // the reader frees the multiplexer at its END
	}
	return t.using(func() *Error {
		t.mux.opened()
		return nil
	})
}

// using calls f unless the table is closed.
func (t *Table) using(f func() *Error) *Error {
	t.use.RLock()
	defer t.use.RUnlock()

	if t.isClosed {
		return tableClosedError()
	}
	return f()
}

// Close ends the handle's operations, watches and transactions, and deletes its leases. Its locks
// are lost: their contexts end, and other handles can then take them at once. So let the work under
// a lock return first.
//
// Close takes up to 5 seconds while another process copies the table from this one. Any goroutine
// may call it, and more than once. The result is always nil.
func (t *Table) Close() error {
	t.beginClose()
	<-t.ended
	return nil
}

func (t *Table) beginClose() {
	t.use.Lock()
	defer t.use.Unlock()

	if t.isClosed {
		return
	}
	t.isClosed = true

	t.mu.Lock()
	defer t.mu.Unlock()

	for txn := range t.txns {
		txn.c.abort()
	}
	t.txns = nil
	t.mux.close()
}
