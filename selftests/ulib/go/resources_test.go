// SPDX-License-Identifier: LGPL-2.1-or-later

package resources

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"dmring.invalid/dmring"
)

// The runtime keeps its threads: those of 4 processors, of 8 blocking calls, and some spare ones.
const maxGoThreads = 50

var background = context.Background()

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, check func() error) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); check() != nil; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal(check())
		}
	}
}

func entries(t *testing.T, folder string) int {
	list, err := os.ReadDir(folder)
	must(t, err)
	return len(list)
}

// The threads of the library block signals, and those of the runtime do not.
func libraryThreads(t *testing.T) (count int) {
	files, err := filepath.Glob("/proc/self/task/*/status")
	must(t, err)

	for _, file := range files {
		status, err := os.ReadFile(file)
		if err == nil && !strings.Contains(string(status), "SigBlk:\t0000000000000000") {
			count++
		}
	}
	return count
}

type usage struct{ goroutines, descriptors, cThreads, mappedRings, goHeap, cHeap int }

func measure(t *testing.T) usage {
	// The second collection empties the pools.
	runtime.GC()
	runtime.GC()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)

	maps, err := os.ReadFile("/proc/self/maps")
	must(t, err)
	return usage{
		goroutines:  runtime.NumGoroutine(),
		descriptors: entries(t, "/proc/self/fd"),
		cThreads:    libraryThreads(t),
		mappedRings: strings.Count(string(maps), "memfd:"),
		goHeap:      int(memory.HeapAlloc),
		cHeap:       cHeap(),
	}
}

// expectNoGrowth allows for the caches of the allocators, and for the runtime's idle goroutines.
func expectNoGrowth(t *testing.T, before usage, goBytes, cBytes int) {
	t.Helper()
	eventually(t, func() error {
		now := measure(t)
		if now.goroutines > before.goroutines || now.descriptors > before.descriptors ||
			now.cThreads > before.cThreads || now.mappedRings > before.mappedRings ||
			now.goHeap > before.goHeap+goBytes || now.cHeap > before.cHeap+cBytes {
			return fmt.Errorf("%+v has grown to %+v", before, now)
		}
		return nil
	})

	t.Logf("from %+v to %+v", before, measure(t))
	expectFewThreads(t)
}

func expectFewThreads(t *testing.T) {
	t.Helper()
	threads := pprof.Lookup("threadcreate").Count()
	t.Logf("the runtime has %d threads", threads)
	if threads > maxGoThreads {
		t.Error("these are too many")
	}
}

// together runs f in count goroutines. The result waits for them, and returns one of their errors.
func together(count int, f func(i int) error) func() error {
	results := make(chan error, count)
	for i := 0; i < count; i++ {
		go func(i int) { results <- f(i) }(i)
	}

	return func() (err error) {
		for i := 0; i < count; i++ {
			if result := <-results; result != nil {
				err = result
			}
		}
		return err
	}
}

func connect(t *testing.T) *dmring.Conn {
	conn, err := dmring.Connect(background, "news")
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// waitingCalls holds all handlers until every call waits in the package.
func waitingCalls(t *testing.T, client *dmring.Conn, gate *sync.RWMutex, count int) {
	gate.Lock()
	var started atomic.Int64
	wait := together(count, func(i int) error {
		data := fmt.Appendf(nil, "%200d", i)
		reply, err := client.Call(&countingContext{background, &started}, "echo", data,
			dmring.Header{"number": strconv.Itoa(i)})
		if err == nil && (string(reply.Data) != string(data) || reply.Header["number"] != strconv.Itoa(i)) {
			return fmt.Errorf("call %d has got %q", i, reply)
		}
		return err
	})

	eventually(t, func() error {
		if n := started.Load(); n < int64(count) {
			return fmt.Errorf("only %d calls wait", n)
		}
		return nil
	})
	expectFewThreads(t)

	gate.Unlock()
	must(t, wait())
}

// A countingContext counts the waits for it.
type countingContext struct {
	context.Context
	waits *atomic.Int64
}

func (c *countingContext) Done() <-chan struct{} {
	c.waits.Add(1)
	return nil
}

func TestTenThousandConcurrentCalls(t *testing.T) {
	atStart := measure(t)
	server, client := connect(t), connect(t)

	var gate sync.RWMutex
	must(t, server.Serve(background, "echo", func(ctx context.Context, r *dmring.Request) ([]byte, error) {
		gate.RLock()
		defer gate.RUnlock()

		r.ReplyHeader = r.Header
		return r.Data, ctx.Err()
	}))

	// The first round sizes the buffers. A leak of 32 bytes for each call exceeds the limits.
	waitingCalls(t, client, &gate, 10000)
	warm := measure(t)
	if warm.cThreads <= atStart.cThreads || warm.mappedRings == 0 {
		t.Fatalf("the measurement misses the connections: %+v", warm)
	}

	// An open connection may still enlarge its buffers.
	warm.descriptors += 8
	warm.mappedRings += 8
	waitingCalls(t, client, &gate, 10000)
	waitingCalls(t, client, &gate, 10000)
	expectNoGrowth(t, warm, 600<<10, 600<<10)

	must(t, errors.Join(server.Close(), client.Close()))

	// The runtime keeps the structures of goroutines that have ended.
	atStart.goHeap = warm.goHeap
	expectNoGrowth(t, atStart, 600<<10, 600<<10)
}

// useOnce leaves a service, a subscription and a message for the end to free.
func useOnce(i int) error {
	conn, err := dmring.Connect(background, "news")
	if err != nil {
		return err
	}
	defer conn.Close()

	name := fmt.Sprint("s", i)
	err = conn.Serve(background, name, func(context.Context, *dmring.Request) ([]byte, error) { return nil, nil })
	_, errSubscribe := conn.Subscribe(background, name, func(context.Context, *dmring.Message) error { return nil })
	_, errCall := conn.Call(background, name, nil)
	err = errors.Join(err, errSubscribe, errCall, conn.Publish(background, name, nil))

	if i%2 == 0 {
		return errors.Join(err, conn.Drain(background))
	}
	return err
}

func connections(t *testing.T, count int) {
	const atOnce = 10
	must(t, together(atOnce, func(first int) (err error) {
		for i := first; i < count && err == nil; i += atOnce {
			err = useOnce(i)
		}
		return err
	})())
}

func TestAThousandConnections(t *testing.T) {
	atStart := measure(t)
	connections(t, 200)
	expectNoGrowth(t, atStart, 1<<20, 1<<20)

	warm := measure(t)
	connections(t, 1000)
	expectNoGrowth(t, warm, 100<<10, 200<<10)
}

// With a stopped daemon, each attempt blocks in C for a while.
func TestAThousandConnectsThatBlock(t *testing.T) {
	daemon, err := strconv.Atoi(os.Getenv("DAEMON_PID"))
	must(t, err)
	must(t, useOnce(0))
	before := measure(t)

	must(t, syscall.Kill(daemon, syscall.SIGSTOP))
	defer syscall.Kill(daemon, syscall.SIGCONT)
	eventually(t, func() error {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", daemon))
		if err == nil && !strings.Contains(string(status), "(stopped)") {
			return errors.New("the daemon still runs")
		}
		return err
	})

	ctx, cancel := context.WithTimeout(background, 500*time.Millisecond)
	defer cancel()
	silent := dmring.Logger(slog.New(slog.NewTextHandler(io.Discard, nil)))
	must(t, together(1000, func(int) error {
		if _, err := dmring.Connect(ctx, "news", silent); !errors.Is(err, context.DeadlineExceeded) {
			return fmt.Errorf("Connect has returned %v", err)
		}
		return nil
	})())

	must(t, syscall.Kill(daemon, syscall.SIGCONT))
	expectNoGrowth(t, before, 2<<20, 1<<20)
}
