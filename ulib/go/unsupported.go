// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux || !cgo

package dmring

// Go has no #error, but the compiler quotes this constant in its error message.
const _ int = "dmring needs Linux and cgo (CGO_ENABLED=1 and a C compiler). " +
	"Other programs use the HTTP gateway or the Redis gateway; see ringapp(1)."
