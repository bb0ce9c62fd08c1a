// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"context"
	"runtime"
	"testing"

	"dmring.invalid/dmring"
)

func liveBytes() int {
	var memory runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&memory)
	return int(memory.HeapAlloc)
}

// expectSmall keeps the small payload that each round returns, as a cache would.
func expectSmall(t *testing.T, round func() []byte) {
	before := liveBytes()
	var kept [][]byte
	for i := 0; i < 200; i++ {
		kept = append(kept, round())
	}

	if grown := liveBytes() - before; grown > 2<<20 {
		t.Errorf("%d small payloads hold %d bytes", len(kept), grown)
	}
	runtime.KeepAlive(kept)
}

func TestAMessageDoesNotHoldItsNeighbours(t *testing.T) {
	sender, receiver := pair(t)
	sub, err := receiver.Subscribe(background, "t", nil)
	must(t, err)

	expectSmall(t, func() (small []byte) {
		sizes := []int{8000, 8000, 1, 8000, 8000}
		for _, size := range sizes {
			must(t, sender.Publish(background, "t", make([]byte, size)))
		}
		for range sizes {
			m, err := sub.Next(background)
			must(t, err)
			if len(m.Data) == 1 {
				small = m.Data
			}
		}
		return small
	})
}

func TestARequestDoesNotHoldItsNeighbours(t *testing.T) {
	server, client := pair(t)
	requests := make(chan []byte, 32)
	must(t, server.Serve(background, "s", func(_ context.Context, r *dmring.Request) ([]byte, error) {
		requests <- r.Data
		return nil, nil
	}))

	expectSmall(t, func() (small []byte) {
		sizes := []int{30000, 30000, 30000, 1, 30000, 30000, 30000}
		var calls []<-chan error
		for _, size := range sizes {
			data := make([]byte, size)
			calls = append(calls, async(func() error {
				_, err := client.Call(background, "s", data)
				return err
			}))
		}
		for _, call := range calls {
			must(t, receive(t, call))
			if data := receive(t, requests); len(data) == 1 {
				small = data
			}
		}
		return small
	})
}
