// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strconv"
	"time"

	"dmring.invalid/dmring"
)

// A real program omits Private.
func openExampleTable(ctx context.Context) *dmring.Table {
	table, err := dmring.OpenTable(ctx, "config", dmring.Private())
	if err != nil {
		log.Fatal(err)
	}
	return table
}

func ExampleTable() {
	ctx := context.Background()
	table := openExampleTable(ctx)
	defer table.Close()

	for _, name := range []string{"alice", "bob"} {
		_, err := table.Put(ctx, "session/7", []byte(name), dmring.IfAbsent(), dmring.ExpireAfter(time.Hour))
		if errors.Is(err, dmring.ErrConflict) {
			fmt.Println(name, "is too late")
		} else if err != nil {
			log.Fatal(err)
		}
	}

	for entry, err := range table.List(ctx, "session/") {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s = %s\n", entry.Key, entry.Value)
	}
	// Output:
	// bob is too late
	// session/7 = alice
}

// This can run on all hosts at once, and never sells more tickets than there are.
func ExampleTable_Transact() {
	ctx := context.Background()
	table := openExampleTable(ctx)
	defer table.Close()

	sell := func(txn *dmring.Txn) error {
		value, err := txn.Get("sold")
		if err != nil && !errors.Is(err, dmring.ErrNotFound) {
			return err
		}

		sold, _ := strconv.Atoi(string(value))
		if sold == 2 {
			return errors.New("sold out")
		}
		return txn.Put("sold", []byte(strconv.Itoa(sold+1)))
	}

	for range 3 {
		_, err := table.Transact(ctx, sell)
		fmt.Println(err)
	}
	// Output:
	// <nil>
	// <nil>
	// sold out
}

func ExampleTable_Watch() {
	ctx := context.Background()
	table := openExampleTable(ctx)
	defer table.Close()

	watch, err := table.Watch(ctx, "routes/", dmring.Contents())
	if err != nil {
		log.Fatal(err)
	}
	defer watch.Close()
	if _, err := table.Put(ctx, "routes/shop", []byte("host 2")); err != nil {
		log.Fatal(err)
	}

	routes := map[string]string{}
	for change, err := range watch.All(ctx) {
		if err != nil {
			log.Fatal(err)
		}

		switch change.Kind {
		case dmring.ChangeReload:
			clear(routes)
		case dmring.ChangePut:
			routes[change.Key] = string(change.Value)
		case dmring.ChangeDelete:
			delete(routes, change.Key)
		}
		if !change.More && len(routes) > 0 {
			break
		}
	}
	fmt.Println(routes)
	// Output: map[routes/shop:host 2]
}

func ExampleTable_WithLock() {
	ctx := context.Background()
	table := openExampleTable(ctx)
	defer table.Close()

	err := table.WithLock(ctx, "lock/report", nil, func(ctx context.Context, _ *dmring.Lock) error {
		// With this context, the write commits only while the lock is held.
		_, err := table.Put(ctx, "report", []byte("done"))
		return err
	})
	fmt.Println(err)
	// Output: <nil>
}
