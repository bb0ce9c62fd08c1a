// SPDX-License-Identifier: LGPL-2.1-or-later

// These tests cover what is special to Go. What all languages share is in the conformance list.

package dmring_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

// After this time, a test hangs.
const patience = 20 * time.Second

var background = context.Background()

// pair returns two connections to a new ring. The options are the server's.
func pair(t *testing.T, options ...dmring.ConnectOption) (server, client *dmring.Conn) {
	ring := dmringtest.NewRing(t)
	return ring.Connect(options...), ring.Connect()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func receive[T any](t *testing.T, from <-chan T) T {
	t.Helper()
	select {
	case value := <-from:
		return value
	case <-time.After(patience):
		t.Fatal("nothing has arrived")
		panic("not reached")
	}
}

func async(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return result
}

func asyncCall(ctx context.Context, c *dmring.Conn, service string) <-chan error {
	return async(func() error {
		_, err := c.Call(ctx, service, nil)
		return err
	})
}

func echo(_ context.Context, r *dmring.Request) ([]byte, error) {
	r.ReplyHeader = r.Header
	return r.Data, nil
}

// hold offers a service whose handlers announce their contexts, and then wait for the test's end.
func hold(t *testing.T, c *dmring.Conn, service string) <-chan context.Context {
	started, release := make(chan context.Context, 16), make(chan struct{})
	t.Cleanup(func() { close(release) })

	must(t, c.Serve(background, service, func(ctx context.Context, _ *dmring.Request) ([]byte, error) {
		started <- ctx
		<-release
		return nil, nil
	}))
	return started
}

// matches checks that err matches the wanted errors, and no other condition.
func matches(t *testing.T, err error, wanted ...error) {
	t.Helper()
	expected := map[error]bool{
		dmring.ErrNotExecuted: false, dmring.ErrOutcomeUnknown: false, dmring.ErrHandlerFailed: false,
		dmring.ErrNoResponders: false, dmring.ErrGap: false, dmring.ErrLost: false,
		dmring.ErrClosed: false, context.Canceled: false, context.DeadlineExceeded: false,
	}
	for _, target := range wanted {
		expected[target] = true
	}

	for target, isWanted := range expected {
		if errors.Is(err, target) != isWanted {
			t.Errorf("errors.Is(%v, %v) is %v", err, target, !isWanted)
		}
	}

	var own *dmring.Error
	if !errors.As(err, &own) || own.Errno == 0 || own.Op == "" {
		t.Errorf("%#v is no complete *Error", err)
	}
}

type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func captureLog() (dmring.ConnectOption, <-chan string) {
	lines := make(logLines, 16)
	return dmring.Logger(slog.New(slog.NewTextHandler(lines, nil))), lines
}
