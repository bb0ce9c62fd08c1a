// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"log/slog"
	"maps"
	"time"
)

// A ConnectOption is an option of [Connect].
type ConnectOption func(*connectOptions)

type connectOptions struct {
	flags                uint
	maxRequests, backlog int
	isLazy, isPrivate    bool
	closeTimeout         time.Duration
	logger               *slog.Logger
	onState              *func(State) // a pointer keeps the options comparable
}

// Lazy makes [Connect] return even if the ring or dmring-host is missing. The connection keeps
// trying, as in any outage.
func Lazy() ConnectOption {
	return func(o *connectOptions) { o.isLazy = true }
}

// NoEcho keeps a connection's own messages from its subscriptions.
func NoEcho() ConnectOption {
	return func(o *connectOptions) { o.flags |= flagNoEcho }
}

// SendOnly makes a connection that cannot subscribe, and that no message wakes up. It can still
// publish, call and serve.
func SendOnly() ConnectOption {
	return func(o *connectOptions) { o.flags |= flagSendOnly }
}

// Lossy makes a slow connection get a gap instead of slowing any sender.
func Lossy() ConnectOption {
	return func(o *connectOptions) { o.flags |= flagLossy }
}

// Confirms promises that the program treats no message as sent until [Confirm] or [Conn.Flush] has
// confirmed it. A crash of this host then causes no gap elsewhere for this connection's sake, and
// only those two report a lost message.
func Confirms() ConnectOption {
	return func(o *connectOptions) { o.flags |= flagConfirms }
}

// CloseTimeout sets how long [Conn.Close] waits for confirmations. The default is 5 seconds.
func CloseTimeout(d time.Duration) ConnectOption {
	return func(o *connectOptions) { o.closeTimeout = d }
}

// MaxRequests is the default of [MaxConcurrent] for each service of the connection. Without either,
// a service runs at most 16 jobs at a time, and the limit for its calls grows with the load.
func MaxRequests(n int) ConnectOption {
	return func(o *connectOptions) { o.maxRequests = n }
}

// Backlog limits the memory for the unread messages of a slow connection. Beyond that, the ring's
// options decide whether the senders wait or the connection gets a gap. The default is 1 to 8 MiB.
func Backlog(bytes int) ConnectOption {
	return func(o *connectOptions) { o.backlog = bytes }
}

// Private selects a ring in this process, which needs no daemon and no kernel module. Private
// connections with the same name share a ring.
func Private() ConnectOption {
	return func(o *connectOptions) { o.isPrivate = true }
}

// Logger sets the log for outages, for errors and panics of handlers, for gaps that nobody
// handles, and for a loss at [Conn.Close]. The default is [slog.Default].
func Logger(l *slog.Logger) ConnectOption {
	return func(o *connectOptions) { o.logger = l }
}

// OnState calls f with the first state, and after each loss or return of the ring or the quorum.
// The calls are in order, in a goroutine of the package. The log of outages waits for them.
func OnState(f func(State)) ConnectOption {
	return func(o *connectOptions) { o.onState = &f }
}

// A ServeOption is an option of [Conn.Serve].
type ServeOption func(*serveOptions)

type serveOptions struct {
	maxConcurrent int
}

// MaxConcurrent limits the handlers of this service that run at a time to n, which is at most
// 1,024. Further requests wait for whichever server is free, and the other services go on.
//
// A handler no longer counts after its request's deadline. Nor does it hold back a call of this
// connection that has begun after the handler did, so a service can call itself.
func MaxConcurrent(n int) ServeOption {
	return func(o *serveOptions) { o.maxConcurrent = n }
}

// A SubscribeOption is an option of [Conn.Subscribe] and [Conn.SubscribeBroadcast].
type SubscribeOption func(*subscribeOptions)

type subscribeOptions struct {
	flags uint
	onGap func(context.Context, error) error
}

// Prefix subscribes to all topics that start with the given one, which may be empty.
func Prefix() SubscribeOption {
	return func(o *subscribeOptions) { o.flags |= flagPrefix }
}

// OnGap calls f where messages may be missing, with an error that matches [ErrGap] and says why.
// It runs in order with the subscription's [MessageHandler], and under the same rules. Without
// OnGap, the gap is logged.
//
// A gap also announces an outage. No updates arrive then, so use state that comes from messages
// only while [Conn.State] shows a quorum.
func OnGap(f func(ctx context.Context, gap error) error) SubscribeOption {
	return func(o *subscribeOptions) { o.onGap = f }
}

// sendOptions is passed by value, so that options cost no allocation.
type sendOptions struct {
	flags  uint
	header Header
}

// A PublishOption is [Confirm] or a [Header].
type PublishOption interface {
	applyToPublish(sendOptions) sendOptions
}

// A CallOption is [Idempotent], [OneWay], [Pipelined], [Each] or a [Header].
type CallOption interface {
	applyToCall(sendOptions) sendOptions
}

type publishFlags uint

func (f publishFlags) applyToPublish(o sendOptions) sendOptions {
	o.flags |= uint(f)
	return o
}

type callFlags uint

func (f callFlags) applyToCall(o sendOptions) sendOptions {
	o.flags |= uint(f)
	return o
}

func (h Header) applyToPublish(o sendOptions) sendOptions { return o.with(h) }
func (h Header) applyToCall(o sendOptions) sendOptions    { return o.with(h) }

// with adds headers. The later of two values counts, and the caller's maps do not change.
func (o sendOptions) with(h Header) sendOptions {
	if len(o.header) == 0 {
		o.header = h
		return o
	}

	o.header = maps.Clone(o.header)
	maps.Copy(o.header, h)
	return o
}

// Confirm waits until every host has the message, so that no failure can lose it.
func Confirm() PublishOption { return publishFlags(flagConfirm) }

// Idempotent allows a call to be repeated once if its server or that host dies. The call also
// survives a reconnect. A job is offered again up to three times.
func Idempotent() CallOption { return callFlags(flagIdempotent) }

// OneWay sends a job: the call returns an empty reply as soon as the ring has taken the request.
// The request then waits for a free server, even after this program has exited. [Conn.Flush]
// reports a job that is lost, or whose server has died in its handler. A handler's error only shows
// in the service's statistics.
func OneWay() CallOption { return callFlags(flagOneWay) }

// Pipelined is like [OneWay], but the call waits only for buffer space, as [Conn.Publish] does.
// [Conn.Flush], [Conn.Drain] and [Conn.Close] wait until the ring has taken the job. They return
// [ErrLost] if it was refused, for example because its service has no server.
func Pipelined() CallOption { return callFlags(flagPipelined) }

// Each sends a one-way request to every other server of the service. It implies [OneWay].
func Each() CallOption { return callFlags(flagOneWay | flagEach) }
