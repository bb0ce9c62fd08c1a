// SPDX-License-Identifier: GPL-2.0-only

// worker RING DIR: a cache in Go for services/ringapp/caches.py, which describes the commands.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"dmring.invalid/dmring"
)

const slowLoad = 300 * time.Millisecond

type slowKey struct{}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func load(ctx context.Context, key string) (string, error) {
	value, err := os.ReadFile(key)
	if ctx.Value(slowKey{}) != nil {
		time.Sleep(slowLoad)
	}
	return string(value), err
}

func store(key, value string) {
	name := ".new" + rand.Text()
	must(os.WriteFile(name, []byte(value), 0o644))
	must(os.Rename(name, key))
}

func main() {
	must(os.Chdir(os.Args[2]))
	cache, err := dmring.NewCache(os.Args[1], "cache.invalidate", load)
	must(err)
	defer cache.Close()

	// Without a deadline, an invalidation would wait for only 10 s.
	ctx, cancel := context.WithTimeout(context.Background(), 24*time.Hour)
	defer cancel()
	get := func(ctx context.Context, key string) string {
		value, err := cache.Get(ctx, key)
		must(err)
		return value
	}

	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		switch words := strings.Fields(input.Text()); words[0] {
		case "get":
			fmt.Println(get(ctx, words[1]))
		case "touch":
			go get(context.WithValue(ctx, slowKey{}, true), words[1])
		case "set":
			store(words[1], words[2])
			must(cache.Invalidate(ctx, words[1]))
		}
	}
}
