// SPDX-License-Identifier: GPL-2.0-only

// The candidate in Go. history.py describes its output.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"dmring.invalid/dmring"
)

func lead(ctx context.Context, table *dmring.Table, lock *dmring.Lock) {
	say := func(what string, more ...any) {
		fmt.Println(append([]any{what, lock.Token(), os.Getpid()}, more...)...)
	}
	say("elected")
	defer say("told")

	// Only the library stops these writes.
	go func() {
		for ; ; time.Sleep(50 * time.Millisecond) {
			version, err := table.Put(context.WithoutCancel(ctx), "work", nil)
			if err == nil {
				say("wrote", version)
			} else if errors.Is(err, dmring.ErrLockLost) {
				return
			}
		}
	}()

	for {
		say("asking")
		if ctx.Err() == nil {
			say("held")
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}

func main() {
	table, err := dmring.OpenTable(context.Background(), "config")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("ready", 0, os.Getpid())

	log.Fatal(table.Lead(context.Background(), "leader", nil,
		func(ctx context.Context, lock *dmring.Lock) error {
			lead(ctx, table, lock)
			return nil
		}))
}
