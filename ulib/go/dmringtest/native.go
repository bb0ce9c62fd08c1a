// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build linux && cgo

package dmringtest

/*
#cgo pkg-config: dmring

#include <dmring.h>
#include <dmring_testing.h>
*/
import "C"

import (
	"errors"
	"runtime"
	"strings"
	"unsafe"
)

var faults = map[Fault]C.int{
	Gap:         C.DMRING_FAULT_GAP,
	LostMessage: C.DMRING_FAULT_LOST_MESSAGE,
	NoQuorum:    C.DMRING_FAULT_NO_QUORUM,
	Recovery:    C.DMRING_FAULT_RECOVERY,
}

func inject(ring string, fault Fault) error {
	// The error message belongs to the thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	return errorOf(C.dmring_inject(text(ring), faults[fault]))
}

func declareGroup(ring, service, topic string, isPrefix bool) error {
	if strings.ContainsRune(service, 0) {
		return errors.New("dmringtest: the service name has a NUL character")
	}

	var flags C.uint
	if isPrefix {
		flags = C.DMRING_PREFIX
	}

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	return errorOf(C.dmring_declare_group(text(ring), text(service), unsafe.Pointer(text(topic)),
		C.size_t(len(topic)), flags))
}

func clearGroups(ring string) {
	C.dmring_clear_groups(text(ring))
}

func text(s string) *C.char {
	return (*C.char)(unsafe.Pointer(unsafe.StringData(s + "\x00")))
}

// errorOf needs the thread of the call that has returned result.
func errorOf(result C.int) error {
	if result != 0 {
		return errors.New("dmringtest: " + C.GoString(C.dmring_why()))
	}
	return nil
}
