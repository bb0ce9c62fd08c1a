// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux || !cgo

package dmring_test

import (
	"errors"
	"strings"
	"testing"

	"dmring.invalid/dmring"
)

func TestConnectSaysWhyItCannotWork(t *testing.T) {
	for _, options := range [][]dmring.ConnectOption{nil, {dmring.Lazy()}, {dmring.Private()}} {
		conn, err := dmring.Connect(t.Context(), "fleet", options...)
		if conn != nil || !errors.Is(err, errors.ErrUnsupported) {
			t.Fatal(conn, err)
		}
		if !strings.Contains(err.Error(), "HTTP gateway") {
			t.Error("no remedy:", err)
		}
	}
}
