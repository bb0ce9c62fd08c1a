// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"errors"
	"strings"
	"syscall"
)

// A refusal is what a caller learns of a handler's error.
type refusal struct {
	errno    syscall.Errno
	code     string
	text     string
	header   Header
	isNested bool
}

// refuse logs first, so that a drain also waits for the record.
func (c *Conn) refuse(in *invocation, service string, err error) {
	// The methods of an error are the program's code too. They panic for a nil pointer.
	var r refusal
	if failure := runHandler(func() error { r = refusalFor(err); return nil }); failure != nil {
		r = refusalFor(failure)
	}
	r.header = sendOptions{header: in.request.ReplyHeader}.with(r.header).header

	// No caller sees the answer to a one-way request.
	if r.errno != errnoApplication || in.request.OneWay {
		c.logFailure(&in.ctx, err, "service", service)
	}

	if invalid := c.sendRefusal(in, r); invalid != nil {
		invalid.Text += "; the handler's error was: " + r.text
		in.request.ReplyHeader = nil
		c.refuse(in, service, invalid.in("reply", service))
	}
}

// sendRefusal fails only for a code or headers that are invalid.
func (c *Conn) sendRefusal(in *invocation, r refusal) *Error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.isClosed {
		return nil
	}
	return c.mux.refuse(in.capability, r)
}

func refusalFor(err error) refusal {
	r := refusal{errno: syscall.EIO, text: err.Error()}

	if answer := ownApplicationError(err); answer != nil {
		// The code travels by itself, and the texts of the wrappers stay.
		text := strings.Replace(r.text, answer.Error(), answer.Text, 1)
		if answer.Text == "" {
			text = strings.TrimSuffix(text, ": ")
		}
		return refusal{errno: errnoApplication, code: answer.Code, text: text, header: answer.Header}
	}

	var own *Error
	switch {
	case errors.As(err, &own):
		r.errno, r.isNested = own.Errno, own.Outcome != nil
	case errors.As(err, &r.errno):
	case errors.Is(err, context.DeadlineExceeded):
		r.errno = syscall.ETIMEDOUT
	case errors.Is(err, context.Canceled):
		r.errno = syscall.ECANCELED
	}
	return r
}

// ownApplicationError is errors.AsType, but it does not look into the error of a nested call.
func ownApplicationError(err error) *ApplicationError {
	switch e := err.(type) {
	case *ApplicationError:
		return e
	case *Error:
		return nil
	case interface{ Unwrap() error }:
		return ownApplicationError(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			if answer := ownApplicationError(inner); answer != nil {
				return answer
			}
		}
	}
	return nil
}
