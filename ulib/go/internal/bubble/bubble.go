// SPDX-License-Identifier: LGPL-2.1-or-later

// Package bubble lets the connections in a bubble of testing/synctest wake each other.
//
// The clock of a bubble stands still while a goroutine waits for a descriptor. So a connection
// waits for a channel there, and looks at its ring whenever one of them has done something.
package bubble

import (
	"regexp"
	"runtime"
	"sync"
	"time"
)

// An ID names a bubble. It is empty outside of one.
type ID string

var (
	mu      sync.Mutex
	members = map[ID]map[chan struct{}]bool{} // protected by mu
)

// Current returns the bubble of the calling goroutine. Only a stack trace names it.
func Current() ID {
	// Only in a bubble does the time lack a monotonic reading, which Round removes.
	if now := time.Now(); now != now.Round(0) {
		return ""
	}

	trace := make([]byte, 256)
	trace = trace[:runtime.Stack(trace, false)]
	return ID(regexp.MustCompile(`synctest bubble \d+`).Find(trace))
}

// Join returns a channel that has an element after each [ID.Wake], until leave is called.
func (id ID) Join() (woken <-chan struct{}, leave func()) {
	mu.Lock()
	defer mu.Unlock()

	member := make(chan struct{}, 1)
	if members[id] == nil {
		members[id] = map[chan struct{}]bool{}
	}
	members[id][member] = true

	return member, func() {
		mu.Lock()
		defer mu.Unlock()

		delete(members[id], member)
		if len(members[id]) == 0 {
			delete(members, id)
		}
	}
}

// Wake wakes all that have joined the bubble. The caller must be in it.
func (id ID) Wake() {
	mu.Lock()
	defer mu.Unlock()

	for member := range members[id] {
		select {
		case member <- struct{}{}:
		default:
		}
	}
}
