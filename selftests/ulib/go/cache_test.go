// SPDX-License-Identifier: LGPL-2.1-or-later

package resources

import (
	"context"
	"errors"
	"testing"

	"dmring.invalid/dmring"
)

// useCache closes the cache while some of its callers are still busy.
func useCache(t *testing.T, callers int) {
	load := func(_ context.Context, key int) (int, error) { return key, nil }
	cache, err := dmring.NewCache("news", "t", load)
	must(t, err)

	use := func(key int) error {
		if _, err := cache.Get(background, key); err != nil {
			return err
		}
		return cache.Invalidate(background, key)
	}
	must(t, together(callers, use)())

	wait := together(callers, use)
	must(t, cache.Close())
	if err := wait(); err != nil && !errors.Is(err, dmring.ErrClosed) {
		t.Fatal(err)
	}
}

func TestCachesLeakNothing(t *testing.T) {
	useCache(t, 1000)
	before := measure(t)

	for range 50 {
		useCache(t, 20)
	}
	expectNoGrowth(t, before, 256<<10, 64<<10)
}
