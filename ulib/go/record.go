// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import "syscall"

// A record is a struct dmring_mux_record. Its slices point into its batch.
type record struct {
	kind                int
	id                  uint64
	errno               syscall.Errno
	value               int
	name, headers, data []byte
}

// A batch is a sequence of records.
type batch []byte

// clone gives b its own memory. A program that keeps a payload must not keep a whole batch alive.
func clone(b []byte) []byte {
	return append([]byte{}, b...)
}
