// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"syscall"
	"time"

	"dmring.invalid/dmring"
)

// connect joins a ring in this process. A real program omits the option Private.
func connect(options ...dmring.ConnectOption) *dmring.Conn {
	conn, err := dmring.Connect(context.Background(), "example", append(options, dmring.Private())...)
	if err != nil {
		log.Fatal(err)
	}
	return conn
}

func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	conn, err := dmring.Connect(ctx, "example", dmring.Private())
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()

	err = conn.Serve(ctx, "upper", func(ctx context.Context, r *dmring.Request) ([]byte, error) {
		return bytes.ToUpper(r.Data), nil
	})
	if err != nil {
		log.Fatal(err)
	}

	reply, err := conn.Call(ctx, "upper", []byte("hello"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", reply.Data)
	// Output: HELLO
}

func ExampleConn_Subscribe() {
	ctx, conn := context.Background(), connect()
	defer conn.Close()

	show := func(ctx context.Context, m *dmring.Message) error {
		fmt.Printf("%s for tenant %s: %s\n", m.Topic, m.Header["tenant"], m.Data)
		return nil
	}
	reload := func(ctx context.Context, gap error) error {
		fmt.Println("reloading after", gap)
		return nil
	}
	if _, err := conn.Subscribe(ctx, "order/", show, dmring.Prefix(), dmring.OnGap(reload)); err != nil {
		log.Fatal(err)
	}

	err := conn.Publish(ctx, "order/new", []byte("book"), dmring.Header{"tenant": "7"})
	if err != nil {
		log.Fatal(err)
	}

	// This waits for the handler.
	if err := conn.Drain(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: order/new for tenant 7: book
}

func ExampleSubscription_Next() {
	ctx, conn := context.Background(), connect()
	defer conn.Close()

	news, err := conn.SubscribeBroadcast(ctx, nil)
	if err != nil {
		log.Fatal(err)
	}
	if err := conn.Broadcast(ctx, []byte("hello")); err != nil {
		log.Fatal(err)
	}

	for {
		m, err := news.Next(ctx)
		switch {
		case errors.Is(err, dmring.ErrGap):
			fmt.Println("messages may be missing")
		case err != nil:
			fmt.Println(errors.Is(err, dmring.ErrClosed))
			return
		default:
			fmt.Printf("%s\n", m.Data)
			news.Unsubscribe()
		}
	}
	// Output:
	// hello
	// true
}

func ExampleConn_Flush() {
	ctx, conn := context.Background(), connect()
	defer conn.Close()

	start := conn.Mark()
	for _, key := range []string{"a", "b", "c"} {
		if err := conn.Publish(ctx, "invalidate", []byte(key)); err != nil {
			log.Fatal(err)
		}
	}

	switch err := conn.Flush(ctx, start); {
	case err == nil:
		fmt.Println("every host has all three")
	case errors.Is(err, dmring.ErrLost):
		fmt.Println("send them again")
	default:
		log.Fatal(err)
	}
	// Output: every host has all three
}

func ExampleConn_Call_errors() {
	ctx, conn := context.Background(), connect()
	defer conn.Close()

	err := conn.Serve(ctx, "charge", func(context.Context, *dmring.Request) ([]byte, error) {
		return nil, fmt.Errorf("the card is blocked: %w", syscall.EPERM)
	})
	if err != nil {
		log.Fatal(err)
	}

	for _, service := range []string{"charge", "refund"} {
		_, err := conn.Call(ctx, service, nil)
		var failure *dmring.Error
		switch {
		case errors.Is(err, dmring.ErrNotExecuted):
			fmt.Println("safe to repeat; no server:", errors.Is(err, dmring.ErrNoResponders))
		case errors.Is(err, dmring.ErrOutcomeUnknown):
			fmt.Println("it may have run")
		case errors.As(err, &failure):
			fmt.Printf("errno %d: %s\n", failure.Errno, failure.Text)
		}
	}
	// Output:
	// errno 1: the card is blocked: operation not permitted
	// safe to repeat; no server: true
}

func ExampleOneWay() {
	ctx, worker, client := context.Background(), connect(dmring.MaxRequests(1)), connect()
	defer worker.Close()
	defer client.Close()

	err := worker.Serve(ctx, "mail", func(ctx context.Context, r *dmring.Request) ([]byte, error) {
		fmt.Printf("mail to %s\n", r.Data)
		return nil, worker.Drain(ctx) // in a handler, this only starts the drain
	})
	if err != nil {
		log.Fatal(err)
	}

	if _, err := client.Call(ctx, "mail", []byte("root"), dmring.OneWay()); err != nil {
		log.Fatal(err)
	}

	<-worker.Done()
	fmt.Println("error of the drain:", worker.Err())
	// Output:
	// mail to root
	// error of the drain: <nil>
}

func ExampleLogger() {
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	logger := slog.New(slog.NewTextHandler(os.Stdout, &slog.HandlerOptions{ReplaceAttr: withoutTime}))

	ctx, conn := context.Background(), connect(dmring.Logger(logger))
	defer conn.Close()

	err := conn.Serve(ctx, "print", func(context.Context, *dmring.Request) ([]byte, error) {
		return nil, errors.New("no paper")
	})
	if err != nil {
		log.Fatal(err)
	}

	_, err = conn.Call(ctx, "print", nil)
	fmt.Println(err)
	// Output:
	// level=ERROR msg="dmring: a handler has failed" ring=example service=print error="no paper"
	// dmring: call "print": handler failed: no paper
}
