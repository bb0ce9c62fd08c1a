// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"syscall"
)

// Publish sends data, of up to 1 MiB, to the subscribers of a topic of 1 to 255 bytes. It waits
// while the ring is full or away, until ctx ends. The data is copied.
//
// Success means that the message is accepted, or with [Confirm] that it cannot be lost. After an
// error, it was not sent, except that with Confirm its outcome is unknown. [ErrLost] is returned
// once after a loss of earlier messages, to whichever goroutine publishes next. So only Confirm and
// [Conn.Flush] tell a goroutine reliably about its own.
func (c *Conn) Publish(ctx context.Context, topic string, data []byte,
	options ...PublishOption) error {
	return c.publish(ctx, topic, true, data, options).in("publish", topic)
}

// Broadcast is like [Conn.Publish] for a message without a topic, which reaches all members.
// [Conn.SubscribeBroadcast] receives it.
func (c *Conn) Broadcast(ctx context.Context, data []byte, options ...PublishOption) error {
	return c.publish(ctx, "", false, data, options).in("broadcast", c.ring)
}

func (c *Conn) publish(ctx context.Context, topic string, hasTopic bool, data []byte,
	options []PublishOption) *Error {
	var o sendOptions
	for _, option := range options {
		o = option.applyToPublish(o)
	}

	return c.perform(ctx, func(id uint64) (bool, *Error) {
		return c.mux.publish(id, topic, hasTopic, data, o)
	})
}

// A Mark is a flush position: a place in the sequence of what a connection has sent. The zero Mark
// is its start.
type Mark struct {
	conn     *Conn
	position muxPosition
}

// Mark returns the present position. Take it before sending, and then pass it to [Conn.Flush].
func (c *Conn) Mark() Mark {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.isClosed {
		return Mark{conn: c}
	}
	return Mark{c, c.mux.position()}
}

// Flush waits until no failure can lose the messages that any goroutine has sent since that Mark.
// For many messages, that is much faster than [Confirm]. It also waits until the ring has taken the
// jobs of [Pipelined].
//
// It returns [ErrLost] if one of them may be lost, or if a one-way request was lost or refused
// since then. Every Flush whose range covers a loss reports it.
func (c *Conn) Flush(ctx context.Context, since Mark) error {
	return c.perform(ctx, func(id uint64) (bool, *Error) {
		if since.conn != nil && since.conn != c {
			return false, &Error{Errno: syscall.EINVAL, Text: "the Mark is from another connection"}
		}
		return c.mux.flush(id, since.position)
	}).in("flush", c.ring)
}
