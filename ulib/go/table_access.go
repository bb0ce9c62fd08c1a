// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"iter"
	"syscall"
	"time"
)

// An Entry is a key with its value. The program may keep and change it.
type Entry struct {
	Key     string
	Value   []byte // not nil, even if it is empty
	Version uint64 // of the commit that wrote it; 0 for a transaction's own write
}

func (r *tableRecord) entry() Entry {
	return Entry{string(r.key), clone(r.data), r.version}
}

// read calls try under Table.use. After EAGAIN, it catches up, so that a local read is enough.
func (t *Table) read(ctx context.Context, try func(isLocal bool) *Error) *Error {
	if err := errorIfDone(ctx); err != nil {
		return err
	}

	err := t.using(func() *Error { return try(t.isLocal) })
	if !err.has(syscall.EAGAIN) {
		return err
	}

	if _, err := t.perform(ctx, t.mux.catchUp); err != nil {
		return err
	}
	return t.using(func() *Error { return try(true) })
}

func (t *Table) inSnapshot(ctx context.Context, f func(*cTxn) *Error) *Error {
	return t.read(ctx, func(isLocal bool) *Error {
		snapshot, _, err := t.mux.begin(isLocal)
		if err != nil {
			return err
		}
		defer snapshot.abort()

		return f(snapshot)
	})
}

// Get returns the value of a key, or [ErrNotFound].
func (t *Table) Get(ctx context.Context, key string) ([]byte, error) {
	entry, err := t.Entry(ctx, key)
	return entry.Value, err
}

// Entry is [Table.Get] with the version, for [IfVersion].
func (t *Table) Entry(ctx context.Context, key string) (Entry, error) {
	entry := Entry{Key: key}
	err := t.read(ctx, func(isLocal bool) (err *Error) {
		entry.Value, entry.Version, err = t.mux.get(key, isLocal)
		return err
	})
	return entry, err.inRead("get", key)
}

// TTL returns the time until the entry expires, 0 if it never does, or [ErrNotFound].
func (t *Table) TTL(ctx context.Context, key string) (left time.Duration, _ error) {
	err := t.inSnapshot(ctx, func(snapshot *cTxn) (err *Error) {
		left, err = snapshot.ttl(key)
		return err
	})
	return left, err.inRead("get TTL", key)
}

// List iterates over the entries whose keys start with prefix, in key order. Each loop begins with
// a copy of those entries from one snapshot, so its body may use the table. If there is an error,
// it is the only element.
func (t *Table) List(ctx context.Context, prefix string) iter.Seq2[Entry, error] {
	return entries(prefix, func(f func(*cTxn) *Error) *Error { return t.inSnapshot(ctx, f) })
}

// entries lists the transaction that with passes to its argument.
func entries(prefix string, with func(func(*cTxn) *Error) *Error) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		var records tableBatch
		err := with(func(x *cTxn) (err *Error) {
			records, err = x.list(prefix)
			return err
		})
		if err != nil {
			yield(Entry{}, err.inTable("list", prefix))
			return
		}
		defer records.free()

		for len(records) > 0 {
			if r := records.next(); !yield(r.entry(), nil) {
				return
			}
		}
	}
}

// Put writes an entry. Like each write, it returns the table's new version once the commit is
// durable. If ctx ends after the write was sent, the error matches [ErrOutcomeUnknown].
func (t *Table) Put(ctx context.Context, key string, value []byte,
	options ...PutOption) (uint64, error) {
	o := putOptions{version: versionAny}
	for _, option := range options {
		o = option.applyToPut(o)
	}

	version, err := t.perform(ctx, func(id uint64) (bool, *Error) {
		return t.mux.put(id, guardOf(ctx), key, value, o)
	})
	return version, err.inTable("put", key)
}

// Delete deletes a key, if it exists. Of several conditions, the last one counts.
func (t *Table) Delete(ctx context.Context, key string, conditions ...Condition) (uint64, error) {
	condition := Condition{versionAny}
	if len(conditions) > 0 {
		condition = conditions[len(conditions)-1]
	}

	return t.delete(ctx, key, condition.version, 0)
}

// DeletePrefix atomically deletes all keys that start with prefix, which must not be empty.
func (t *Table) DeletePrefix(ctx context.Context, prefix string) (uint64, error) {
	if prefix == "" {
		err := &Error{Errno: syscall.EINVAL, Text: "the prefix is empty; DeleteAll deletes every key"}
		return 0, err.inTable("delete", prefix)
	}
	return t.delete(ctx, prefix, versionAny, flagAllKeys)
}

// DeleteAll atomically deletes every key, including those of locks.
func (t *Table) DeleteAll(ctx context.Context) (uint64, error) {
	return t.delete(ctx, "", versionAny, flagAllKeys)
}

func (t *Table) delete(ctx context.Context, key string, ifVersion uint64, flags uint) (uint64, error) {
	version, err := t.perform(ctx, func(id uint64) (bool, *Error) {
		return t.mux.delete(id, guardOf(ctx), key, ifVersion, flags)
	})
	return version, err.inTable("delete", key)
}

// Sync makes the handle's unknown outcomes final, and returns the table's version. Unlike a read,
// it waits through an outage. Afterwards, even [LocalReads] see all earlier commits.
func (t *Table) Sync(ctx context.Context) (uint64, error) {
	version, err := t.perform(ctx, t.mux.sync)
	return version, err.inTable("sync", t.name)
}
