// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux

package bubble

// Pause is never called, because no connection opens on this system.
func Pause() {}
