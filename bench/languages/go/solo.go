// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"sync/atomic"

	"dmring.invalid/dmring"
)

const (
	keyFormat = "entry/%010d" // BENCH_KEY
	cacheKeys = 1000          // BENCH_CACHE_KEYS
)

// A solo is the work of a case without receivers.
type solo struct {
	do    func(i int64)
	close func()
}

func (e *end) openSolo() solo {
	switch e.work {
	case "connect":
		return solo{func(int64) { e.reconnect() }, func() {}}
	case "hit":
		return openCache(e.address)
	}
	return e.openTable()
}

func (e *end) reconnect() {
	s, err := e.dial(e.address)
	must(err)
	must(s.subscribe(topic, func([]byte) {}))
	s.close()
}

func (e *end) openTable() solo {
	ctx, key := context.Background(), fmt.Sprintf(keyFormat, 0)
	value := bytes.Repeat([]byte("v"), int(e.size))
	table, err := dmring.OpenTable(ctx, e.address)
	must(err)

	put := func(i int64) {
		binary.LittleEndian.PutUint64(value, uint64(i))
		_, err := table.Put(ctx, key, value)
		must(err)
	}
	get := func(int64) {
		found, err := table.Get(ctx, key)
		must(err)
		if !bytes.Equal(found, value) {
			log.Fatal("a read has returned the wrong value")
		}
	}

	put(0)
	if e.work == "put" {
		return solo{put, func() { must(table.Close()) }}
	}
	return solo{get, func() { must(table.Close()) }}
}

func openCache(ring string) solo {
	var loads atomic.Int64
	var keys [cacheKeys]string
	cache, err := dmring.NewCache(ring, "hits", func(_ context.Context, key string) (string, error) {
		loads.Add(1)
		return key, nil
	})
	must(err)

	lookUp := func(i int64) {
		value, err := cache.Get(context.Background(), keys[i%cacheKeys])
		must(err)
		if value != keys[i%cacheKeys] {
			log.Fatal("a lookup has returned the wrong value")
		}
	}

	// A new cache is bypassed until it has a read lease.
	for loads.Store(1); loads.Swap(0) != 0; {
		for i := range int64(cacheKeys) {
			keys[i] = fmt.Sprintf(keyFormat, i)
			lookUp(i)
		}
	}

	hit := func(i int64) {
		if lookUp(i); loads.Load() != 0 {
			log.Fatal("a lookup has missed")
		}
	}
	return solo{hit, func() { must(cache.Close()) }}
}
