// SPDX-License-Identifier: GPL-2.0-or-later

// A cache, a watched flag and an elected leader. README.md shows how to run it.
package main

import (
	"context"
	"errors"
	"log"

	"dmring.invalid/dmring"
)

func main() {
	ctx := context.Background()
	table, errTable := dmring.OpenTable(ctx, "config")
	prices, errCache := dmring.NewCache("fleet", "prices", table.Get)
	if err := errors.Join(errTable, errCache); err != nil {
		log.Fatal(err)
	}

	go func() {
		for sale, errFlag := range table.Follow(ctx, "flags/sale") {
			price, err := prices.Get(ctx, "price/tea")
			log.Printf("sale: %s, price: %s, error: %v", sale, price, errors.Join(errFlag, err))
		}
	}()
	log.Fatal(table.Lead(ctx, "leader", nil, func(ctx context.Context, _ *dmring.Lock) error {
		log.Println("leading, error:", prices.InvalidateAll(ctx))
		<-ctx.Done()
		return nil
	}))
}
