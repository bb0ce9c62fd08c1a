// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest

import (
	"context"

	"dmring.invalid/dmring"
)

// NewCache returns a new cache on the ring, which logs to the test, and is closed when the test
// ends. It stops the test if it fails, so call it from the test's goroutine.
func NewCache[K comparable, V any](r *Ring, topic string, loader func(context.Context, K) (V, error),
	options ...dmring.CacheOption) *dmring.Cache[K, V] {
	r.t.Helper()

	defaults := []dmring.CacheOption{dmring.Private(), dmring.Logger(r.logger)}
	cache, err := dmring.NewCache(r.Name, topic, loader, append(defaults, options...)...)
	if err != nil {
		r.t.Fatal(err)
	}

	r.t.Cleanup(func() { cache.Close() })
	return cache
}
