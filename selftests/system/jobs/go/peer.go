// SPDX-License-Identifier: GPL-2.0-only

// Command peer is a worker or a sender with default options. ../peers.py describes its arguments
// and its output.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"dmring.invalid/dmring"
)

const (
	gatePause = 20 * time.Millisecond
	lineMax   = 2 << 20
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func isGateOpen() bool {
	_, err := os.Stat(os.Getenv("GATE"))
	return err == nil
}

func handler(delay time.Duration, mode string) dmring.Handler {
	var hangs atomic.Bool
	hangs.Store(mode == "hang")

	return func(_ context.Context, request *dmring.Request) ([]byte, error) {
		words := strings.Fields(string(request.Data))
		job, action := words[0], words[1]
		fmt.Println("start", job)

		if action == "hang" {
			hangs.Store(true)
		}
		for hangs.Load() && !isGateOpen() {
			time.Sleep(gatePause)
		}
		time.Sleep(delay)

		if action == "fail" || mode == "fail" {
			fmt.Println("fail", job)
			return nil, errors.New("broken")
		}
		fmt.Println("end", job)
		if mode == "missing" {
			return nil, &dmring.ApplicationError{Code: "NOT_FOUND"}
		}
		return nil, nil
	}
}

func work(ctx context.Context, conn *dmring.Conn, service, ms, mode string) {
	delay, err := time.ParseDuration(ms + "ms")
	must(err)
	stopped, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()

	must(conn.Serve(ctx, service, handler(delay, mode)))
	fmt.Println("ready")

	select {
	case <-conn.Done():
		log.Fatal(conn.Err())
	case <-stopped.Done():
		must(conn.Drain(ctx))
	}
}

func sendOne(ctx context.Context, conn *dmring.Conn, name, kind string, job []byte) string {
	var err error

	switch kind {
	case "publish":
		err = conn.Publish(ctx, name, job)
	case "pipelined":
		_, err = conn.Call(ctx, name, job, dmring.Pipelined())
	case "idempotent":
		_, err = conn.Call(ctx, name, job, dmring.OneWay(), dmring.Idempotent())
	default:
		_, err = conn.Call(ctx, name, job, dmring.OneWay())
	}
	if err == nil {
		return "sent"
	}

	log.Print(err)
	if errors.Is(err, dmring.ErrNotExecuted) {
		return "refused"
	}
	return "doubt"
}

func report(success string, err error) {
	if errors.Is(err, dmring.ErrLost) {
		fmt.Println("lost")
		return
	}
	must(err)
	fmt.Println(success)
}

func send(ctx context.Context, conn *dmring.Conn, name, kind string) {
	mark, lines := conn.Mark(), bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, lineMax)

	fmt.Println("ready")
	for lines.Scan() {
		job, _, _ := strings.Cut(lines.Text(), " ")
		fmt.Println(sendOne(ctx, conn, name, kind, lines.Bytes()), job)
	}
	must(lines.Err())

	report("flushed", conn.Flush(ctx, mark))
	report("closed", conn.Close())
}

func main() {
	ctx := context.Background()
	conn, err := dmring.Connect(ctx, "fleet")
	must(err)

	if os.Args[1] == "work" {
		work(ctx, conn, os.Args[2], os.Args[3], os.Args[4])
	} else {
		send(ctx, conn, os.Args[2], os.Args[3])
	}
}
