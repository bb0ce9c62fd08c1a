// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// A payload of this size is most of its batch, so a copy would free little.
const largePayload = 64 << 10

// So many calls of Next ask for their goroutine's ID in any case; see noteReader.
const identifiedReads = 1024

// A Message is a received message. It belongs to its receiver, and stays valid.
type Message struct {
	Topic  string // empty for a broadcast
	Header Header // nil if there are no headers
	Data   []byte
	Sender *Sender // nil unless the ring has the option "identify"
}

// A MessageHandler handles the messages of a subscription, one at a time and in order. An error or
// a panic is logged, and the next message follows. The context ends when the connection is closed.
type MessageHandler func(ctx context.Context, m *Message) error

// A Subscription has a queue of the messages that match it. It is safe for concurrent use.
//
// A slow subscription delays the connection's others only when the queues are full, and then loses
// nothing. If it has also stopped for 0.75 s, or cannot keep the ring's limit on lag, it gets a gap
// instead, and the others go on.
type Subscription struct {
	// These do not change after Subscribe.
	conn    *Conn
	id      uint64
	topic   string
	handler MessageHandler
	onGap   func(context.Context, error) error
	ready   chan struct{} // has an element if the reader must look again
	turn    chan struct{} // has an element while a call of Next is the reader

	isStopped atomic.Bool   // by Unsubscribe or Close
	hasLeft   atomic.Bool   // the last caller of Next was cancelled, or waits for the drain
	reader    atomic.Uint64 // the ID of that goroutine; 0 before the first call

	// The reader has yet to get the last unread bytes of taken, which Conn.mu protects.
	taken  batch
	unread atomic.Int64

	// Only the reader uses these. With a handler, that is its goroutine.
	records   batch
	isShared  bool // a Message points into the memory of taken
	lastTopic string
	reads     uint64
	readers   map[uintptr]uint64 // the IDs of this batch's goroutines, by an address in their stacks
}

// Subscribe subscribes to a topic of 1 to 255 bytes; see also [Prefix]. Every message that is
// published after it has returned arrives, or a gap does. Several subscriptions can match a
// message, and each gets its own copy. The context has no effect after Subscribe has returned.
//
// The handler runs in a goroutine of the subscription. If it is nil, read with [Subscription.Next].
func (c *Conn) Subscribe(ctx context.Context, topic string, handler MessageHandler,
	options ...SubscribeOption) (*Subscription, error) {
	s, err := c.subscribe(ctx, topic, true, handler, options)
	return s, err.in("subscribe", topic)
}

// SubscribeBroadcast is like [Conn.Subscribe] for the messages without a topic.
func (c *Conn) SubscribeBroadcast(ctx context.Context, handler MessageHandler,
	options ...SubscribeOption) (*Subscription, error) {
	s, err := c.subscribe(ctx, "", false, handler, options)
	return s, err.in("subscribe", "")
}

func (c *Conn) subscribe(ctx context.Context, topic string, hasTopic bool, handler MessageHandler,
	options []SubscribeOption) (*Subscription, *Error) {
	var o subscribeOptions
	for _, option := range options {
		option(&o)
	}
	if handler == nil && o.onGap != nil {
		return nil, &Error{Errno: syscall.EINVAL, Text: "OnGap needs a handler"}
	}

	s := &Subscription{conn: c, topic: topic, handler: handler, onGap: o.onGap,
		ready: make(chan struct{}, 1), turn: make(chan struct{}, 1), readers: map[uintptr]uint64{}}

	c.mu.subscribing.Add(1)
	defer c.mu.subscribing.Add(-1)

	err := c.perform(ctx, func(id uint64) (bool, *Error) {
		return s.beginLocked(id, hasTopic, o.flags)
	})
	if err != nil {
		s.Unsubscribe()
		return nil, err
	}

	if handler != nil {
		go s.handleAll()
	}
	return s, nil
}

func (s *Subscription) beginLocked(id uint64, hasTopic bool, flags uint) (bool, *Error) {
	c := s.conn
	isPending, err := c.mux.subscribe(id, s.topic, hasTopic, flags)
	if err != nil {
		return false, err
	}
	s.id = id
	c.subscriptions[id] = s

	// A drain waits only for subscriptions that have a reader, and the goroutine may start late.
	if s.handler != nil {
		s.takeLocked()
	}
	return isPending, nil
}

func (s *Subscription) takeLocked() {
	records := s.conn.mux.take(s.id)

	// Only a busy reader keeps its memory for the next batch.
	if len(records) == 0 || s.isShared {
		s.taken, s.isShared = nil, false
	}
	s.taken = append(s.taken[:0], records...)
	s.records = s.taken
	s.unread.Store(int64(len(s.taken)))
}

// Unsubscribe ends the subscription, and discards its unread messages. A running drain reports
// those. It does not wait for a handler that has its message already, so a handler may call it.
// Further calls do nothing.
func (s *Subscription) Unsubscribe() {
	s.conn.mu.Lock()
	defer s.conn.mu.Unlock()

	s.unsubscribeLocked()
}

func (s *Subscription) unsubscribeLocked() {
	if c := s.conn; c.subscriptions[s.id] == s {
		delete(c.subscriptions, s.id)
		s.stop()
		c.mux.unsubscribe(s.id, s.taken[len(s.taken)-int(s.unread.Load()):].countMessages())
		s.taken = nil
	}
}

func (s *Subscription) stop() {
	s.isStopped.Store(true)
	s.wake()
}

func (s *Subscription) wake() {
	select {
	case s.ready <- struct{}{}:
	default:
	}
}

// Next waits for the next message of a subscription that has no handler. If ctx ends first, no
// message is lost. If several goroutines call Next, each message goes to one of them.
//
// It returns [ErrGap] where messages may be missing, and can then be called again. It returns
// [ErrClosed] after the end of the subscription or of its connection.
//
// A drain counts a message as handled at the next call of Next. So it waits until the reader gets
// ErrClosed, unsubscribes, is cancelled, or calls Drain itself. The drain fails if that leaves
// messages unread. So a loop must not use the context of the signal that starts the drain. A reader
// in another goroutine that wants no further message must unsubscribe before the drain.
func (s *Subscription) Next(ctx context.Context) (*Message, error) {
	m, err := s.nextInTurn(ctx)
	s.hasLeft.Store(err != nil && err.condition == context.Canceled)
	return m, err.in("receive", s.topic)
}

// isAbandoned reports whether the reader has left, and no other one has followed.
func (s *Subscription) isAbandoned() bool {
	return s.hasLeft.Load() && len(s.turn) == 0
}

func (s *Subscription) nextInTurn(ctx context.Context) (*Message, *Error) {
	if s.handler != nil {
		return nil, &Error{Errno: syscall.EINVAL, Text: "the subscription has a handler"}
	}
	if ctx.Err() != nil {
		return nil, contextError(ctx)
	}

	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
		defer s.noteReader()
		s.hasLeft.Store(false)
		return s.next(ctx)
	case <-ctx.Done():
		return nil, contextError(ctx)
	}
}

// noteReader lets Drain tell whether its caller is the reader. Asking for an ID takes microseconds,
// so a busy reader is recognized by its stack. A later goroutine can get the same memory, so each
// batch ends with a new question.
func (s *Subscription) noteReader() {
	s.reads++
	if s.reads <= identifiedReads || len(s.records) == 0 {
		clear(s.readers)
	}

	var local byte
	stack := uintptr(unsafe.Pointer(&local))
	id, isKnown := s.readers[stack]
	if !isKnown {
		id = goroutineID()
		s.readers[stack] = id
	}
	s.reader.Store(id)
}

// goroutineID returns the number in "goroutine 7 [running]:". Go has no other name for its caller.
func goroutineID() (id uint64) {
	var text [32]byte
	for _, digit := range text[len("goroutine "):runtime.Stack(text[:], false)] {
		if digit < '0' || digit > '9' {
			break
		}
		id = 10*id + uint64(digit-'0')
	}
	return id
}

func (s *Subscription) next(ctx context.Context) (*Message, *Error) {
	for len(s.records) == 0 || s.isStopped.Load() {
		if err := s.refill(); err != nil {
			return nil, err
		}
		if len(s.records) > 0 {
			break
		}

		select {
		case <-s.ready:
		case <-ctx.Done():
			return nil, contextError(ctx)
		}
	}

	r := s.records.next()
	s.unread.Store(int64(len(s.records)))
	if r.kind == recordGap {
		return nil, &Error{Errno: syscall.EOVERFLOW, Text: string(r.data), condition: ErrGap}
	}
	if string(r.name) != s.lastTopic {
		s.lastTopic = string(r.name)
	}
	if len(r.data) < largePayload {
		r.data = clone(r.data)
	} else {
		s.isShared = true
	}
	return &Message{Topic: s.lastTopic, Header: parseHeader(r.headers), Data: r.data,
		Sender: r.sender}, nil
}

// refill takes the next records, if there are any. It fails if there will be no more.
func (s *Subscription) refill() *Error {
	c := s.conn
	c.mu.Lock()
	defer c.mu.Unlock()

	s.records = nil
	if !s.isStopped.Load() {
		s.takeLocked()
	}

	switch {
	case len(s.records) > 0:
		return nil
	case c.end != nil:
		return c.closedErrorLocked()
	case s.isStopped.Load():
		return closedError("the subscription has ended")
	}
	return nil
}

// handleAll is the goroutine of a subscription that has a handler.
func (s *Subscription) handleAll() {
	hasEnded := false
	defer func() {
		if !hasEnded {
			s.conn.logFailure(s.conn.handlerContext, errGoexit, "topic", s.topic)
			go s.handleAll()
		}
	}()

	for !hasEnded {
		m, err := s.next(context.Background())
		switch {
		case err == nil:
			s.handle(m)
		case errors.Is(err, ErrGap):
			s.handleGap(err.in("receive", s.topic))
		default:
			hasEnded = true
		}
	}
}

func (s *Subscription) handle(m *Message) {
	ctx := s.conn.handlerContext
	if err := runHandler(func() error { return s.handler(ctx, m) }); err != nil {
		s.conn.logFailure(ctx, err, "topic", s.lastTopic)
	}
}

func (s *Subscription) handleGap(gap error) {
	ctx := s.conn.handlerContext
	if s.onGap == nil {
		s.conn.log(ctx, slog.LevelWarn, "dmring: a gap: messages may be missing",
			"topic", s.topic, "error", gap)
		return
	}

	if err := runHandler(func() error { return s.onGap(ctx, gap) }); err != nil {
		s.conn.logFailure(ctx, err, "topic", s.topic)
	}
}
