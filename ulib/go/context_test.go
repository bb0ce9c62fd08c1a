// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"dmring.invalid/dmring"
)

func TestAnEndedContextDoesNothing(t *testing.T) {
	server, client := pair(t)
	must(t, server.Serve(background, "echo", echo))
	sub, err := server.Subscribe(background, "t", nil)
	must(t, err)

	ctx, cancel := context.WithCancel(background)
	cancel()
	matches(t, client.Publish(ctx, "t", []byte("cancelled")), context.Canceled, syscall.ECANCELED)
	matches(t, client.Flush(ctx, dmring.Mark{}), context.Canceled)
	matches(t, client.Serve(ctx, "other", echo), context.Canceled)
	matches(t, <-asyncCall(ctx, client, "echo"), context.Canceled, dmring.ErrNotExecuted)
	matches(t, <-asyncCall(background, server, "other"), dmring.ErrNoResponders, dmring.ErrNotExecuted)
	_, err = dmring.Connect(ctx, "ring", dmring.Private())
	matches(t, err, context.Canceled)

	must(t, client.Publish(background, "t", []byte("sent")))
	_, err = sub.Next(ctx)
	matches(t, err, context.Canceled)
	if m, err := sub.Next(background); err != nil || string(m.Data) != "sent" {
		t.Errorf("got %v, %v", m, err)
	}
}

func TestCancellingARunningCall(t *testing.T) {
	server, client := pair(t)
	started := hold(t, server, "slow")

	ctx, cancel := context.WithCancelCause(background)
	result := asyncCall(ctx, client, "slow")
	receive(t, started)
	cancel(errors.New("the user has left"))

	err := receive(t, result)
	matches(t, err, context.Canceled, dmring.ErrOutcomeUnknown)
	if want := `dmring: call "slow": outcome unknown: the user has left`; err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
}

func TestTheDeadlineEndsTheCallAndTheHandlersContext(t *testing.T) {
	server, client := pair(t)
	started := hold(t, server, "slow")

	ctx, cancel := context.WithTimeout(background, 2*time.Second)
	defer cancel()
	result := asyncCall(ctx, client, "slow")

	inHandler := receive(t, started)
	receive(t, inHandler.Done())
	if inHandler.Err() != context.DeadlineExceeded {
		t.Errorf("the handler's context has ended with %v", inHandler.Err())
	}

	err := receive(t, result)
	matches(t, err, context.DeadlineExceeded, syscall.ETIMEDOUT, dmring.ErrOutcomeUnknown)
	if !err.(*dmring.Error).Timeout() {
		t.Error("it is no timeout")
	}
}

func TestAHandlersContextIsItsOwn(t *testing.T) {
	type key struct{}
	server, client := pair(t)
	kept := make(chan context.Context, 1)

	ctx, cancel := context.WithCancel(context.WithValue(background, key{}, "of Serve"))
	must(t, server.Serve(ctx, "s", func(ctx context.Context, r *dmring.Request) ([]byte, error) {
		kept <- ctx
		if len(r.Data) > 0 && ctx.Value(key{}) != nil {
			return nil, errors.New("it has a foreign value")
		}
		if len(r.Data) > 0 {
			return nil, ctx.Err()
		}
		return nil, nil
	}))
	cancel()

	// The context is made at its first use, which may follow the handler's end.
	for _, data := range []string{"used", ""} {
		_, err := client.Call(context.WithValue(background, key{}, "of Call"), "s", []byte(data))
		must(t, err)
		inHandler := <-kept
		if _, has := inHandler.Deadline(); has {
			t.Error("it has a deadline")
		}
		receive(t, inHandler.Done())
	}
}

// A deadline of more than 24 days does not fit into the library's timeout.
func TestAFarDeadline(t *testing.T) {
	server, client := pair(t)
	must(t, server.Serve(background, "s", func(ctx context.Context, _ *dmring.Request) ([]byte, error) {
		if deadline, _ := ctx.Deadline(); time.Until(deadline) < 24*time.Hour {
			return nil, errors.New("the deadline is " + deadline.String())
		}
		return nil, nil
	}))

	ctx, cancel := context.WithTimeout(background, 1<<32*time.Millisecond+time.Minute)
	defer cancel()
	must(t, <-asyncCall(ctx, client, "s"))
}
