// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"sync"
	"sync/atomic"
	"time"

	"dmring.invalid/dmring/internal/bubble"
)

// A reader in a bubble also looks by itself, for what the library's own thread has done.
const (
	firstBubbleLook = time.Millisecond
	lastBubbleLook  = time.Second
)

// A muxLock serializes the calls of a multiplexer. For a private ring in a bubble of
// testing/synctest, its holder may have caused work for any connection there, and so wakes them.
type muxLock struct {
	sync.Mutex
	bubble      bubble.ID    // does not change after Connect
	subscribing atomic.Int32 // calls that wait for the library's thread, which uses real time
	isIdle      bool         // the holder is a reader that has found nothing
}

func (l *muxLock) Unlock() {
	mustWake := l.bubble != "" && !l.isIdle
	l.isIdle = false
	l.Mutex.Unlock()

	if mustWake {
		l.bubble.Wake()
	}
}

// readInBubble is the connection's goroutine in a bubble.
func (c *Conn) readInBubble() {
	woken, leave := c.mu.bubble.Join()
	defer leave()

	for delay := firstBubbleLook; ; delay = min(2*delay, lastBubbleLook) {
		c.readUntilIdle()

		select {
		case <-woken:
			delay = firstBubbleLook / 2
		case <-time.After(delay):
		case <-c.ended:
			return
		}
	}
}

// readUntilIdle keeps the bubble's clock from passing a deadline while the library's thread works.
func (c *Conn) readUntilIdle() {
	c.mu.Lock()
	isDraining := c.isDraining
	c.mu.Mutex.Unlock()

	if isDraining {
		bubble.Pause()
	}
	for c.readOnce() || c.mu.subscribing.Load() > 0 {
		if c.mu.subscribing.Load() > 0 {
			bubble.Pause()
		}
	}
}
