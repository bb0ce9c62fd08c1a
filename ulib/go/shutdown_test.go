// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func TestCloseEndsAllWaits(t *testing.T) {
	server, client := pair(t)
	started := hold(t, server, "slow")
	sub, err := client.Subscribe(background, "t", nil)
	must(t, err)

	next := func() error {
		_, err := sub.Next(background)
		return err
	}
	call, first, second := asyncCall(background, client, "slow"), async(next), async(next)
	inHandler := receive(t, started)
	must(t, client.Err())

	must(t, client.Close())
	matches(t, receive(t, call), dmring.ErrClosed, dmring.ErrOutcomeUnknown)
	matches(t, receive(t, first), dmring.ErrClosed)
	matches(t, receive(t, second), dmring.ErrClosed)
	matches(t, <-asyncCall(background, client, "slow"), dmring.ErrClosed, dmring.ErrNotExecuted)
	matches(t, client.Drain(background), dmring.ErrClosed)
	matches(t, client.Err(), dmring.ErrClosed)
	receive(t, client.Done())

	must(t, server.Close())
	receive(t, inHandler.Done())
	if cause := context.Cause(inHandler); cause != dmring.ErrClosed {
		t.Errorf("the handler's context has ended with %v", cause)
	}
}

// users returns a function for each use of a connection.
func users(c *dmring.Conn) []func() error {
	return []func() error{
		func() error { return c.Publish(background, "t", []byte("x"), dmring.Header{"a": "b"}) },
		func() error { return c.Flush(background, c.Mark()) },
		func() error { return <-asyncCall(background, c, "echo") },
		func() error {
			c.State()
			return errors.Join(c.Serve(background, "s", echo), c.Withdraw(background, "s"))
		},
		func() error {
			sub, err := c.Subscribe(background, "t", nil)
			if err != nil {
				return err
			}
			defer sub.Unsubscribe()

			_, err = sub.Next(background)
			return err
		},
	}
}

func TestCloseUnderConcurrentUse(t *testing.T) {
	for round := 0; round < 50; round++ {
		c := dmringtest.NewRing(t).Connect()
		must(t, c.Serve(background, "echo", echo))

		var running sync.WaitGroup
		var results []<-chan error
		for _, use := range users(c) {
			use := use
			running.Add(1)
			results = append(results, async(func() error {
				err := use()
				running.Done()
				for err == nil {
					err = use()
				}
				return err
			}))
		}

		running.Wait()
		closes := []<-chan error{async(c.Close), async(c.Close)}
		for _, result := range results {
			if err := receive(t, result); !errors.Is(err, dmring.ErrClosed) {
				t.Fatal(err)
			}
		}
		for _, result := range closes {
			must(t, receive(t, result))
		}
	}
}

func TestHandlersMayShutDown(t *testing.T) {
	for name, shutDown := range map[string]func(context.Context, *dmring.Conn) error{
		"drain":             func(ctx context.Context, c *dmring.Conn) error { return c.Drain(ctx) },
		"drain without ctx": func(_ context.Context, c *dmring.Conn) error { return c.Drain(background) },
		"drain elsewhere": func(ctx context.Context, c *dmring.Conn) error {
			return <-async(func() error { return c.Drain(ctx) })
		},
		"close": func(_ context.Context, c *dmring.Conn) error { return c.Close() },
	} {
		for _, kind := range []string{"request", "message"} {
			t.Run(fmt.Sprint(name, " in ", kind), func(t *testing.T) {
				shutDownIn(t, kind, shutDown, name != "close")
			})
		}
	}
}

func shutDownIn(t *testing.T, kind string, shutDown func(context.Context, *dmring.Conn) error,
	isDrain bool) {
	server, client := pair(t)
	returned := make(chan error, 1)

	var err error
	if kind == "request" {
		must(t, server.Serve(background, "s", func(ctx context.Context, _ *dmring.Request) ([]byte, error) {
			returned <- shutDown(ctx, server)
			return nil, nil
		}))
		err = receive(t, asyncCall(background, client, "s"))
	} else {
		_, err = server.SubscribeBroadcast(background, func(ctx context.Context, _ *dmring.Message) error {
			returned <- shutDown(ctx, server)
			return nil
		})
		must(t, errors.Join(err, client.Broadcast(background, nil)))
	}

	must(t, receive(t, returned))
	receive(t, server.Done())
	if isDrain {
		must(t, errors.Join(err, server.Err()))
	}
}

func TestAHandlerWaitsForTheDrainOfAnotherConnection(t *testing.T) {
	server, other := pair(t)
	must(t, server.Serve(background, "s", func(ctx context.Context, _ *dmring.Request) ([]byte, error) {
		err := other.Drain(ctx)
		select {
		case <-other.Done():
			return nil, err
		default:
			return nil, errors.New("the other connection is still open")
		}
	}))

	must(t, receive(t, asyncCall(background, server, "s")))
}

func TestARequestsDeadlineDoesNotLimitTheDrain(t *testing.T) {
	server, client := pair(t)
	must(t, server.Serve(background, "s", func(ctx context.Context, _ *dmring.Request) ([]byte, error) {
		<-ctx.Done()
		err := server.Drain(ctx)

		// A drain without time would end now.
		select {
		case <-server.Done():
		case <-time.After(100 * time.Millisecond):
		}
		return nil, err
	}))

	ctx, cancel := context.WithTimeout(background, 2*time.Second)
	defer cancel()
	receive(t, asyncCall(ctx, client, "s"))
	receive(t, server.Done())
	must(t, server.Err())
}

func TestADrainThatTimesOutCancelsTheHandlers(t *testing.T) {
	server, client := pair(t)
	started := hold(t, server, "slow")
	call := asyncCall(background, client, "slow")
	inHandler := receive(t, started)

	ctx, cancel := context.WithTimeout(background, 10*time.Millisecond)
	defer cancel()
	matches(t, server.Drain(ctx), context.DeadlineExceeded)

	receive(t, inHandler.Done())
	matches(t, server.Err(), context.DeadlineExceeded)
	matches(t, receive(t, call), dmring.ErrOutcomeUnknown)
}

// This is how the goroutines of an errgroup end after a signal.
func TestADrainReportsWhatACancelledReaderHasLeft(t *testing.T) {
	reader, sender := pair(t)
	sub, err := reader.Subscribe(background, "t", nil)
	must(t, err)
	publishAll(t, sender, reader, 200)

	ctx, cancel := context.WithCancel(background)
	for range 21 {
		_, err = sub.Next(ctx)
		must(t, err)
	}
	cancel()
	_, err = sub.Next(ctx)
	matches(t, err, context.Canceled)

	err = receive(t, async(func() error { return reader.Drain(background) }))
	matches(t, err, dmring.ErrDiscarded)
	says(t, err, `179 unread messages, first those of topic "t"`)
}

// A fast reader's batches grow, and two neighbouring messages cannot both end one.
func TestADrainDoesNotWaitForABusyReaderThatCallsIt(t *testing.T) {
	const sent = 3000

	for _, read := range []int{2000, 2001} {
		reader, sender := pair(t)
		sub, err := reader.Subscribe(background, "t", nil)
		must(t, err)
		publishAll(t, sender, reader, sent)

		err = receive(t, async(func() error {
			for range read {
				if _, err := sub.Next(background); err != nil {
					return err
				}
			}
			return reader.Drain(background)
		}))
		matches(t, err, dmring.ErrDiscarded)
		says(t, err, fmt.Sprint(sent-read, " unread messages"))
	}
}

func TestADrainWaitsForTheSuccessorOfABusyReader(t *testing.T) {
	reader, sender := pair(t)
	sub, err := reader.Subscribe(background, "t", nil)
	must(t, err)
	publishAll(t, sender, reader, 3000)

	for range 2000 {
		_, err = sub.Next(background)
		must(t, err)
	}
	must(t, receive(t, async(func() error {
		_, err := sub.Next(background)
		return err
	})))

	ctx, cancel := context.WithTimeout(background, 500*time.Millisecond)
	defer cancel()
	matches(t, reader.Drain(ctx), context.DeadlineExceeded)
}

func TestADrainReportsASubscriptionThatWasNeverRead(t *testing.T) {
	reader, sender := pair(t)
	_, err := reader.Subscribe(background, "t", nil)
	must(t, err)
	publishAll(t, sender, reader, 3)

	err = reader.Drain(background)
	matches(t, err, dmring.ErrDiscarded)
	says(t, err, "3 unread messages")
}

// publishAll returns when the reader has received count messages of the topic "t".
func publishAll(t *testing.T, sender, reader *dmring.Conn, count int) {
	witness, err := reader.Subscribe(background, "t", nil)
	must(t, err)
	defer witness.Unsubscribe()

	for range count {
		must(t, sender.Publish(background, "t", nil))
		_, err = witness.Next(background)
		must(t, err)
	}
}

func says(t *testing.T, err error, text string) {
	t.Helper()
	if !strings.Contains(err.Error(), text) {
		t.Errorf("%q lacks %q", err, text)
	}
}

func TestADrainWaitsForAReaderThatHasReturned(t *testing.T) {
	reader, sender := pair(t)
	sub, err := reader.Subscribe(background, "t", nil)
	must(t, errors.Join(err, sender.Publish(background, "t", nil)))

	ctx, cancel := context.WithCancel(background)
	cancel()
	_, err = sub.Next(ctx)
	matches(t, err, context.Canceled)
	_, err = sub.Next(background)
	must(t, err)

	ctx, cancel = context.WithTimeout(background, 500*time.Millisecond)
	defer cancel()
	matches(t, receive(t, async(func() error { return reader.Drain(ctx) })),
		context.DeadlineExceeded)
	receive(t, reader.Done())
	says(t, reader.Err(), `the reader of topic "t"`)
}
