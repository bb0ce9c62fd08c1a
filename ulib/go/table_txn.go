// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"cmp"
	"context"
	"iter"
	"sync"
	"syscall"
	"time"
)

// A Txn is one attempt of [Table.Transact]: a snapshot of the table, plus its own writes. Its
// methods never wait. They fail with [ErrClosed] once the attempt is over.
type Txn struct {
	table   *Table
	version uint64

	mu sync.Mutex // serializes the calls of c; follows Table.use
	c  *cTxn      // nil after the end; protected by mu, or by Table.use held for writing
}

// Transact calls f in a transaction, and commits that unless f returns an error. If anything that f
// has read has changed by then, it calls f again, until ctx ends. So f must have no other effects.
// If a write of f has failed, the commit fails too.
//
// Transact returns the table's version after the commit, or the unchanged error of f.
func (t *Table) Transact(ctx context.Context, f func(*Txn) error) (uint64, error) {
	for conflicts := uint(0); ; conflicts++ {
		txn, err := t.beginTxn(ctx, conflicts)
		if err.has(syscall.ESTALE) {
			continue
		}
		if err != nil {
			return 0, err.inTable("transact", t.name)
		}

		version, err, own := txn.run(ctx, f)
		if own != nil {
			return 0, own
		}
		if !err.has(syscall.EAGAIN) {
			return version, err.inTable("transact", t.name)
		}
	}
}

func (t *Table) beginTxn(ctx context.Context, conflicts uint) (*Txn, *Error) {
	_, err := t.perform(ctx, func(id uint64) (bool, *Error) {
		return t.mux.prepare(id, guardOf(ctx), conflicts)
	})
	if err != nil {
		return nil, err
	}

	txn := &Txn{table: t}
	return txn, t.using(func() (err *Error) {
		if txn.c, txn.version, err = t.mux.begin(true); err == nil {
			t.locked(func() { t.txns[txn] = struct{}{} })
		}
		return err
	})
}

// run ends the attempt, even if f panics.
func (txn *Txn) run(ctx context.Context, f func(*Txn) error) (version uint64, err *Error, own error) {
	t := txn.table
	defer t.using(func() *Error {
		if c := txn.disown(); c != nil {
			c.abort()
		}
		return nil
	})

	if own := f(txn); own != nil {
		return 0, nil, own
	}

	version, err = t.perform(ctx, func(id uint64) (bool, *Error) {
		return t.mux.commit(id, guardOf(ctx), txn.disown())
	})
	if err != nil {
		return 0, err, nil
	}
	return cmp.Or(version, txn.version), nil, nil
}

// disown needs Table.use. It returns nil at the second call.
func (txn *Txn) disown() *cTxn {
	txn.mu.Lock()
	defer txn.mu.Unlock()

	c := txn.c
	txn.c = nil
	txn.table.locked(func() { delete(txn.table.txns, txn) })
	return c
}

func (txn *Txn) with(f func(*cTxn) *Error) *Error {
	return txn.table.using(func() *Error {
		txn.mu.Lock()
		defer txn.mu.Unlock()

		if txn.c == nil {
			return closedError("the transaction has ended")
		}
		return f(txn.c)
	})
}

// Version returns the version of the snapshot.
func (txn *Txn) Version() uint64 {
	return txn.version
}

// Get returns the value of a key, or [ErrNotFound].
func (txn *Txn) Get(key string) ([]byte, error) {
	entry, err := txn.Entry(key)
	return entry.Value, err
}

// Entry is [Txn.Get] with the version.
func (txn *Txn) Entry(key string) (Entry, error) {
	entry := Entry{Key: key}
	err := txn.with(func(x *cTxn) (err *Error) {
		entry.Value, entry.Version, err = x.get(key)
		return err
	})
	return entry, err.inRead("get", key)
}

// TTL is [Table.TTL] in the transaction.
func (txn *Txn) TTL(key string) (left time.Duration, _ error) {
	err := txn.with(func(x *cTxn) (err *Error) {
		left, err = x.ttl(key)
		return err
	})
	return left, err.inRead("get TTL", key)
}

// List is [Table.List] in the transaction. A loop does not see the writes of its own body.
func (txn *Txn) List(prefix string) iter.Seq2[Entry, error] {
	return entries(prefix, txn.with)
}

// Put writes an entry. Of several lifetimes, the last one counts.
func (txn *Txn) Put(key string, value []byte, lifetimes ...Lifetime) error {
	var lifetime Lifetime
	if len(lifetimes) > 0 {
		lifetime = lifetimes[len(lifetimes)-1]
	}

	return txn.with(func(x *cTxn) *Error { return x.put(key, value, lifetime) }).inTable("put", key)
}

// Delete deletes a key, if it exists.
func (txn *Txn) Delete(key string) error {
	return txn.with(func(x *cTxn) *Error { return x.delete(key) }).inTable("delete", key)
}
