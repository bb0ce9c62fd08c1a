// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"errors"
	"syscall"
)

// The errors of tables, for [errors.Is]. A write that fails has no effect, unless its error matches
// [ErrOutcomeUnknown]. In that case, [Table.Sync] makes the outcome final, and a read shows it.
var (
	// ErrNotFound means that the key does not exist.
	ErrNotFound = errors.New("key not found")

	// ErrConflict means that a [Condition] does not hold, or that [Table.TryLock] has met a holder.
	ErrConflict = errors.New("conflict")

	// ErrUnavailable means that this host has no quorum, that the keepers are missing or failing, or
	// that the context's deadline has passed.
	ErrUnavailable = errors.New("unavailable")

	// ErrLockLost means that a lock is no longer held. Stop the work that it guards.
	ErrLockLost = errors.New("lock lost")

	// ErrKeyInUse means that the key of a put is a held lock, or that the key of a lock has data.
	ErrKeyInUse = errors.New("key in use")

	// ErrHistoryLost means that a watch has missed changes. See [Contents].
	ErrHistoryLost = errors.New("history lost")
)

var tableOutcomes = map[syscall.Errno]error{
	syscall.EAGAIN:      ErrConflict,
	syscall.EBUSY:       ErrKeyInUse,
	syscall.EEXIST:      ErrKeyInUse,
	syscall.EINPROGRESS: ErrOutcomeUnknown,
	syscall.ENOLCK:      ErrLockLost,
	syscall.ENOLINK:     ErrUnavailable,
	syscall.ERANGE:      ErrHistoryLost,
	syscall.EROFS:       ErrUnavailable,
	syscall.ESRCH:       ErrUnavailable,
	syscall.ESTALE:      ErrUnavailable,
	syscall.ETIMEDOUT:   ErrUnavailable,
}

// inTable is [Error.in] for tables.
func (e *Error) inTable(op, name string) error {
	if e != nil && e.Outcome == nil {
		e.Outcome = tableOutcomes[e.Errno]
	}
	return e.in(op, name)
}

// inRead is inTable for the read of one key.
func (e *Error) inRead(op, key string) error {
	if e.has(syscall.ENOENT) {
		e.Outcome, e.Text = ErrNotFound, "the table has no such entry"
	}
	return e.inTable(op, key)
}

// has reports whether e is an error with that number.
func (e *Error) has(errno syscall.Errno) bool {
	return e != nil && e.Errno == errno
}

// tableContextError describes the end of ctx, which may be the loss of a lock.
func tableContextError(ctx context.Context) *Error {
	e := contextError(ctx)
	if cause, ok := errors.AsType[*Error](context.Cause(ctx)); ok && cause.Outcome == ErrLockLost {
		e.Errno, e.Text = cause.Errno, cause.Text
	}
	return e
}

// errorIfDone returns nil while ctx lasts. It avoids Err, which calls C in a lock's context.
func errorIfDone(ctx context.Context) *Error {
	select {
	case <-ctx.Done():
		return tableContextError(ctx)
	default:
		return nil
	}
}

// afterCancel completes the error of an operation that the end of ctx has cancelled.
func (e *Error) afterCancel(ctx context.Context) *Error {
	if e.has(syscall.EINPROGRESS) {
		e.condition = ctx.Err()
	}
	if !e.has(syscall.ECANCELED) {
		return e
	}

	ended := tableContextError(ctx)
	if e.Text != "" {
		ended.Text += ": " + e.Text
	}
	return ended
}

func tableClosedError() *Error {
	return closedError("the table is closed")
}
