// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux || !cgo

package dmring

import (
	"os"
	"runtime"
	"syscall"
	"time"
)

// This file replaces those that call C, so that the others compile everywhere. Opening fails, so no
// constant is used, and no method runs. A field of a function type stands for a method.

func unsupportedError() *Error {
	reason := "it needs Linux, and this is " + runtime.GOOS + "; run the program in a Linux container"
	if runtime.GOOS == "linux" {
		reason = "this program was built without cgo; build it with CGO_ENABLED=1 and a C compiler"
	}

	return &Error{Errno: syscall.ENOTSUP, Text: "dmring cannot work here: " + reason +
		", or use the HTTP gateway or the Redis gateway; see ringapp(1)"}
}

func openMux(string, *connectOptions) (*mux, *Error) { return nil, unsupportedError() }

func isOneWay(uint64) bool { return false }

func (*batch) next() record { return record{} }

const (
	flagNoEcho = iota
	flagSendOnly
	flagLossy
	flagConfirms
	defaultCloseTimeout
	flagPrefix
	flagConfirm
	flagIdempotent
	flagOneWay
	flagEach
	flagPipelined
	recordGap
	recordReady
	recordResult
	recordRequest
	recordState
	recordEnd
	stateAttached
	errnoApplication
	outcomeNotExecuted
	outcomeUnknown
	outcomeHandlerFailed
)

type muxPosition struct{}

type mux struct {
	linger      func(time.Duration) *Error
	close       func() *Error
	setOffer    func(string, bool, int) *Error
	awaitOffers func(uint64) (bool, *Error)
	hasService  func(string) bool
	pollable    func() (*os.File, error)
	hasQuorum   func() bool
	read        func() (batch, bool, *Error)
	take        func(uint64) batch
	subscribe   func(uint64, string, bool, uint) (bool, *Error)
	unsubscribe func(uint64, int)
	publish     func(uint64, string, bool, []byte, sendOptions) (bool, *Error)
	position    func() muxPosition
	flush       func(uint64, muxPosition) (bool, *Error)
	call        func(uint64, string, []byte, sendOptions, time.Time) (bool, *Error)
	cancel      func(uint64)
	expire      func(uint64)
	reply       func(uint64, []byte, Header) *Error
	refuse      func(uint64, refusal) *Error
	drain       func(time.Duration)
}
