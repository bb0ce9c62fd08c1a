// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"testing"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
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

func TestLaterBatchesDoNotOverwriteAMessage(t *testing.T) {
	sender, receiver := pair(t)
	sub, err := receiver.Subscribe(background, "t", nil)
	must(t, err)

	var sent [][]byte
	for i := range 40 {
		sent = append(sent, bytes.Repeat([]byte{byte(i)}, []int{70_000, 30_000}[i%2]))
		must(t, sender.Publish(background, "t", sent[i], dmring.Header{"n": fmt.Sprint(i)}))
	}

	kept := make([]*dmring.Message, len(sent))
	for i := range kept {
		kept[i], err = sub.Next(background)
		must(t, err)
	}
	for i, m := range kept {
		if !bytes.Equal(m.Data, sent[i]) || m.Header["n"] != fmt.Sprint(i) {
			t.Errorf("message %d has changed", i)
		}
	}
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

// serveBriefly serves and withdraws a service whose handler holds 100 KB.
func serveBriefly(t *testing.T, c *dmring.Conn, name string) {
	data := make([]byte, 100_000)
	must(t, c.Serve(background, name, func(context.Context, *dmring.Request) ([]byte, error) {
		return data, nil
	}))
	must(t, c.Withdraw(background, name))
}

func TestAWithdrawnServiceFreesItsHandler(t *testing.T) {
	server, _ := pair(t)
	count := 0

	expectSmall(t, func() []byte {
		count++
		serveBriefly(t, server, fmt.Sprint("s", count))
		return nil
	})
	runtime.KeepAlive(server)
}

func TestAnEndedSubscriptionFreesItsHandler(t *testing.T) {
	conn, _ := pair(t)
	count := 0

	expectSmall(t, func() []byte {
		count++
		data := make([]byte, 100_000)
		sub, err := conn.Subscribe(background, fmt.Sprint("t", count),
			func(_ context.Context, m *dmring.Message) error {
				copy(data, m.Data)
				return nil
			})
		must(t, err)
		sub.Unsubscribe()
		return nil
	})
	runtime.KeepAlive(conn)
}

// A jobServer runs one job at a time. Its handler reports each, and then waits for release.
type jobServer struct {
	*dmring.Conn
	jobs    chan string
	release chan struct{}
}

func (s *jobServer) handle(_ context.Context, r *dmring.Request) ([]byte, error) {
	s.jobs <- r.Service + " " + string(r.Data)
	<-s.release
	return nil, nil
}

func (s *jobServer) expect(t *testing.T, wanted string) {
	t.Helper()
	if job := receive(t, s.jobs); job != wanted {
		t.Fatalf("the job is %q, not %q", job, wanted)
	}
}

func sendJob(t *testing.T, c *dmring.Conn, data string) {
	_, err := c.Call(background, "s", []byte(data), dmring.OneWay())
	must(t, err)
}

// serverWithUnreadJob offers "s", and has not read the job "unread".
func serverWithUnreadJob(t *testing.T, ring *dmringtest.Ring) *jobServer {
	s := &jobServer{ring.Connect(dmring.MaxRequests(1)), make(chan string, 3), make(chan struct{})}
	client := ring.Connect()
	must(t, s.Serve(background, "s", s.handle))

	sendJob(t, client, "running")
	s.expect(t, "s running")
	sendJob(t, client, "unread")
	return s
}

func TestAnUnreadRequestKeepsItsHandler(t *testing.T) {
	s := serverWithUnreadJob(t, dmringtest.NewRing(t))
	must(t, s.Withdraw(background, "s"))
	serveBriefly(t, s.Conn, "other")

	close(s.release)
	s.expect(t, "s unread")
}

func TestAServiceThatIsOfferedAgainKeepsItsHandler(t *testing.T) {
	ring := dmringtest.NewRing(t)
	s, other := serverWithUnreadJob(t, ring), ring.Connect()

	// The other server lets the service keep its number.
	must(t, other.Serve(background, "s", echo))
	must(t, s.Withdraw(background, "s"))
	must(t, s.Serve(background, "s", s.handle))
	must(t, other.Withdraw(background, "s"))

	close(s.release)
	s.expect(t, "s unread")
	must(t, s.Serve(background, "echo", echo))
	must(t, receive(t, asyncCall(background, other, "echo")))

	serveBriefly(t, s.Conn, "other")
	sendJob(t, other, "new")
	s.expect(t, "s new")
}
