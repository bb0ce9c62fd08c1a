// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
}

func wantNext(t *testing.T, s *dmring.Subscription, text string, want error) {
	t.Helper()
	m, err := s.Next(t.Context())
	wantError(t, err, want)
	if err == nil && string(m.Data) != text {
		t.Fatalf("got %q, want %q", m.Data, text)
	}
}

// serveSleep offers a service that answers after the duration in its request.
func serveSleep(t *testing.T, c *dmring.Conn) {
	wantError(t, c.Serve(t.Context(), "sleep", func(_ context.Context, r *dmring.Request) ([]byte, error) {
		d, err := time.ParseDuration(string(r.Data))
		time.Sleep(d)
		return r.Data, err
	}), nil)
}

func checkFaults(t *testing.T) {
	ctx, ring := t.Context(), dmringtest.NewRing(t)
	conn := ring.Connect()
	serveSleep(t, ring.Connect())
	sub, err := conn.Subscribe(ctx, "t", nil)
	wantError(t, err, nil)

	ring.Inject(dmringtest.Gap)
	wantNext(t, sub, "", dmring.ErrGap)

	ring.Inject(dmringtest.LostMessage)
	wantError(t, conn.Publish(ctx, "t", []byte("lost"), dmring.Confirm()), dmring.ErrLost)
	wantNext(t, sub, "", dmring.ErrGap)

	ring.Inject(dmringtest.NoQuorum)
	wantNext(t, sub, "", dmring.ErrGap)
	if conn.State().Quorum {
		t.Error("the connection still has a quorum")
	}
	wantError(t, conn.Publish(ctx, "t", []byte("late")), nil)
	short, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
	defer cancel()
	_, err = conn.Call(short, "sleep", []byte("0s"))
	wantError(t, err, context.DeadlineExceeded)

	ring.Inject(dmringtest.Recovery)
	wantError(t, conn.Flush(ctx, conn.Mark()), nil)
	wantNext(t, sub, "late", nil)
}

func TestFaults(t *testing.T) { checkFaults(t) }

// A channel that outlives its bubble would end the whole program at its next use.
func TestBubblesDoNotAffectOtherTests(t *testing.T) {
	for range 3 {
		synctest.Test(t, checkFaults)
		checkFaults(t)
	}
}

func TestClosingDoesNotWaitForTheQuorum(t *testing.T) {
	var conn *dmring.Conn
	t.Run("inner", func(t *testing.T) {
		ring := dmringtest.NewRing(t)
		ring.Connect()
		ring.Inject(dmringtest.NoQuorum)
		conn = ring.Connect(dmring.CloseTimeout(time.Hour))
		wantError(t, conn.Publish(t.Context(), "t", nil), nil)
	})
	wantError(t, conn.Err(), dmring.ErrClosed)
}

func TestTimeMovesInABubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, ring := t.Context(), dmringtest.NewRing(t)
		server, client := ring.Connect(), ring.Connect()
		serveSleep(t, server)
		time.Sleep(time.Hour)

		began := time.Now()
		_, err := client.Call(ctx, "sleep", []byte("10m"))
		wantError(t, err, nil)
		if took := time.Since(began); took != 10*time.Minute {
			t.Error("the call took", took)
		}

		limited, cancel := context.WithTimeout(ctx, 10*time.Minute)
		defer cancel()
		_, err = client.Call(limited, "sleep", []byte("10m1s"))
		wantError(t, err, context.DeadlineExceeded)
		wantError(t, server.Drain(ctx), nil)
	})
}

func TestWaitWaitsForHandlers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, ring := t.Context(), dmringtest.NewRing(t)
		sender, began := ring.Connect(), time.Now()
		var handled atomic.Int32
		_, err := ring.Connect().Subscribe(ctx, "t", func(context.Context, *dmring.Message) error {
			handled.Add(1)
			return nil
		})
		wantError(t, err, nil)

		for sent := int32(1); sent <= 200; sent++ {
			wantError(t, sender.Publish(ctx, "t", nil), nil)
			synctest.Wait()
			if handled.Load() != sent || time.Since(began) != 0 {
				t.Fatalf("%d of %d are handled after %v", handled.Load(), sent, time.Since(began))
			}
		}
	})
}

func TestATableLosesItsQuorum(t *testing.T) {
	ctx, ring := t.Context(), dmringtest.NewRing(t)
	table := ring.OpenTable()
	lock, err := table.Lock(ctx, "leader", nil)
	wantError(t, err, nil)

	ring.InjectTable(dmringtest.NoQuorum)
	<-lock.Context(ctx).Done()

	ring.InjectTable(dmringtest.Recovery)
	_, err = ring.OpenTable().Lock(ctx, "leader", nil)
	wantError(t, err, nil)
}
