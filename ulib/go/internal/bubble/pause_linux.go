// SPDX-License-Identifier: LGPL-2.1-or-later

package bubble

import "syscall"

// Pause sleeps for up to a millisecond of real time. The bubble's clock stands still meanwhile.
func Pause() {
	_ = syscall.Nanosleep(&syscall.Timespec{Nsec: 1e6}, nil) // a signal only shortens it
}
