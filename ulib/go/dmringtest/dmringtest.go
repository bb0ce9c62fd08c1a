// SPDX-License-Identifier: LGPL-2.1-or-later

// Package dmringtest gives tests private rings, which need no daemon and no kernel module.
//
//	func TestUpper(t *testing.T) {
//		ring := dmringtest.NewRing(t)
//		server, client := ring.Connect(), ring.Connect()
//		...
//	}
//
// [Ring.Inject] causes gaps, lost messages and a lost quorum. [Ring.Group] declares a queue group.
//
// # With testing/synctest
//
// Create the ring and its connections inside the bubble, and use them only there. The bubble's
// clock then moves as usual, and synctest.Wait waits for the handlers. A call also ends when its
// timeout has passed in real time. The clock stands still while a table or a connection to a real
// ring is open.
package dmringtest

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"dmring.invalid/dmring"
)

var rings atomic.Uint64

// A Ring exists only in this process, and no other test shares it. So tests may run in parallel.
type Ring struct {
	// Name is the ring's name. Code that connects by itself also needs [dmring.Private].
	Name string

	t         testing.TB
	logger    *slog.Logger
	keepTable sync.Once
}

// NewRing returns a new ring for the test t.
func NewRing(t testing.TB) *Ring {
	log := &testLog{t: t}
	t.Cleanup(log.end)

	return &Ring{
		Name:   fmt.Sprint("dmringtest-", rings.Add(1)),
		t:      t,
		logger: slog.New(slog.NewTextHandler(log, nil)),
	}
}

// Connect returns a new connection, which logs to the test, and is closed when the test ends. It
// stops the test if it fails, so call it from the test's goroutine.
func (r *Ring) Connect(options ...dmring.ConnectOption) *dmring.Conn {
	r.t.Helper()

	defaults := []dmring.ConnectOption{dmring.Private(), dmring.Logger(r.logger)}
	conn, err := dmring.Connect(context.Background(), r.Name, append(defaults, options...)...)
	if err != nil {
		r.t.Fatal(err)
	}

	r.t.Cleanup(func() {
		r.Inject(Recovery) // Close would wait for the quorum
		conn.Close()
	})
	return conn
}

// A testLog writes to a test until that ends. A handler can outlive it, and Log would then panic.
type testLog struct {
	mu sync.Mutex
	t  testing.TB // nil after the end; protected by mu
}

func (l *testLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.t != nil {
		l.t.Log(strings.TrimSuffix(string(line), "\n"))
	}
	return len(line), nil
}

func (l *testLog) end() {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.t = nil
}
