// SPDX-License-Identifier: GPL-2.0-only

package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"dmring.invalid/dmring"
)

// The connections, subscriptions and cancel functions by their command's ID, and tasks by number
var (
	objects, tasks sync.Map
	lastTask       atomic.Int64
)

func find[T any](in *sync.Map, id int) T {
	value, _ := in.Load(id)
	return value.(T)
}

type variableKey struct{}

// A task is a goroutine that executes the commands for its number.
type task struct {
	number    int
	commands  chan *command
	ctx       context.Context
	position  dmring.Mark
	lastError error
}

func newTask(ctx context.Context) *task {
	t := &task{number: int(lastTask.Add(1)), commands: make(chan *command, 256), ctx: ctx}
	tasks.Store(t.number, t)
	return t
}

// start runs in the order of the input, so that a later "cancel" finds its call.
func start(cmd *command) {
	if cmd.Cancellable {
		cmd.cancelled, cmd.cancel = context.WithCancel(context.Background())
		objects.Store(cmd.ID, cmd.cancel)
	}

	if cmd.In != 0 {
		find[*task](&tasks, cmd.In).commands <- cmd
	} else {
		go (&task{ctx: context.Background()}).execute(cmd)
	}
}

func (t *task) execute(cmd *command) {
	result, err := t.perform(cmd)
	if err != nil {
		t.lastError = err
	}
	emitResult(cmd, result, err)
}

// run returns the command "return", and the error that it asks for.
func (t *task) run() (*command, error) {
	defer tasks.Delete(t.number)

	cmd := <-t.commands
	for ; cmd.Op != "return"; cmd = <-t.commands {
		t.execute(cmd)
	}
	emitResult(cmd, nil, nil)

	switch {
	case cmd.Rethrow:
		return cmd, t.lastError
	case cmd.Code != "":
		return cmd, &dmring.ApplicationError{Code: cmd.Code, Text: *cmd.Fail, Header: cmd.Headers}
	case cmd.Fail != nil && cmd.Errno != 0:
		return cmd, fmt.Errorf("%s: %w", *cmd.Fail, cmd.Errno)
	case cmd.Fail != nil:
		return cmd, errors.New(*cmd.Fail)
	}
	return cmd, nil
}

// A source is a "subscribe" or a "serve".
type source struct {
	*command
	handled atomic.Int64
}

// handle prints the event of a handler. If that is held, it returns the results of task.run.
func (s *source) handle(ctx context.Context, event object) (*command, error) {
	if s.Expire {
		<-ctx.Done()
		return nil, ctx.Err()
	}

	event["source"], event["context"] = s.ID, ctx.Value(variableKey{})
	if n := s.handled.Add(1) - int64(s.Skip); n <= 0 || n > int64(s.Hold) {
		emit(event)
		return nil, nil
	}

	t := newTask(ctx)
	event["task"] = t.number
	emit(event)
	return t.run()
}
