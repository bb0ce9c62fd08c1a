// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"syscall"
	"testing"
	"time"

	"dmring.invalid/dmring"
)

var errNotFound = &dmring.ApplicationError{Code: "NOT_FOUND"}

func failWith(t *testing.T, c *dmring.Conn, name string, failure error) error {
	must(t, c.Serve(background, name, func(_ context.Context, r *dmring.Request) ([]byte, error) {
		r.ReplyHeader = dmring.Header{"a": "1", "b": "1"}
		return nil, failure
	}))

	_, err := c.Call(background, name, nil)
	return err
}

func TestAWrappedApplicationErrorMatchesItsSentinel(t *testing.T) {
	c, _ := pair(t)
	err := failWith(t, c, "stock", fmt.Errorf("item 7: %w",
		&dmring.ApplicationError{Code: "NOT_FOUND", Text: "gone", Header: dmring.Header{"b": "2"}}))

	got, _ := errors.AsType[*dmring.ApplicationError](err)
	_, hasErrno := errors.AsType[syscall.Errno](err)
	if got == nil || !maps.Equal(got.Header, dmring.Header{"a": "1", "b": "2"}) || hasErrno ||
		!errors.Is(err, errNotFound) || !errors.Is(err, dmring.ErrHandlerFailed) ||
		errors.Is(err, &dmring.ApplicationError{Code: "BUSY"}) ||
		err.Error() != `dmring: call "stock": NOT_FOUND: item 7: gone` {
		t.Errorf("got %q with %#v", err, got)
	}
}

func TestOnlyAnExtractedApplicationErrorIsForwarded(t *testing.T) {
	logger, lines := captureLog()
	c, _ := pair(t, logger)
	nested := failWith(t, c, "inner", errNotFound)
	extracted, _ := errors.AsType[*dmring.ApplicationError](nested)

	for name, own := range map[string]error{
		"extracted": extracted,
		"joined":    errors.Join(nested, errNotFound),
	} {
		if err := failWith(t, c, name, own); !errors.Is(err, errNotFound) {
			t.Errorf("%s: got %q", name, err)
		}
	}

	err := failWith(t, c, "wrapped", fmt.Errorf("step 2: %w", nested))
	matches(t, err, dmring.ErrHandlerFailed, syscall.EREMOTEIO)
	line := receive(t, lines)
	if errors.Is(err, errNotFound) || !strings.Contains(line, "service=wrapped") {
		t.Errorf("got %q, and the log has %q", err, line)
	}
}

func TestAnInvalidApplicationErrorIsALoggedFailure(t *testing.T) {
	logger, lines := captureLog()
	c, _ := pair(t, logger)

	for name, invalid := range map[string]*dmring.ApplicationError{
		"code":   {Code: "not found", Text: "gone"},
		"header": {Code: "NOT_FOUND", Text: "gone", Header: dmring.Header{"a": "\n"}},
	} {
		err := failWith(t, c, name, invalid)
		matches(t, err, dmring.ErrHandlerFailed, syscall.EINVAL)
		line := receive(t, lines)
		if !strings.Contains(line, "invalid") || !strings.Contains(err.Error(), "gone") {
			t.Errorf("%s: got %q, and the log has %q", name, err, line)
		}
	}
}

func TestTheErrorOfACallSaysEachThingOnce(t *testing.T) {
	c, _ := pair(t)
	_, err := c.Call(background, "missing", nil)
	if err.Error() != `dmring: call "missing": not executed: nobody serves this service` {
		t.Errorf("got %q", err)
	}

	must(t, c.Serve(background, "slow", func(context.Context, *dmring.Request) ([]byte, error) {
		<-t.Context().Done()
		return nil, nil
	}))
	ctx, cancel := context.WithTimeout(background, 50*time.Millisecond)
	defer cancel()

	_, err = c.Call(ctx, "slow", nil)
	if text := err.Error(); strings.Count(text, "slow") != 1 || strings.Count(text, "unknown") > 1 {
		t.Errorf("got %q", text)
	}
}
