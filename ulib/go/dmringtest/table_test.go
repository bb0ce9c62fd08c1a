// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest_test

import (
	"errors"
	"testing"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func TestTablesAreSeparateAndOutliveTheirHandles(t *testing.T) {
	ring := dmringtest.NewRing(t)
	own, err := dmring.OpenTable(t.Context(), ring.TableName(), dmring.Private())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := own.Put(t.Context(), "k", []byte("v")); err != nil {
		t.Fatal(err)
	}
	own.Close()

	if value, err := ring.OpenTable().Get(t.Context(), "k"); string(value) != "v" {
		t.Errorf("the same table has %q: %v", value, err)
	}
	_, err = dmringtest.NewRing(t).OpenTable().Get(t.Context(), "k")
	if !errors.Is(err, dmring.ErrNotFound) {
		t.Error("in another table:", err)
	}
}
