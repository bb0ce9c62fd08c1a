// SPDX-License-Identifier: GPL-2.0-only

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"dmring.invalid/dmring"
)

func (cmd *command) conn() *dmring.Conn {
	return find[*dmring.Conn](&objects, cmd.Conn)
}

func (cmd *command) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if cmd.Timeout == nil {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Duration(*cmd.Timeout)*time.Millisecond)
}

func appendIf[T any](options []T, isWanted bool, option T) []T {
	if isWanted {
		return append(options, option)
	}
	return options
}

func (t *task) perform(cmd *command) (object, error) {
	ctx, cancel := cmd.withTimeout(t.ctx)
	defer cancel()

	if cmd.Table != 0 {
		return t.performOnTable(ctx, cmd)
	}

	switch cmd.Op {
	case "ping":
	case "open_table":
		return nil, doOpenTable(ctx, cmd)
	case "connect":
		return nil, connect(ctx, cmd)
	case "state":
		s := cmd.conn().State()
		return object{"connected": s.Connected, "quorum": s.Quorum, "reconnects": s.Reconnects}, nil
	case "publish":
		return publishAll(t.ctx, cmd)
	case "subscribe":
		return nil, subscribeAll(ctx, cmd)
	case "unsubscribe":
		for _, s := range find[[]*dmring.Subscription](&objects, cmd.Target) {
			s.Unsubscribe()
		}
	case "next":
		m, err := find[[]*dmring.Subscription](&objects, cmd.Target)[0].Next(ctx)
		if err != nil {
			return nil, err
		}
		return object{"data": m.Data}, nil
	case "serve":
		return nil, cmd.conn().Serve(ctx, cmd.Service, (&source{command: cmd}).onRequest,
			dmring.MaxConcurrent(cmd.MaxRequests))
	case "call":
		return call(ctx, cancel, cmd)
	case "cancel":
		find[context.CancelFunc](&objects, cmd.Target)()
	case "drain":
		return nil, cmd.conn().Drain(ctx)
	case "close":
		return nil, cmd.conn().Close()
	case "cache", "cache_get", "cache_invalidate", "cache_stats", "cache_close":
		return performOnCache(ctx, cancel, cmd)
	case "begin":
		begun := newTask(t.ctx)
		begun.position = cmd.conn().Mark()
		go begun.run()
		return object{"task": begun.number}, nil
	case "set":
		t.ctx = context.WithValue(t.ctx, variableKey{}, cmd.Value)
	case "flush":
		return nil, cmd.conn().Flush(ctx, t.position)
	default:
		log.Fatalf("unknown command %q", cmd.Op)
	}
	return nil, nil
}

func connect(ctx context.Context, cmd *command) error {
	options := []dmring.ConnectOption{dmring.MaxRequests(cmd.MaxRequests), dmring.Backlog(cmd.Backlog)}
	options = appendIf(options, cmd.Lazy, dmring.Lazy())
	options = appendIf(options, cmd.NoEcho, dmring.NoEcho())
	options = appendIf(options, cmd.SendOnly, dmring.SendOnly())
	options = appendIf(options, cmd.Lossy, dmring.Lossy())
	options = appendIf(options, cmd.Private, dmring.Private())
	options = appendIf(options, cmd.Confirms, dmring.Confirms())
	if ms := cmd.CloseTimeout; ms != nil {
		options = append(options, dmring.CloseTimeout(time.Duration(*ms)*time.Millisecond))
	}

	options = appendIf(options, cmd.Watch, dmring.OnState(func(s dmring.State) {
		emit(object{"event": "state", "source": cmd.ID, "quorum": s.Quorum})
	}))

	conn, err := dmring.Connect(ctx, cmd.Ring, options...)
	objects.Store(cmd.ID, conn)
	return err
}

func publishAll(ctx context.Context, cmd *command) (object, error) {
	count := 1
	if cmd.Count != nil {
		count = *cmd.Count
	}

	for i := 0; i < count; i++ {
		data := cmd.Data
		if cmd.Count != nil {
			data = fmt.Append(nil, i)
			data = append(data, bytes.Repeat([]byte(" "), max(cmd.Size-len(data), 0))...)
		}
		if err := publish(ctx, cmd, data); err != nil {
			return object{"sent": i}, err
		}
	}
	return object{"sent": count}, nil
}

func publish(ctx context.Context, cmd *command, data []byte) error {
	ctx, cancel := cmd.withTimeout(ctx)
	defer cancel()

	options := appendIf([]dmring.PublishOption{cmd.Headers}, cmd.Confirm, dmring.Confirm())
	if cmd.Topic == nil {
		return cmd.conn().Broadcast(ctx, data, options...)
	}
	return cmd.conn().Publish(ctx, string(*cmd.Topic), data, options...)
}

func call(ctx context.Context, cancel context.CancelFunc, cmd *command) (object, error) {
	if cmd.Cancellable {
		context.AfterFunc(cmd.cancelled, cancel)
	}

	options := []dmring.CallOption{cmd.Headers}
	options = appendIf(options, cmd.Idempotent, dmring.Idempotent())
	options = appendIf(options, cmd.OneWay, dmring.OneWay())
	options = appendIf(options, cmd.Pipelined, dmring.Pipelined())
	options = appendIf(options, cmd.Each, dmring.Each())

	reply, err := cmd.conn().Call(ctx, cmd.Service, cmd.Data, options...)
	if err != nil {
		return nil, err
	}
	return object{"data": reply.Data, "headers": reply.Header}, nil
}

func subscribeAll(ctx context.Context, cmd *command) error {
	suffixes := []string{""}
	if cmd.Count != nil {
		suffixes = make([]string, *cmd.Count)
		for i := range suffixes {
			suffixes[i] = fmt.Sprint(i)
		}
	}

	s := &source{command: cmd}
	subscriptions := make([]*dmring.Subscription, len(suffixes))
	results := make(chan error)
	for i := range suffixes {
		go func(i int) {
			var err error
			subscriptions[i], err = s.subscribe(ctx, suffixes[i])
			results <- err
		}(i)
	}

	var err error
	for range suffixes {
		if failure := <-results; failure != nil {
			err = failure
		}
	}
	objects.Store(cmd.ID, subscriptions)
	return err
}

func (s *source) subscribe(ctx context.Context, suffix string) (sub *dmring.Subscription, err error) {
	options := appendIf(nil, s.Prefix, dmring.Prefix())
	var handler dmring.MessageHandler
	if !s.Poll && !s.Manual {
		handler, options = s.onMessage, append(options, dmring.OnGap(s.onGap))
	}

	if s.Topic == nil {
		sub, err = s.conn().SubscribeBroadcast(ctx, handler, options...)
	} else {
		sub, err = s.conn().Subscribe(ctx, string(*s.Topic)+suffix, handler, options...)
	}
	if err == nil && s.Poll {
		go s.poll(sub)
	}
	return sub, err
}

func (s *source) poll(sub *dmring.Subscription) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
		m, err := sub.Next(ctx)
		cancel()

		switch {
		case err == nil:
			s.onMessage(context.Background(), m)
		case errors.Is(err, dmring.ErrGap):
			s.onGap(ctx, err)
		case !errors.Is(err, context.DeadlineExceeded):
			return
		}
	}
}

func (s *source) onMessage(ctx context.Context, m *dmring.Message) error {
	data := m.Data
	if s.Head != nil {
		data = data[:min(*s.Head, len(data))]
	}

	_, err := s.handle(ctx, object{"event": "message", "topic": []byte(m.Topic), "data": data,
		"headers": m.Header, "sender": senderOf(m.Sender)})
	return err
}

func senderOf(s *dmring.Sender) object {
	if s == nil {
		return nil
	}
	return object{"pid": s.PID, "uid": s.UID, "gid": s.GID, "node": s.Node}
}

func (s *source) onGap(context.Context, error) error {
	emit(object{"event": "gap", "source": s.ID})
	return nil
}

func (s *source) onRequest(ctx context.Context, r *dmring.Request) ([]byte, error) {
	event := object{"event": "request", "data": r.Data, "headers": r.Header,
		"sender": senderOf(r.Sender), "topic": []byte(r.Topic)}
	if deadline, ok := ctx.Deadline(); ok {
		event["left"] = time.Until(deadline).Milliseconds()
	}

	answer, err := s.handle(ctx, event)
	if answer == nil {
		answer = &command{Data: r.Data, Headers: r.Header}
	}
	r.ReplyHeader = answer.Headers
	return answer.Data, err
}
