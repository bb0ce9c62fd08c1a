// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"strings"
	"time"
)

// A Reply is the answer to a call. It belongs to the caller.
type Reply struct {
	Header Header // nil if there are no headers
	Data   []byte
}

// Call sends a request of up to 1 MiB to the least busy server of a service, and waits for the
// reply. That server may be this connection. The data is copied.
//
// The deadline of ctx travels with the request, so a handler that passes its own context to a call
// passes on the time that is left. For a call that must run in any case, such as a refund, use
// [context.WithoutCancel]. When ctx ends, a request that still waits never runs. A running handler
// is not told of a cancellation. After a deadline, Call waits about 20 ms for the ring to say
// whether the request has run.
//
// Every error matches one of [ErrNotExecuted], [ErrOutcomeUnknown] and [ErrHandlerFailed].
// The last one may wrap an [ApplicationError].
func (c *Conn) Call(ctx context.Context, service string, data []byte,
	options ...CallOption) (*Reply, error) {
	var o sendOptions
	for _, option := range options {
		o = option.applyToCall(o)
	}
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline {
		deadline = time.Time{}
	}

	op, err := c.begin(ctx, func(id uint64) (bool, *Error) {
		return c.mux.call(id, service, data, o, deadline)
	})
	if err != nil {
		err.Outcome = ErrNotExecuted
		return nil, err.in("call", service)
	}

	res := c.wait(ctx, op, true)
	if res.err != nil {
		return nil, callError(res, service).in("call", service)
	}
	return &Reply{Header: parseHeader(res.headers), Data: res.data}, nil
}

func callError(res result, service string) *Error {
	e := res.err
	e.Outcome = outcomeError(res.outcome)
	if e.Outcome != ErrHandlerFailed {
		e.Text = causeIn(e.Text, service)
		return e
	}

	e.Code, e.Header = res.code, parseHeader(res.headers)
	if e.Errno == errnoApplication {
		e.condition = &ApplicationError{Code: e.Code, Text: e.Text, Header: e.Header}
	}
	if e.Code != "" {
		e.Errno = 0
	}
	return e
}

// causeIn removes the service and the outcome from a message of libdmring. An Error adds them.
func causeIn(message, service string) string {
	if _, rest, isNamed := strings.Cut(message, `request to service "`+service+`" `); isNamed {
		message = strings.TrimPrefix("the request "+rest, "the request failed: ")
	}
	return strings.Replace(message, "; the outcome is unknown", "", 1)
}

func outcomeError(outcome int) error {
	switch outcome {
	case outcomeNotExecuted:
		return ErrNotExecuted
	case outcomeHandlerFailed:
		return ErrHandlerFailed
	}
	return ErrOutcomeUnknown
}
