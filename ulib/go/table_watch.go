// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"iter"
	"sync"
)

// A ChangeKind says what a [Change] reports.
type ChangeKind int

const (
	// ChangePut has an entry that was written.
	ChangePut ChangeKind = iota + 1

	// ChangeDelete has a key that was deleted or has expired. The value is nil.
	ChangeDelete

	// ChangeReload has no key. Forget all keys: a ChangePut follows for each that exists. Only a
	// watch with [Contents] reports it.
	ChangeReload

	// ChangeStale has no key. It announces an outage, after which the watch goes on by itself.
	ChangeStale
)

var changeKinds = map[int]ChangeKind{
	tablePut: ChangePut, tableDel: ChangeDelete, tableReload: ChangeReload, tableStale: ChangeStale,
}

// A Change is an event of a [Watch].
type Change struct {
	Kind ChangeKind
	Entry
	More bool // the next change belongs to the same transaction or reload
}

// A Watch reports changes in commit order. Its methods are safe for concurrent use.
type Watch struct {
	table  *Table
	id     uint64
	prefix string
	ready  chan struct{} // has a token if there may be new records
	closed chan struct{} // closed by Close

	mu      sync.Mutex // protects the fields below; follows Table.use
	unread  tableBatch
	version uint64
	end     *Error
}

// Watch reports the later changes of the keys that start with prefix. The context has no effect
// after Watch has returned. The caller must call [Watch.Close], or close the table.
//
// A slow reader delays no writer. If it falls too far behind, it fails with [ErrHistoryLost].
func (t *Table) Watch(ctx context.Context, prefix string, options ...WatchOption) (*Watch, error) {
	var o watchOptions
	for _, option := range options {
		option(&o)
	}

	w := &Watch{table: t, prefix: prefix, ready: make(chan struct{}, 1), closed: make(chan struct{})}
	version, err := t.perform(ctx, func(id uint64) (bool, *Error) {
		w.id = id
		return t.mux.watch(id, prefix, o.since, o.flags)
	})
	if err != nil {
		return nil, err.inTable("watch", prefix)
	}

	// The contents are not reported yet, so another watch could not resume at their version.
	w.version = version
	if o.flags&flagContents != 0 {
		w.version = o.since
	}
	t.locked(func() { t.watches[w.id] = w })
	return w, nil
}

func (w *Watch) wake() {
	select {
	case w.ready <- struct{}{}:
	default:
	}
}

// Next waits for the next change until ctx ends. Every other error is final.
func (w *Watch) Next(ctx context.Context) (Change, error) {
	for {
		var change Change
		err := errorIfDone(ctx)
		if err == nil {
			err = w.table.using(func() *Error { return w.take(&change) })
		}
		if err != nil || change.Kind != 0 {
			w.wake() // the token that this call has used may be for another goroutine too
			return change, err.inTable("watch", w.prefix)
		}

		select {
		case <-w.ready:
		case <-w.closed:
		case <-w.table.ended:
		case <-ctx.Done():
		}
	}
}

// take needs Table.use. It leaves change alone if there is none.
func (w *Watch) take(change *Change) *Error {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.end == nil && len(w.unread) == 0 {
		records := w.table.mux.take(w.id)
		w.unread = clone(records)
		records.free()
	}
	if w.end != nil || len(w.unread) == 0 {
		return w.end.clone()
	}

	r := w.unread.next()
	if r.kind == tableFailed {
		w.end = r.failure()
		return r.failure()
	}

	*change = Change{changeKinds[r.kind], Entry{Key: string(r.key), Version: r.version}, r.hasMore}
	if r.kind == tablePut {
		change.Value = clone(r.data)
	}
	if r.id != 0 {
		w.version = r.id
	}
	return nil
}

// All iterates over the results of [Watch.Next]. An error is the last element. After [Watch.Close],
// the iteration ends without one.
func (w *Watch) All(ctx context.Context) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		for {
			change, err := w.Next(ctx)
			if err != nil && w.isClosed() || !yield(change, err) || err != nil {
				return
			}
		}
	}
}

// Version returns the version up to which all changes have been returned, for [Since].
func (w *Watch) Version() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()

	return w.version
}

func (w *Watch) isClosed() bool {
	select {
	case <-w.closed:
		return true
	default:
		return false
	}
}

// Close ends the watch, and discards its unread changes. It may be called more than once.
func (w *Watch) Close() {
	t := w.table
	t.locked(func() { delete(t.watches, w.id) })
	t.using(func() *Error {
		t.mux.unwatch(w.id)
		return nil
	})

	w.mu.Lock()
	defer w.mu.Unlock()

	if !w.isClosed() {
		w.end, w.unread = closedError("the watch is closed"), nil
		close(w.closed)
	}
}

// Follow iterates over the values of one key: the present one, and then each new one. The value is
// nil while the key is absent. In an outage, the last value stays, and some may then be skipped.
// The iteration ends with an error when ctx ends or the table is closed.
func (t *Table) Follow(ctx context.Context, key string) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		w, err := t.Watch(ctx, key, Contents())
		if err != nil {
			yield(nil, err)
			return
		}
		defer w.Close()

		var latest Entry // its version is 0 while the key is absent
		shown := ^uint64(0)
		for change, err := range w.All(ctx) {
			switch {
			case err != nil:
				yield(nil, err)
				return
			case change.Kind == ChangeStale:
				continue
			case change.Kind == ChangePut && change.Key == key:
				latest = change.Entry
			case change.Kind == ChangeReload, change.Key == key:
				latest = Entry{}
			}

			if !change.More && latest.Version != shown {
				shown = latest.Version
				if !yield(latest.Value, nil) {
					return
				}
			}
		}
	}
}
