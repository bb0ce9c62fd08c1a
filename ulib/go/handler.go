// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"runtime"
	"runtime/debug"
	"sync"
	"time"
)

// The keys of the values in a handler's context
type (
	handlerKey  struct{} // its *Conn
	deadlineKey struct{} // the time.Time of its request's deadline
)

// A panicError is a recovered panic of a handler.
type panicError struct {
	value any
	stack []byte
}

func (e *panicError) Error() string {
	return fmt.Sprint("panic: ", e.value)
}

// runHandler calls the code of the program, and turns its panic into an error.
//
//go:noinline
func runHandler(handler func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = &panicError{value, debug.Stack()}
		}
	}()

	return handler()
}

// isInHandler reports whether the caller is a handler of c, or works for one. If the context does
// not tell, the stack does, but it cannot tell the connection.
func (c *Conn) isInHandler(ctx context.Context) bool {
	if owner := ctx.Value(handlerKey{}); owner != nil {
		return owner == c
	}

	wanted := reflect.ValueOf(runHandler).Pointer()
	for depth := 1; ; depth++ {
		pc, _, _, ok := runtime.Caller(depth)
		if !ok || runtime.FuncForPC(pc).Entry() == wanted {
			return ok
		}
	}
}

func (c *Conn) logFailure(ctx context.Context, err error, key, name string) {
	args := []any{key, name, "error", err}
	if p, isPanic := err.(*panicError); isPanic {
		args = append(args, "stack", string(p.stack))
	}

	c.log(ctx, slog.LevelError, "dmring: a handler has failed", args...)
}

// A requestContext ends at its request's deadline, when the handler returns, or at Close. It costs
// no timer and no lock of its parent until the handler uses it.
type requestContext struct {
	parent   context.Context
	deadline time.Time // zero if there is none

	once   sync.Once // sets the fields below
	actual context.Context
	cancel context.CancelFunc
}

func (r *requestContext) get() context.Context {
	r.once.Do(func() {
		if r.deadline.IsZero() {
			r.actual, r.cancel = context.WithCancel(r.parent)
		} else {
			r.actual, r.cancel = context.WithDeadline(r.parent, r.deadline)
		}
	})
	return r.actual
}

func (r *requestContext) Deadline() (time.Time, bool) { return r.deadline, !r.deadline.IsZero() }
func (r *requestContext) Done() <-chan struct{}       { return r.get().Done() }
func (r *requestContext) Err() error                  { return r.get().Err() }

func (r *requestContext) Value(key any) any {
	switch key {
	case deadlineKey{}:
		return r.deadline
	case handlerKey{}:
		return r.parent.Value(key)
	}
	return r.get().Value(key)
}

// finish cancels the context, also for goroutines that have kept it.
func (r *requestContext) finish() {
	r.once.Do(func() { r.actual, r.cancel = cancelledContext, cancelNothing })
	r.cancel()
}

var cancelledContext, cancelNothing = func() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx, func() {}
}()
