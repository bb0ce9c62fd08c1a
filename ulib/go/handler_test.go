// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"dmring.invalid/dmring"
)

func TestAFailedHandlerIsALoggedRefusal(t *testing.T) {
	logger, lines := captureLog()
	server, client := pair(t, logger)
	_, errNoFile := os.Open("/no/such/file")

	for name, c := range map[string]struct {
		fail         func() error
		errno        syscall.Errno
		text, logged string
	}{
		"plain":   {func() error { return errors.New("no paper") }, syscall.EIO, "no paper", "no paper"},
		"errno":   {func() error { return errNoFile }, syscall.ENOENT, "/no/such/file", "/no/such/file"},
		"esrch":   {func() error { return syscall.ESRCH }, syscall.ESRCH, "no such", "no such"},
		"timeout": {func() error { return context.DeadlineExceeded }, syscall.ETIMEDOUT, "deadl", "deadl"},
		"cancel":  {func() error { return context.Canceled }, syscall.ECANCELED, "cancel", "cancel"},
		"panic":   {func() error { panic("oops") }, syscall.EIO, "panic: oops", "handler_test.go"},
		"goexit":  {func() error { runtime.Goexit(); return nil }, syscall.EIO, "Goexit", "Goexit"},
		"nil":     {func() error { return (*fs.PathError)(nil) }, syscall.EIO, "nil pointer", "nil"},
		"bytes":   {func() error { return errors.New("a\xff\x00b") }, syscall.EIO, "a\uFFFD b", "xff"},
		"nested": {func() error { return fmt.Errorf("step 2: %w", <-asyncCall(background, server, "no")) },
			syscall.EREMOTEIO, "step 2", "step 2"},
	} {
		must(t, server.Serve(background, name, func(context.Context, *dmring.Request) ([]byte, error) {
			return nil, c.fail()
		}))

		err := receive(t, asyncCall(background, client, name))
		matches(t, err, dmring.ErrHandlerFailed, c.errno)
		if line := receive(t, lines); !strings.Contains(line, c.logged) ||
			!strings.Contains(line, "service="+name) || !strings.Contains(fmt.Sprint(err), c.text) {
			t.Errorf("%s: got %q, and the log has %q", name, err, line)
		}
	}
}

func TestASubscriptionSurvivesItsHandler(t *testing.T) {
	logger, lines := captureLog()
	reader, sender := pair(t, logger)

	_, err := reader.Subscribe(background, "t", func(_ context.Context, m *dmring.Message) error {
		switch string(m.Data) {
		case "panic":
			panic("oops")
		case "Goexit":
			runtime.Goexit()
		}
		return errors.New(string(m.Data))
	})
	must(t, err)

	for _, data := range []string{"panic", "Goexit", "no paper"} {
		must(t, sender.Publish(background, "t", []byte(data)))
		if line := receive(t, lines); !strings.Contains(line, data) || !strings.Contains(line, "topic=t") {
			t.Errorf("the log has %q for %s", line, data)
		}
	}
}

func TestMessagesBelongToTheirReceiver(t *testing.T) {
	reader, sender := pair(t)
	sub, err := reader.Subscribe(background, "", nil, dmring.Prefix())
	must(t, err)

	const count = 500
	for i := 0; i < count; i++ {
		must(t, sender.Publish(background, fmt.Sprint("t", i/2), fmt.Append(nil, i)))
	}

	var kept []*dmring.Message
	for i := 0; i < count; i++ {
		m, err := sub.Next(background)
		must(t, err)
		m.Data = append(m.Data, bytes.Repeat([]byte("!"), 64)...)
		kept = append(kept, m)
	}

	for i, m := range kept {
		if m.Topic != fmt.Sprint("t", i/2) || strings.TrimRight(string(m.Data), "!") != fmt.Sprint(i) {
			t.Fatalf("message %d is %q on %q", i, m.Data, m.Topic)
		}
	}
}

// cgo rejects a pointer to an object that contains Go pointers, if it inspects that object.
func TestAPayloadMayBePartOfAnyObject(t *testing.T) {
	server, client := pair(t)
	object := &struct {
		pointer *int
		payload [8]byte
	}{pointer: new(int)}

	must(t, server.Serve(background, "s", func(context.Context, *dmring.Request) ([]byte, error) {
		return object.payload[:], nil
	}))
	must(t, client.Broadcast(background, object.payload[:]))
	_, err := client.Call(background, "s", object.payload[:])
	must(t, err)
}

func TestServingAgain(t *testing.T) {
	server, client := pair(t)
	answers := func(text string) dmring.Handler {
		return func(context.Context, *dmring.Request) ([]byte, error) { return []byte(text), nil }
	}
	expect := func(text string) {
		t.Helper()
		if reply, err := client.Call(background, "s", nil); err != nil || string(reply.Data) != text {
			t.Errorf("got %v, %v; want %s", reply, err, text)
		}
	}

	must(t, server.Serve(background, "s", answers("first")))
	matches(t, server.Serve(background, "s", answers("rejected")), syscall.EEXIST)
	expect("first")

	must(t, server.Withdraw(background, "s"))
	matches(t, server.Withdraw(background, "s"), syscall.ENOENT)
	matches(t, <-asyncCall(background, client, "s"), dmring.ErrNoResponders, dmring.ErrNotExecuted)

	must(t, server.Serve(background, "s", answers("second")))
	expect("second")
}

func TestMisuseIsAnError(t *testing.T) {
	a, b := pair(t)
	ignore := func(context.Context, *dmring.Message) error { return nil }
	handled, err := a.Subscribe(background, "t", ignore)
	must(t, err)

	_, errNext := handled.Next(background)
	_, errGap := a.Subscribe(background, "t", nil, dmring.OnGap(func(context.Context, error) error { return nil }))
	_, errName := dmring.Connect(background, "a\x00b", dmring.Private())
	_, errLimit := dmring.Connect(background, "a", dmring.Private(), dmring.Backlog(-1))
	for _, err := range []error{errNext, errGap, errName, errLimit, a.Flush(background, b.Mark()),
		a.Publish(background, "", nil), a.Serve(background, "s", nil), a.Serve(background, "s\x00", echo)} {
		matches(t, err, syscall.EINVAL)
	}

	must(t, a.Serve(background, "s", echo))
	matches(t, <-asyncCall(background, b, "s\x00t"), syscall.EINVAL, dmring.ErrNotExecuted)
}
