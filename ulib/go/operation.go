// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"syscall"
	"time"
)

// An operation is a publish, flush, call or subscribe for which a goroutine may have to wait.
type operation struct {
	id   uint64
	done chan result // nil unless it is pending; gets exactly one result
}

type result struct {
	err           *Error
	outcome       int    // of a call
	code          string // of a handler's error
	headers, data []byte
}

// A starter passes an operation to the multiplexer, under Conn.mu.
type starter func(id uint64) (isPending bool, err *Error)

// begin calls start with a new ID. After an error, nothing was sent.
func (c *Conn) begin(ctx context.Context, start starter) (operation, *Error) {
	if ctx.Err() != nil {
		return operation{}, contextError(ctx)
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.end != nil {
		return operation{}, c.closedErrorLocked()
	}
	c.lastID++
	op := operation{id: c.lastID}

	isPending, err := start(op.id)
	if isPending {
		op.done = c.results.Get().(chan result)
		c.operations[op.id] = op.done
	}
	return op, err
}

// finishLocked handles a DMRING_MUX_RESULT.
func (c *Conn) finishLocked(r *record) {
	c.operations[r.id] <- result{r.failure(), r.value, string(r.name), clone(r.headers),
		clone(r.data)}
	delete(c.operations, r.id)
}

// graceAfter returns how long to wait for the library after ctx has ended, if the library has the
// same deadline. Its error says more: whether a request has run, or what has delayed a drain.
func graceAfter(ctx context.Context) time.Duration {
	if ctx.Err() == context.DeadlineExceeded {
		return 100 * time.Millisecond
	}
	return 0
}

// wait returns the result of op, and cancels op if ctx ends.
func (c *Conn) wait(ctx context.Context, op operation, hasOwnTimeout bool) result {
	if op.done == nil {
		return result{}
	}
	defer c.results.Put(op.done)

	select {
	case res := <-op.done:
		return res
	case <-ctx.Done():
	}

	var grace time.Duration
	if hasOwnTimeout {
		grace = graceAfter(ctx)
	}
	timer := time.AfterFunc(grace, func() { c.cancel(op.id, ctx.Err()) })
	defer timer.Stop()

	// Only the result tells whether anything was sent.
	res := <-op.done
	if res.err != nil && res.err.Errno == syscall.ECANCELED && res.outcome != outcomeHandlerFailed {
		res.err = contextError(ctx)
	}
	return res
}

// cancel ends an operation. After a deadline, the library says what that was waiting for.
func (c *Conn) cancel(id uint64, reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case c.operations[id] == nil:
	case reason == context.DeadlineExceeded:
		c.mux.expire(id)
	default:
		c.mux.cancel(id)
	}
}

// perform runs an operation that has no reply.
func (c *Conn) perform(ctx context.Context, start starter) *Error {
	op, err := c.begin(ctx, start)
	if err != nil {
		return err
	}
	return c.wait(ctx, op, false).err
}
