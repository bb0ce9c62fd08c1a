// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"errors"
	"fmt"
	"syscall"
)

// Every error of [Conn.Call] matches exactly one of these three with [errors.Is].
var (
	// ErrNotExecuted means that the request has not run and never will. It is safe to repeat.
	ErrNotExecuted = errors.New("not executed")

	// ErrOutcomeUnknown means that the request may have run, or may still run. For a table, it
	// means that the write may have taken effect, or may still do so.
	ErrOutcomeUnknown = errors.New("outcome unknown")

	// ErrHandlerFailed means that the server has rejected the request, or its handler has failed.
	// The errno and the text are the handler's own, and say nothing about this call. So the error
	// matches neither [ErrNoResponders] nor [context.DeadlineExceeded].
	ErrHandlerFailed = errors.New("handler failed")
)

// Further conditions for [errors.Is]
var (
	// ErrNoResponders means that nobody offers the service. It implies [ErrNotExecuted].
	ErrNoResponders = errors.New("dmring: no responders")

	// ErrGap means that a subscription may have missed messages at this point. It goes on.
	ErrGap = errors.New("dmring: gap in the messages")

	// ErrLost means that messages or one-way requests that were accepted may be lost.
	ErrLost = errors.New("dmring: messages may be lost")

	// ErrDiscarded means that a drain has left received messages unread, because their subscription
	// has ended or had no reader. The text has their number and topic.
	ErrDiscarded = errors.New("dmring: unread messages were discarded")

	// ErrClosed means that the connection or the subscription has ended for good.
	ErrClosed = errors.New("dmring: closed")
)

// An Error describes a failure. All errors of this package have this type.
//
// With [errors.Is], it matches its Errno, its Outcome, and the condition of this package that
// applies. After a timeout or a cancellation, it matches [context.DeadlineExceeded] or
// [context.Canceled]. It wraps the [ApplicationError] of a handler.
type Error struct {
	Op      string        // what has failed, such as "call" or "publish"
	Name    string        // the ring, topic or service; may be empty
	Errno   syscall.Errno // as in libdmring(3); 0 only if a handler has given a Code instead
	Text    string        // why it has failed; may be empty
	Outcome error         // the kind of a failed call, or of a table's error, such as ErrConflict
	Code    string        // with ErrHandlerFailed: the code of the handler's error, if it has one
	Header  Header        // with ErrHandlerFailed: the handler's headers, or nil

	condition error
}

// Error returns a message such as `dmring: call "upper": not executed: ...`.
func (e *Error) Error() string {
	s := "dmring: " + e.Op
	if e.Name != "" {
		s += fmt.Sprintf(" %.255q", e.Name)
	}
	if answer, isAnswer := e.condition.(*ApplicationError); isAnswer {
		return s + ": " + answer.Error()
	}

	if e.Outcome != nil {
		s += ": " + e.Outcome.Error()
	}
	if e.Code != "" {
		return s + ": " + e.Code + ": " + e.Text
	}
	if e.Text == "" {
		return s + ": " + e.Errno.Error()
	}
	return s + ": " + e.Text
}

// Unwrap returns the errors that e matches.
func (e *Error) Unwrap() []error {
	var errs []error
	if e.Errno != 0 {
		errs = append(errs, e.Errno)
	}

	for _, err := range [...]error{e.Outcome, e.condition} {
		if err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

// Timeout reports whether the operation has run out of time, as for a net.Error.
func (e *Error) Timeout() bool {
	return e.condition == context.DeadlineExceeded
}

// clone copies e, which may be nil.
func (e *Error) clone() *Error {
	if e == nil {
		return nil
	}

	copied := *e
	return &copied
}

// in completes e, which may be nil, before it leaves the package.
func (e *Error) in(op, name string) error {
	if e == nil {
		return nil
	}

	e.Op, e.Name = op, name
	if e.condition == nil && e.Outcome != ErrHandlerFailed {
		e.condition = conditionOf(e)
	}
	return e
}

func conditionOf(e *Error) error {
	isCall := e.Outcome != nil
	switch {
	case e.Errno == syscall.ETIMEDOUT, e.Errno == syscall.ETIME:
		return context.DeadlineExceeded
	case e.Errno == syscall.ESRCH && e.Outcome == ErrNotExecuted:
		return ErrNoResponders
	case e.Errno == syscall.ECONNRESET && !isCall:
		return ErrLost
	case e.Errno == syscall.ENOMSG && !isCall:
		return ErrDiscarded
	case e.Errno == syscall.ENOTCONN && !isCall:
		return ErrClosed
	}
	return nil
}

// contextError describes the end of ctx.
func contextError(ctx context.Context) *Error {
	e := &Error{Errno: syscall.ECANCELED, Text: context.Cause(ctx).Error(), condition: ctx.Err()}
	if e.condition == context.DeadlineExceeded {
		e.Errno = syscall.ETIMEDOUT
	}
	return e
}

func closedError(text string) *Error {
	return &Error{Errno: syscall.ENOTCONN, Text: text, condition: ErrClosed}
}

// failure returns the error of a record, or nil.
func (r *record) failure() *Error {
	if r.errno == 0 {
		return nil
	}
	return &Error{Errno: r.errno, Text: string(r.data)}
}
