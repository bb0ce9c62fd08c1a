// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"log/slog"
	"time"
)

const (
	defaultDrainTimeout = 30 * time.Second
	readerCheckInterval = 100 * time.Millisecond
	leaveTimeout        = 3 * time.Second // as long as the library waits for a busy daemon
)

// Drain shuts the connection down without losing work, and then closes it. It withdraws all
// services, and waits until the requests and messages that have arrived are handled, own calls have
// ended, and all messages are confirmed. Handlers can still publish and call meanwhile.
//
// The drain is limited by the deadline of ctx, or else to 30 seconds. After that, it returns
// [context.DeadlineExceeded], and names the service, topic or call that has not finished. It
// returns [ErrLost] if sent messages may be lost, and [ErrDiscarded] if received ones stay unread.
// If ctx is cancelled, Drain returns and the drain goes on. Further calls wait for the same drain.
//
// A handler cannot wait for itself. So in a handler, or with a handler's context, Drain only starts
// the drain and returns nil. [Conn.Done] and [Conn.Err] tell the rest.
func (c *Conn) Drain(ctx context.Context) error {
	c.startDrain(drainTimeout(ctx))
	if c.isInHandler(ctx) {
		return nil
	}
	c.leaveSubscriptions(goroutineID())

	select {
	case <-c.left:
	case <-ctx.Done():
		select {
		case <-c.left:
		case <-time.After(graceAfter(ctx)):
		}
	}

	select {
	case <-c.ended:
		return c.drainResult().in("drain", c.ring)
	default:
		return contextError(ctx).in("drain", c.ring)
	}
}

func drainTimeout(ctx context.Context) time.Duration {
	deadline, hasDeadline := ctx.Deadline()

	// The deadline of a request that asks for a shutdown is not meant for all the other work.
	if !hasDeadline || ctx.Value(deadlineKey{}) == deadline {
		return defaultDrainTimeout
	}
	return time.Until(deadline)
}

func (c *Conn) startDrain(timeout time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.isDraining {
		return
	}
	c.isDraining = true
	if c.end == nil {
		c.mux.drain(timeout)
	}
	go c.finishDrain()
}

// finishDrain closes the connection at its end. Readers can be cancelled at any time until then.
func (c *Conn) finishDrain() {
	ticker := time.NewTicker(readerCheckInterval)
	defer ticker.Stop()

	for {
		select {
		case <-c.ended:
			c.Close()
			return
		case <-ticker.C:
			c.endAbandonedSubscriptions()
		}
	}
}

// leaveSubscriptions notes that this goroutine cannot read on, because it waits for the drain.
func (c *Conn) leaveSubscriptions(reader uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, s := range c.subscriptions {
		if reader != 0 && s.reader.Load() == reader {
			s.hasLeft.Store(true)
		}
	}
}

func (c *Conn) endAbandonedSubscriptions() {
	c.mu.Lock()
	defer c.mu.Unlock()

	for _, s := range c.subscriptions {
		if s.isAbandoned() {
			s.unsubscribeLocked()
		}
	}
}

func (c *Conn) drainResult() *Error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.isDrained {
		return c.closeError.clone()
	}
	return c.endErrorLocked()
}

// Close confirms what was sent, leaves the ring, and frees the connection. Whatever waits returns
// [ErrClosed], and requests that no handler has got go to other servers. Close cancels the contexts
// of the handlers, and does not wait for them, or for a drain.
//
// It returns [ErrLost] if something may be lost, and [context.DeadlineExceeded] if messages are
// still unconfirmed after [CloseTimeout]. It logs that error too, because a deferred Close drops
// it. What another method has reported is neither waited for nor reported again. Leaving then
// waits at most 3 seconds for dmring-host, and finishes in the background.
//
// It may be called at any time, repeatedly, and from any goroutine. Later calls return nil.
func (c *Conn) Close() error {
	var err *Error
	c.closeOnce.Do(func() { err = c.close() })
	if err != nil {
		c.log(context.Background(), slog.LevelError, "dmring: closing has failed", "reason", err.Text)
	}
	return err.in("close", "")
}

func (c *Conn) close() *Error {
	defer close(c.left)

	c.stopUsingMux()
	c.cancelHandlers(ErrClosed)
	c.poller.Close()

	var err *Error
	deadline := time.Now().Add(c.closeTimeout)
	block(func() { err = c.mux.linger(time.Until(deadline)) })
	if late := c.leave(); err == nil {
		err = late
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	c.closeError = err.clone()
	return err
}

// leave frees the multiplexer. A stopped daemon can block that, or a Serve that still uses it.
func (c *Conn) leave() *Error {
	result := make(chan *Error, 1)
	go func() {
		c.offering.Lock()
		defer c.offering.Unlock()

		block(func() { result <- c.mux.close() })
	}()

	timer := time.NewTimer(leaveTimeout)
	defer timer.Stop()

	select {
	case err := <-result:
		return err
	case <-timer.C:
		return nil
	}
}

func (c *Conn) stopUsingMux() {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.isClosed = true
	c.endLocked(closedError("the connection is closed"))

	for _, s := range c.subscriptions {
		s.stop()
	}
	c.subscriptions = nil
}

// Done returns a channel that is closed when the connection has ended for good: by Close, by a
// drain, or by a failure such as an eviction by an administrator. An outage is no end.
func (c *Conn) Done() <-chan struct{} {
	return c.ended
}

// Err returns the error that has ended the connection. It is nil before the end, and after a
// successful drain. After Close, it matches [ErrClosed].
func (c *Conn) Err() error {
	select {
	case <-c.ended:
		return c.drainResult().in("connection", c.ring)
	default:
		return nil
	}
}

// endLocked ends all operations. The reason is nil after a successful drain. Only the first counts.
func (c *Conn) endLocked(reason *Error) {
	if c.end != nil {
		return
	}

	if reason == nil {
		c.isDrained = true
		reason = closedError("the connection is drained")
	} else if !c.isClosed {
		c.logLaterLocked(slog.LevelError, "dmring: the connection has ended", "reason", reason.Text)
	}
	c.end = reason
	c.state.Connected = false
	close(c.ended)

	for id, done := range c.operations {
		done <- result{err: c.closedErrorLocked(), outcome: outcomeUnknown}
		delete(c.operations, id)
	}
	for _, s := range c.subscriptions {
		s.wake()
	}
}

// endErrorLocked returns a copy of the reason for the end.
func (c *Conn) endErrorLocked() *Error {
	return c.end.clone()
}

// closedErrorLocked returns the error of an operation that the end has prevented.
func (c *Conn) closedErrorLocked() *Error {
	return closedError(c.end.Text)
}
