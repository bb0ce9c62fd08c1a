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
	sender              *Sender
}

// A Sender is the process that has sent a message or a request. The kernel or dmring-host vouches
// for it. The IDs are those of the initial namespaces of its host.
type Sender struct {
	PID, UID, GID uint32
	Node          uint32 // the node ID of its host
}

// A batch is a sequence of records.
type batch []byte

func (b batch) countMessages() (count int) {
	for len(b) > 0 {
		if b.next().kind != recordGap {
			count++
		}
	}
	return count
}

// clone gives b its own memory. A program that keeps a payload must not keep a whole batch alive.
func clone(b []byte) []byte {
	return append([]byte{}, b...)
}
