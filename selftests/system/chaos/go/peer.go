// SPDX-License-Identifier: GPL-2.0-only

// Command peer is an ordinary program without recovery code; see ../programs.py.
//
//	peer RING ROLE NAME
//
// $SENDER is its ID in the history of the numbered messages.
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"dmring.invalid/dmring"
)

const (
	pause           = 500 * time.Millisecond
	timeout         = 30 * time.Second
	batch           = 10
	concurrentCalls = 4
	numbersTopic    = "numbers"
	incompleteDrain = 3
	clockBoottime   = 7
)

var sender = os.Getenv("SENDER")

type peer struct {
	conn *dmring.Conn
	name string
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func report(err error) {
	var now syscall.Timespec

	if err != nil {
		fmt.Println("failed", err)
		return
	}
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0)
	fmt.Printf("ok %.3f -\n", float64(now.Nano())/1e9)
}

// followNumbers prints the history of the numbered messages. A gap ends the expectations.
func (p peer) followNumbers(ctx context.Context) {
	expected := map[int]int{}

	onGap := func(context.Context, error) error {
		clear(expected)
		fmt.Println("gap")
		return nil
	}
	handle := func(_ context.Context, m *dmring.Message) error {
		var from, number int
		_, err := fmt.Sscan(string(m.Data), &from, &number)
		must(err)

		fmt.Println("got", from, number)
		if next, isKnown := expected[from]; isKnown && number > next {
			fmt.Println("skipped", from, next, number-1)
		} else if number < next {
			fmt.Println("repeated", from, number)
		}
		expected[from] = number + 1
		return nil
	}

	_, err := p.conn.Subscribe(ctx, numbersTopic, handle, dmring.OnGap(onGap))
	must(err)
}

func (p peer) subscribe(ctx context.Context) {
	_, err := p.conn.Subscribe(ctx, p.name, func(context.Context, *dmring.Message) error {
		report(nil)
		return nil
	})
	must(err)
}

func (p peer) serve(ctx context.Context) {
	must(p.conn.Serve(ctx, p.name, func(_ context.Context, r *dmring.Request) ([]byte, error) {
		report(nil)
		return r.Data, nil
	}))
}

func (p peer) publish(ctx context.Context, round int) error {
	first, mark := round*batch, p.conn.Mark()

	for number := first; number < first+batch; number++ {
		fmt.Println("sends", sender, number)
		if err := p.conn.Publish(ctx, numbersTopic, fmt.Append(nil, sender, " ", number)); err != nil {
			return err
		}
	}
	if err := p.conn.Flush(ctx, mark); err != nil {
		return err
	}
	fmt.Println("confirmed", sender, first, first+batch-1)

	return p.conn.Publish(ctx, p.name, []byte("news"))
}

func (p peer) call(ctx context.Context, round int) {
	var calls sync.WaitGroup
	services := strings.Split(p.name, ",")

	for i := 0; i < concurrentCalls; i++ {
		calls.Add(1)
		go func(request []byte) {
			defer calls.Done()

			reply, err := p.conn.Call(ctx, services[round%len(services)], request)
			if err == nil && !bytes.Equal(reply.Data, request) {
				log.Fatalf("the reply to %q is %q", request, reply.Data)
			}
			report(err)
		}(fmt.Appendf(nil, "request %d.%d of %s", round, i, sender))
	}
	calls.Wait()
}

// repeat runs a round of work after each pause, until ctx ends.
func repeat(ctx context.Context, work func(ctx context.Context, round int)) {
	for round := 0; ctx.Err() == nil; round++ {
		limited, cancel := context.WithTimeout(ctx, timeout)
		work(limited, round)
		cancel()
		time.Sleep(pause)
	}
}

func main() {
	ring, role, name := os.Args[1], os.Args[2], os.Args[3]
	conn, err := dmring.Connect(context.Background(), ring)
	must(err)
	p := peer{conn, name}

	switch role {
	case "server":
		p.serve(context.Background())
	case "subscriber":
		p.subscribe(context.Background())
		fallthrough
	case "publisher":
		p.followNumbers(context.Background())
	}

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	fmt.Println("started")

	switch role {
	case "publisher":
		go repeat(ctx, func(ctx context.Context, round int) { report(p.publish(ctx, round)) })
	case "client":
		go repeat(ctx, p.call)
	}

	select {
	case <-conn.Done():
		log.Fatal(conn.Err())
	case <-ctx.Done():
	}
	if err := conn.Drain(context.Background()); err != nil {
		log.Print(err)
		os.Exit(incompleteDrain)
	}
}
