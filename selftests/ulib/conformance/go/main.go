// SPDX-License-Identifier: GPL-2.0-only

// The conformance driver for Go. ../README.md describes the protocol, which this file implements.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"log/slog"
	"os"
	"sync"
	"syscall"

	"dmring.invalid/dmring"
)

type command struct {
	ID, Conn, Target, In int
	Op                   string
	Timeout              *int64

	Ring                 string
	Lazy, Lossy, Private bool
	NoEcho               bool `json:"no_echo"`
	SendOnly             bool `json:"send_only"`
	MaxRequests          int  `json:"max_requests"`
	Backlog              int
	Confirms, Watch      bool
	CloseTimeout         *int64 `json:"close_timeout"`

	Topic                 *[]byte
	Data                  []byte
	Headers               dmring.Header
	Confirm, Prefix, Poll bool
	Manual                bool
	Count, Head           *int
	Size, Hold, Skip      int

	Service                       string
	Idempotent, Each, Cancellable bool
	OneWay                        bool `json:"one_way"`
	Pipelined                     bool

	Expire  bool
	Code    string
	Value   string
	Fail    *string
	Errno   syscall.Errno
	Rethrow bool

	tableFields

	cacheFields

	cancelled context.Context // ends at "cancel"
	cancel    context.CancelFunc
}

// An object is a line of output.
type object map[string]any

var output sync.Mutex

func emit(o object) {
	output.Lock()
	defer output.Unlock()

	if err := json.NewEncoder(os.Stdout).Encode(o); err != nil {
		log.Fatal(err)
	}
}

func emitResult(cmd *command, result object, err error) {
	if result == nil {
		result = object{}
	}
	if err != nil {
		result["error"] = describe(err)
	}

	result["id"] = cmd.ID
	emit(result)
}

func describe(err error) object {
	fields := object{"text": err.Error(), "errno": errnoOf(err), "kind": kindOf(err)}

	if e, isAnswer := errors.AsType[*dmring.ApplicationError](err); isAnswer {
		fields["application"] = true
		fields["code"], fields["reason"], fields["headers"] = e.Code, e.Text, e.Header
	} else if e, isOurs := errors.AsType[*dmring.Error](err); isOurs {
		fields["code"], fields["reason"], fields["headers"] = e.Code, e.Text, e.Header
	}
	return fields
}

func errnoOf(err error) (errno syscall.Errno) {
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return syscall.ETIMEDOUT
	case errors.Is(err, context.Canceled):
		return syscall.ECANCELED
	}

	errors.As(err, &errno)
	return errno
}

// kindOf joins the names, so that a case fails if an error is of two kinds.
func kindOf(err error) (kind string) {
	for name, target := range map[string]error{"not_executed": dmring.ErrNotExecuted,
		"unknown": dmring.ErrOutcomeUnknown, "handler": dmring.ErrHandlerFailed,
		"conflict": dmring.ErrConflict, "unavailable": dmring.ErrUnavailable,
		"lock_lost": dmring.ErrLockLost, "key_in_use": dmring.ErrKeyInUse,
		"history_lost": dmring.ErrHistoryLost} {
		if errors.Is(err, target) {
			kind += name
		}
	}
	return kind
}

type logEvents struct{}

func (logEvents) Write(line []byte) (int, error) {
	emit(object{"event": "log", "text": string(line)})
	return len(line), nil
}

func main() {
	slog.SetDefault(slog.New(slog.NewTextHandler(logEvents{}, nil)))
	log.SetOutput(os.Stderr)
	emit(object{"lacks": object{}})

	for input := json.NewDecoder(os.Stdin); ; {
		cmd := new(command)
		if err := input.Decode(cmd); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		start(cmd)
	}
}
