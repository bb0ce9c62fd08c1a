// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest

import (
	"context"

	"dmring.invalid/dmring"
)

// TableName returns the name of the ring's table, which starts empty and lasts until the test ends.
// Code that opens it by itself also needs [dmring.Private]. For another table, make another Ring.
func (r *Ring) TableName() string {
	r.t.Helper()

	name := r.Name + "-table"
	r.keepTable.Do(func() { r.openTable(name) })
	return name
}

// OpenTable returns a new handle of the ring's table, under the rules of [Ring.Connect]. To make a
// holder lose its lock, delete the lock's key.
func (r *Ring) OpenTable(options ...dmring.TableOption) *dmring.Table {
	r.t.Helper()
	return r.openTable(r.TableName(), options...)
}

func (r *Ring) openTable(name string, options ...dmring.TableOption) *dmring.Table {
	r.t.Helper()

	defaults := []dmring.TableOption{dmring.Private(), dmring.Logger(r.logger)}
	table, err := dmring.OpenTable(context.Background(), name, append(defaults, options...)...)
	if err != nil {
		r.t.Fatal(err)
	}

	r.t.Cleanup(func() { table.Close() })
	return table
}
