// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"sync"
	"time"
)

// A goroutine in a C function holds a thread, which the runtime never frees. This limits them for
// the few functions that may block, such as an attach to a stalled daemon.
var blockingCalls = make(chan struct{}, 8)

// A call that takes longer waits for a stopped daemon. It must not delay other connections.
const maxBlockingTurn = time.Second

// block runs f, which may block in C.
func block(f func()) {
	blockingCalls <- struct{}{}
	endTurn := sync.OnceFunc(func() { <-blockingCalls })
	timer := time.AfterFunc(maxBlockingTurn, endTurn)

	f()
	timer.Stop()
	endTurn()
}

// interruptible runs work, and returns its error through deliver. If ctx ends first, interruptible
// returns without the result, and deliver returns false. Then work must undo what it has done.
func interruptible(ctx context.Context, work func(deliver func(*Error) bool)) *Error {
	if ctx.Err() != nil {
		return contextError(ctx)
	}

	// Without a buffer, both sides agree on whether the result was delivered.
	result := make(chan *Error)
	go work(func(err *Error) bool {
		select {
		case result <- err:
			return true
		case <-ctx.Done():
			return false
		}
	})

	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return contextError(ctx)
	}
}
