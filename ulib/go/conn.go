// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"syscall"
	"time"

	"dmring.invalid/dmring/internal/bubble"
)

// A Conn is a connection to a ring. All its methods are safe for concurrent use, also in handlers.
// A program usually has one for each ring.
type Conn struct {
	// These do not change after Connect.
	ring           string
	logger         *slog.Logger // nil selects the default at the time of each record
	onState        func(State)  // may be nil
	closeTimeout   time.Duration
	mux            *mux
	poller         *os.File        // a duplicate of the multiplexer's descriptor
	handlerContext context.Context // the parent of all handlers' contexts
	cancelHandlers context.CancelCauseFunc
	attached       chan struct{} // closed at the first attach
	ended          chan struct{} // closed when end is set
	left           chan struct{} // closed when Close has finished
	closeOnce      sync.Once
	results        sync.Pool // of channels; a global pool would take one out of its synctest bubble

	// offering serializes the changes of services, and keeps mux open for them. It precedes mu.
	offering sync.Mutex

	// mu serializes the calls of mux, and protects the fields below. A goroutine that waits for it
	// holds no thread, as one would that waits for a lock in C. No user code runs under it.
	mu            muxLock
	lastID        uint64
	operations    map[uint64]chan result
	subscriptions map[uint64]*Subscription
	services      map[string]service // changed only under offering too
	state         State
	outage        string        // why the connection is not attached
	lastLog       chan struct{} // closed after the last record of logLater and call of onState
	end           *Error        // why the connection has ended, or nil
	closeError    *Error        // what Close has found to be lost or unconfirmed, or nil
	isDraining    bool
	isDrained     bool // the end is a successful drain
	isClosed      bool // mux must not be used
}

// State is the state of a connection at one moment.
type State struct {
	Connected  bool   // it is attached to the ring
	Quorum     bool   // its host belongs to the majority; false if that is unknown
	Reconnects uint64 // how often it has attached again
}

// Connect joins a ring. Unless the option [Lazy] is given, it waits for the ring and for
// dmring-host until ctx ends. The context has no effect after Connect has returned.
//
// The environment variable DMRING_HOST selects a daemon. Without it, the kernel module is used.
// The caller must end the connection with [Conn.Drain] or [Conn.Close].
func Connect(ctx context.Context, ring string, options ...ConnectOption) (*Conn, error) {
	o := connectOptions{closeTimeout: defaultCloseTimeout}
	for _, option := range options {
		option(&o)
	}

	c, err := open(ctx, ring, &o)
	if err != nil {
		return nil, err.in("connect", ring)
	}
	if o.isLazy {
		return c, nil
	}

	if err := c.waitAttached(ctx); err != nil {
		c.Close()
		return nil, err.in("connect", ring)
	}
	return c, nil
}

func open(ctx context.Context, ring string, o *connectOptions) (*Conn, *Error) {
	if o.maxRequests < 0 || o.backlog < 0 {
		return nil, &Error{Errno: syscall.EINVAL, Text: "MaxRequests or Backlog is negative"}
	}

	var m *mux
	err := interruptible(ctx, func(deliver func(*Error) bool) {
		var err *Error
		block(func() {
			if ctx.Err() != nil {
				err = contextError(ctx)
				return
			}
			m, err = openMux(ring, o)
		})
		if !deliver(err) && err == nil {
			block(func() { m.close() })
		}
	})
	if err != nil {
		return nil, err
	}

	c := newConn(ring, m, o)
	if err := c.startReader(); err != nil {
		block(func() { m.close() })
		return nil, err
	}
	return c, nil
}

func newConn(ring string, m *mux, o *connectOptions) *Conn {
	c := &Conn{
		ring:          ring,
		logger:        o.logger,
		closeTimeout:  o.closeTimeout,
		mux:           m,
		attached:      make(chan struct{}),
		ended:         make(chan struct{}),
		left:          make(chan struct{}),
		operations:    map[uint64]chan result{},
		subscriptions: map[uint64]*Subscription{},
		services:      map[string]service{},
	}

	if o.onState != nil {
		c.onState = *o.onState
	}
	c.results.New = func() any { return make(chan result, 1) }
	if o.isPrivate {
		c.mu.bubble = bubble.Current()
	}

	marked := context.WithValue(context.Background(), handlerKey{}, c)
	c.handlerContext, c.cancelHandlers = context.WithCancelCause(marked)
	return c
}

func (c *Conn) waitAttached(ctx context.Context) *Error {
	select {
	case <-c.attached:
		return nil
	case <-c.ended:
	case <-ctx.Done():
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.end != nil {
		return c.endErrorLocked()
	}
	err := contextError(ctx)
	if c.outage != "" {
		err.Text += ": " + c.outage
	}
	return err
}

// State returns the present state. After the connection has ended, only Reconnects is set.
func (c *Conn) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()

	state := c.state
	state.Quorum = state.Connected && c.mux.hasQuorum()
	return state
}

// setStateLocked handles a DMRING_MUX_STATE.
func (c *Conn) setStateLocked(r *record) {
	before, hadOutage := c.state, c.outage != ""
	isAttached := r.value == stateAttached
	state := State{Connected: isAttached, Quorum: isAttached && r.errno == 0, Reconnects: r.id}

	c.state = state
	if c.onState != nil {
		defer inOrder(&c.lastLog, func() { c.onState(state) })
	}
	if !isAttached {
		c.outage = string(r.data)
		c.logLaterLocked(slog.LevelWarn, "dmring: waiting for the ring", "reason", c.outage)
		return
	}

	c.outage = ""
	if hadOutage || r.id != before.Reconnects {
		c.logLaterLocked(slog.LevelWarn, "dmring: connected", "reconnects", r.id)
	}
	if !state.Quorum {
		c.logLaterLocked(slog.LevelWarn, "dmring: waiting for a quorum", "reason", string(r.data))
	} else if before.Connected && !before.Quorum {
		c.logLaterLocked(slog.LevelWarn, "dmring: this host has a quorum again")
	}

	select {
	case <-c.attached:
	default:
		close(c.attached)
	}
}
