// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"log/slog"
)

func (c *Conn) log(ctx context.Context, level slog.Level, message string, args ...any) {
	logger := c.logger
	if logger == nil {
		logger = slog.Default()
	}

	logger.Log(ctx, level, message, append([]any{"ring", c.ring}, args...)...)
}

// logLaterLocked logs in another goroutine, in the order of the calls. The reader must not wait for
// a log, which may block, or may even publish its records on this connection.
func (c *Conn) logLaterLocked(level slog.Level, message string, args ...any) {
	inOrder(&c.lastLog, func() { c.log(context.Background(), level, message, args...) })
}

// inOrder runs f in a new goroutine, once *last is closed. The new *last is closed after f.
func inOrder(last *chan struct{}, f func()) {
	previous, done := *last, make(chan struct{})
	*last = done

	go func() {
		defer close(done)

		if previous != nil {
			<-previous
		}
		f()
	}()
}
