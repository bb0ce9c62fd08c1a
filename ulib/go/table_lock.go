// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"syscall"
)

// A Lock is one acquisition of a lock across hosts. Its methods are safe for concurrent use.
//
// It needs no renewal. It is lost when its host is cut off, dmring-host restarts, its table is
// closed, or somebody deletes its key. A holder that is cut off learns that at least 0.4 seconds
// before the next one starts. But a process can be paused at any point. So write to the table with
// [Lock.Context], and pass [Lock.Token] to other resources.
type Lock struct {
	// These do not change after Table.Lock.
	table     *Table
	key       string
	id, token uint64
	hold      *hold
	unlock    func() error

	mu       sync.Mutex // protects the fields below; follows Table.mu
	contexts map[*lockContext]struct{}
	end      error // why the lock is no longer held, or nil
}

// A guard has the locks of a context.
type guard []*hold

type guardKey struct{}

func guardOf(ctx context.Context) guard {
	g, _ := ctx.Value(guardKey{}).(guard)
	return g
}

// Lock waits for the lock with that key until ctx ends. The context has no effect after that. The
// caller must call [Lock.Unlock], even after a loss.
//
// Contenders get the lock in the order of their calls. While it is held, its key has the value,
// which may be nil. If the key has other data, Lock fails with [ErrKeyInUse].
func (t *Table) Lock(ctx context.Context, key string, value []byte) (*Lock, error) {
	return t.lock(ctx, key, value, 0)
}

// TryLock is [Table.Lock], but fails with [ErrConflict] if the lock is held.
func (t *Table) TryLock(ctx context.Context, key string, value []byte) (*Lock, error) {
	return t.lock(ctx, key, value, flagTry)
}

func (t *Table) lock(ctx context.Context, key string, value []byte, flags uint) (*Lock, error) {
	l := &Lock{table: t, key: key, contexts: map[*lockContext]struct{}{}}
	token, err := t.perform(ctx, func(id uint64) (_ bool, err *Error) {
		l.id = id
		t.locked(func() { t.locks[id] = l })

		l.hold, err = t.mux.lock(id, key, value, flags)
		return true, err
	})
	if err != nil {
		t.locked(func() { delete(t.locks, l.id) })
		return nil, err.inTable("lock", key)
	}

	l.token, l.unlock = token, sync.OnceValue(l.release)
	return l, nil
}

// WithLock calls f under the lock, with its [Lock.Context], and then releases it. It returns the
// errors of f and of [Lock.Unlock]. So its error matches [ErrLockLost] if the lock was lost.
func (t *Table) WithLock(ctx context.Context, key string, value []byte,
	f func(context.Context, *Lock) error) error {
	l, err := t.Lock(ctx, key, value)
	if err != nil {
		return err
	}
	return l.run(ctx, f)
}

// run releases the lock even if f panics.
func (l *Lock) run(ctx context.Context, f func(context.Context, *Lock) error) error {
	defer l.Unlock()

	own := f(l.Context(ctx), l)
	if err := l.Unlock(); err != nil {
		return errors.Join(own, err)
	}
	return own
}

// Lead takes part in an election: it is [Table.WithLock], but logs each loss of the lock, and
// starts again. f does the leader's work, and must return when its context ends.
//
// If f returns while it still leads, Lead returns its error. Lead also fails when ctx ends or the
// table is closed, but waits through outages.
func (t *Table) Lead(ctx context.Context, key string, value []byte,
	f func(context.Context, *Lock) error) error {
	for {
		l, err := t.Lock(ctx, key, value)
		if err != nil {
			return err
		}

		err = l.run(ctx, f)
		if !errors.Is(l.Unlock(), ErrLockLost) {
			return err
		}
		t.log(ctx, slog.LevelWarn, "this process no longer leads", "key", key, "error", err)
	}
}

// Token returns the fencing token, which is higher for each later holder. A resource outside the
// table must reject a token that is lower than one it has seen.
func (l *Lock) Token() uint64 {
	return l.token
}

// Check returns nil if the lock is held at this moment, and otherwise [ErrLockLost]. It makes no
// system call.
func (l *Lock) Check() error {
	err := l.hold.check()
	if err != nil {
		l.lose(err.Text)
	}
	return err.inTable("check lock", l.key)
}

// Update changes the value of the lock's key. The token stays.
func (l *Lock) Update(ctx context.Context, value []byte) error {
	_, err := l.table.perform(ctx, func(id uint64) (bool, *Error) { return l.hold.update(id, value) })
	return err.inTable("update lock", l.key)
}

// Unlock ends the lock's contexts, and releases it. It returns [ErrLockLost] if the lock was lost.
// Further calls return the same result.
//
// It takes no context, because it must also work after that has ended. It waits for at most
// 5 seconds. After that, and after other errors, the release goes on in the background.
func (l *Lock) Unlock() error {
	return l.unlock()
}

func (l *Lock) release() error {
	t := l.table
	l.endWith(closedError("the lock is released").inTable("lock", l.key))
	t.locked(func() { delete(t.locks, l.id) })

	ctx, cancel := context.WithTimeout(context.Background(), defaultCloseTimeout)
	defer cancel()

	_, err := t.perform(ctx, l.hold.unlock)
	if err.has(syscall.ENOTCONN) {
		err = &Error{Errno: syscall.ENOLCK, Text: err.Text}
	}
	return err.inTable("unlock", l.key)
}

func (l *Lock) lose(why string) {
	l.endWith((&Error{Errno: syscall.ENOLCK, Text: why}).inTable("lock", l.key))
}

// endWith has ended all contexts when it returns, because the lock may pass on next.
func (l *Lock) endWith(cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.end != nil {
		return
	}
	for c := range l.contexts {
		c.cancel(cause)
	}
	l.end, l.contexts = cause, nil
}

// Context returns a child of ctx that ends when the lock is lost or released. After a loss, its
// [context.Cause] matches [ErrLockLost].
//
// Writes with this context, or with one derived from it, commit only while the lock is held. That
// covers every handle of the lock's table, and holds even for [context.WithoutCancel]. Once the lock
// is lost, they fail with ErrLockLost.
func (l *Lock) Context(ctx context.Context) context.Context {
	c := &lockContext{lock: l}
	guarded := context.WithValue(ctx, guardKey{}, append(slices.Clip(guardOf(ctx)), l.hold))
	c.Context, c.cancel = context.WithCancelCause(guarded)

	l.mu.Lock()
	defer l.mu.Unlock()

	if l.end != nil {
		c.cancel(l.end)
		return c
	}
	l.contexts[c] = struct{}{}
	context.AfterFunc(c.Context, c.forget)
	return c
}

type lockContext struct {
	context.Context
	cancel context.CancelCauseFunc
	lock   *Lock
}

// Err asks the library, because a process that has just been resumed has not got its news yet.
func (c *lockContext) Err() error {
	if c.Context.Err() == nil {
		c.lock.Check()
	}
	return c.Context.Err()
}

func (c *lockContext) forget() {
	c.lock.mu.Lock()
	defer c.lock.mu.Unlock()

	delete(c.lock.contexts, c)
}
