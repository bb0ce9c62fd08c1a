// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"cmp"
	"context"
	"log/slog"
	"syscall"
)

// startReader starts the table's one goroutine. It waits for the multiplexer in the runtime's
// poller, passes the records to other goroutines, and finally frees the multiplexer.
func (t *Table) startReader() *Error {
	poller, err := t.mux.pollable()
	if err != nil {
		return systemError("cannot duplicate the descriptor", err)
	}
	raw, err := poller.SyscallConn()
	if err != nil {
		poller.Close()
		return systemError("cannot poll the descriptor", err)
	}

	go func() {
		var end *Error
		err := raw.Read(func(uintptr) bool {
			end = t.readAll()
			return end != nil
		})
		if err != nil {
			end = systemError("cannot poll the descriptor", err)
		}

		poller.Close()
		t.finish(end)
	}()
	return nil
}

// readAll returns why the multiplexer has ended, or nil.
func (t *Table) readAll() *Error {
	for {
		records, hasMore, err := t.mux.read()
		if err != nil {
			return err
		}

		for len(records) > 0 {
			r := records.next()
			if r.kind == tableEnd {
				return tableClosedError()
			}
			t.dispatch(&r)
		}
		if !hasMore {
			return nil
		}
	}
}

func (t *Table) dispatch(r *tableRecord) {
	t.mu.Lock()
	defer t.mu.Unlock()

	switch r.kind {
	case tableResult:
		t.operations[r.id] <- tableOutcome{r.version, r.failure()}
		delete(t.operations, r.id)
	case tableReady:
		if w := t.watches[r.id]; w != nil {
			w.wake()
		}
	case tableLost:
		if l := t.locks[r.id]; l != nil {
			l.lose(string(r.data))
		}
	case tableLog:
		t.logLater(r.errno != 0, string(r.data))
	}
}

// logLater keeps the reader from waiting for the log.
func (t *Table) logLater(isError bool, message string) {
	level := slog.LevelWarn
	if isError {
		level = slog.LevelError
	}

	inOrder(&t.lastLog, func() { t.log(context.Background(), level, message) })
}

func (t *Table) log(ctx context.Context, level slog.Level, message string, args ...any) {
	logger := cmp.Or(t.logger, slog.Default())
	logger.Log(ctx, level, "dmring: "+message, append([]any{"table", t.name}, args...)...)
}

// finish finds operations or held locks only if the reader has failed, and records are lost.
func (t *Table) finish(end *Error) {
	t.beginClose()

	t.mu.Lock()
	defer t.mu.Unlock()

	for _, l := range t.locks {
		l.lose(end.Text)
	}
	for _, done := range t.operations {
		done <- tableOutcome{err: &Error{Errno: syscall.EINPROGRESS, Text: end.Text}}
	}

	t.mux.free()
	close(t.ended)
}

// A tableOperation is one for which a goroutine may have to wait.
type tableOperation struct {
	id   uint64
	done chan tableOutcome // nil unless it is pending; gets exactly one outcome
}

type tableOutcome struct {
	version uint64
	err     *Error
}

// start calls begin with a new ID, under Table.use. The result can arrive before begin returns.
func (t *Table) start(begin starter) (tableOperation, *Error) {
	op := tableOperation{t.lastID.Add(1), make(chan tableOutcome, 1)}
	err := t.using(func() *Error {
		t.locked(func() { t.operations[op.id] = op.done })

		isPending, err := begin(op.id)
		if err != nil || !isPending {
			t.locked(func() { delete(t.operations, op.id) })
			op.done = nil
		}
		return err
	})
	return op, err
}

func (t *Table) locked(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()

	f()
}

// wait returns the result of op, and cancels op if ctx ends.
func (t *Table) wait(ctx context.Context, op tableOperation) (uint64, *Error) {
	if op.done == nil {
		return 0, nil
	}

	select {
	case outcome := <-op.done:
		return outcome.version, outcome.err
	case <-ctx.Done():
	}

	// Only the result tells whether anything was sent. Closing cancels too.
	t.using(func() *Error {
		t.mux.cancel(op.id)
		return nil
	})
	outcome := <-op.done
	return outcome.version, outcome.err.afterCancel(ctx)
}

func (t *Table) perform(ctx context.Context, begin starter) (uint64, *Error) {
	if err := errorIfDone(ctx); err != nil {
		return 0, err
	}

	op, err := t.start(begin)
	if err != nil {
		return 0, err
	}
	return t.wait(ctx, op)
}
