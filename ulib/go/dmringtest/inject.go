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

	name := (*C.char)(unsafe.Pointer(unsafe.StringData(ring + "\x00")))
	if C.dmring_inject(name, faults[fault]) != 0 {
		return errors.New("dmringtest: " + C.GoString(C.dmring_why()))
	}
	return nil
}
