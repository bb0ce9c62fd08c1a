// SPDX-License-Identifier: LGPL-2.1-or-later

// Package resources tests what the Go package needs and leaves behind, on dmring-host.
package resources

// #include <malloc.h>
import "C"

// cHeap returns the bytes that malloc has given out. A test file cannot use cgo.
func cHeap() int {
	info := C.mallinfo2()
	return int(info.uordblks + info.hblkhd)
}
