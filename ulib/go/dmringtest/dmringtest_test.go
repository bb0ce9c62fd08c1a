// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest_test

import (
	"context"
	"errors"
	"testing"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func TestRingsAreSeparateAndEndWithTheirTest(t *testing.T) {
	ctx := context.Background()
	var server *dmring.Conn

	t.Run("inner", func(t *testing.T) {
		ring := dmringtest.NewRing(t)
		server = ring.Connect()
		err := server.Serve(ctx, "s", func(context.Context, *dmring.Request) ([]byte, error) {
			return nil, nil
		})
		if err != nil {
			t.Fatal(err)
		}

		if _, err := ring.Connect().Call(ctx, "s", nil); err != nil {
			t.Error("on the same ring:", err)
		}
		_, err = dmringtest.NewRing(t).Connect().Call(ctx, "s", nil)
		if !errors.Is(err, dmring.ErrNoResponders) {
			t.Error("on another ring:", err)
		}
	})

	if !errors.Is(server.Err(), dmring.ErrClosed) {
		t.Error("the connection has outlived its test")
	}
}
