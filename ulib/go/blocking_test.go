// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"errors"
	"testing"
	"time"
)

// stall imitates a Serve of c that blocks in C until the test ends, as it can if the daemon stops.
func stall(t *testing.T, c *Conn) {
	started, release := make(chan struct{}), make(chan struct{})
	t.Cleanup(func() { close(release) })

	go func() {
		c.offering.Lock()
		defer c.offering.Unlock()

		block(func() {
			close(started)
			<-release
		})
	}()
	<-started
}

func connectPrivately(t *testing.T) *Conn {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()

	c, err := Connect(ctx, "blocking", Private())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func expectReturn(t *testing.T, f func() error) {
	t.Helper()
	result := make(chan error, 1)
	go func() { result <- f() }()

	select {
	case err := <-result:
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	case <-time.After(20 * time.Second):
		t.Fatal("it has not returned")
	}
}

func TestBlockedCallsDoNotStopOtherConnections(t *testing.T) {
	for i := 0; i < cap(blockingCalls); i++ {
		stall(t, connectPrivately(t))
	}

	expectReturn(t, connectPrivately(t).Close)
}

func TestABlockedCallDoesNotStopDrainOrClose(t *testing.T) {
	c := connectPrivately(t)
	stall(t, c)

	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	expectReturn(t, func() error { return c.Drain(ctx) })
	expectReturn(t, c.Close)
}
