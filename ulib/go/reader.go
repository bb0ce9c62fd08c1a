// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"errors"
	"syscall"
)

// startReader starts the connection's one goroutine. It waits for the multiplexer in the runtime's
// poller, and passes the records to other goroutines.
func (c *Conn) startReader() *Error {
	poller, err := c.mux.pollable()
	if err != nil {
		return systemError("cannot duplicate the descriptor", err)
	}
	raw, err := poller.SyscallConn()
	if err != nil {
		poller.Close()
		return systemError("cannot poll the descriptor", err)
	}
	c.poller = poller

	// The first record has the state, which a lazy connection must know at once.
	c.readOnce()
	if c.mu.bubble != "" {
		go c.readInBubble()
		return nil
	}

	go func() {
		// Read calls this function after each wake-up, until Close closes the file.
		err := raw.Read(func(uintptr) bool {
			for c.readOnce() {
			}
			return false
		})

		c.mu.Lock()
		defer c.mu.Unlock()
		c.endLocked(systemError("cannot poll the descriptor", err))
	}()
	return nil
}

func systemError(text string, err error) *Error {
	e := &Error{Errno: syscall.EIO, Text: text + ": " + err.Error()}
	errors.As(err, &e.Errno)
	return e
}

// readOnce handles one batch, and reports whether it must be called again.
func (c *Conn) readOnce() bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.end != nil {
		return false
	}
	records, hasMore, err := c.mux.read()
	if err != nil {
		c.endLocked(err)
		return false
	}

	c.mu.isIdle = len(records) == 0 && !hasMore
	for len(records) > 0 {
		r := records.next()
		c.dispatchLocked(&r)
	}
	return hasMore
}

func (c *Conn) dispatchLocked(r *record) {
	switch r.kind {
	case recordResult:
		c.finishLocked(r)
	case recordRequest:
		c.startHandlerLocked(r)
	case recordReady:
		if s := c.subscriptions[r.id]; s != nil {
			s.wake()
		}
	case recordState:
		c.setStateLocked(r)
	case recordEnd:
		c.endLocked(r.failure())
	}
}
