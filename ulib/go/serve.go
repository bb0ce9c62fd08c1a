// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"errors"
	"syscall"
	"time"
)

// A Request is a call as its handler sees it. It belongs to the handler, and stays valid.
type Request struct {
	Service string
	Header  Header // nil if there are no headers
	Data    []byte
	OneWay  bool    // the caller wants no reply
	Topic   string  // of the message behind a queue group's job; otherwise empty
	Sender  *Sender // nil unless the ring has the option "identify"

	// ReplyHeader is nil at first. The handler may set it to the headers of its reply or error.
	ReplyHeader Header
}

// A Handler answers a request with up to 1 MiB of data, or with an error. Each request has its own
// goroutine, so a handler may block for as long as it needs.
//
// The context has the caller's deadline, and no values of other requests. It ends at that deadline,
// when the handler returns, and when the connection is closed.
//
// For an expected answer such as "not found", return an [ApplicationError]. Any other error or a
// panic is logged, and the caller gets [ErrHandlerFailed] with up to 4 KiB of its text. The errno is
// that of a [syscall.Errno] in the error's chain, or else EIO. After an error at the deadline or
// later, the caller gets its timeout instead.
//
// A job ends when its handler returns. It counts as failed after a panic, or after an error that
// is no ApplicationError. Its outcome is unknown if the connection is closed before that.
//
// The error of a nested call is a failure of the handler, even if it is an application error. Its
// errno becomes EREMOTEIO, unless it is a timeout. To forward an ApplicationError, extract it with
// [errors.AsType], and return that.
type Handler func(ctx context.Context, request *Request) (reply []byte, err error)

// A service stays in Conn.services after Withdraw while its requests can still arrive.
type service struct {
	name      string
	handler   Handler
	isOffered bool
}

// Serve offers a service, whose name is 1 to 127 printable bytes, and returns. Its handlers run
// concurrently; see [MaxConcurrent]. The context has no effect after Serve has returned.
//
// Callers on all hosts then find the service. Serve waits a lap of the ring for that, which
// concurrent calls share. In an outage, it returns without an error after at most 2 s.
//
// If the connection already offers the service, the error matches [syscall.EEXIST].
func (c *Conn) Serve(ctx context.Context, name string, handler Handler,
	options ...ServeOption) error {
	var o serveOptions
	for _, option := range options {
		option(&o)
	}
	if o.maxConcurrent < 0 {
		return (&Error{Errno: syscall.EINVAL, Text: "MaxConcurrent is negative"}).in("serve", name)
	}
	if handler == nil {
		return (&Error{Errno: syscall.EINVAL, Text: "the handler is nil"}).in("serve", name)
	}

	err := interruptible(ctx, func(deliver func(*Error) bool) {
		c.offering.Lock()
		defer c.offering.Unlock()

		err := c.offer(name, handler, o.maxConcurrent)
		if !deliver(err) && err == nil {
			// After an error, the connection has ended, and the offer with it.
			_ = c.withdraw(name)
		}
	})
	if err == nil {
		err = c.awaitOffer(ctx, name)
	}
	return err.in("serve", name)
}

// awaitOffer waits until all hosts know the service. If ctx ends first, it withdraws the service.
func (c *Conn) awaitOffer(ctx context.Context, name string) *Error {
	err := c.perform(ctx, func(id uint64) (bool, *Error) { return c.mux.awaitOffers(id) })
	if err == nil {
		return nil
	}

	grace, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()

	// After an error, the withdrawal goes on, or the connection has ended and the offer with it.
	_ = c.Withdraw(grace, name)
	return err
}

// Withdraw ends the offer of a service. Requests that have arrived are still handled. If ctx ends
// while Withdraw waits, the service is withdrawn nevertheless.
//
// If the connection does not offer the service, the error matches [syscall.ENOENT].
func (c *Conn) Withdraw(ctx context.Context, name string) error {
	return interruptible(ctx, func(deliver func(*Error) bool) {
		c.offering.Lock()
		defer c.offering.Unlock()

		deliver(c.withdraw(name))
	}).in("withdraw", name)
}

// offer needs c.offering. It sets the handler first, because a request may overtake the result.
func (c *Conn) offer(name string, handler Handler, limit int) *Error {
	c.mu.Lock()
	previous := c.services[name]
	if !previous.isOffered {
		c.services[name] = service{name, handler, true}
	}
	c.mu.Unlock()

	err := c.setOffer(name, true, limit)
	if err != nil {
		c.setService(name, previous)
	}
	return err
}

// withdraw needs c.offering.
func (c *Conn) withdraw(name string) *Error {
	if err := c.setOffer(name, false, 0); err != nil {
		return err
	}

	c.setService(name, service{name: name, handler: c.services[name].handler})
	c.forgetWithdrawn()
	return nil
}

// forgetWithdrawn needs c.offering. Under c.mu, each request that was read has its handler already.
func (c *Conn) forgetWithdrawn() {
	c.mu.Lock()
	defer c.mu.Unlock()

	for name, s := range c.services {
		if !s.isOffered && !c.mux.hasService(name) {
			delete(c.services, name)
		}
	}
}

func (c *Conn) setOffer(name string, isOffered bool, limit int) (err *Error) {
	c.mu.Lock()
	if c.end != nil {
		err = c.closedErrorLocked()
	}
	c.mu.Unlock()

	if err == nil {
		block(func() { err = c.mux.setOffer(name, isOffered, limit) })
	}
	return err
}

func (c *Conn) setService(name string, s service) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if s.handler == nil {
		delete(c.services, name)
	} else {
		c.services[name] = s
	}
}

// An invocation has all that a handler's goroutine needs, in one allocation.
type invocation struct {
	request    Request
	ctx        requestContext
	handler    Handler
	capability uint64
	headers    []byte
}

// startHandlerLocked handles a DMRING_MUX_REQUEST.
func (c *Conn) startHandlerLocked(r *record) {
	s, exists := c.services[string(r.name)]
	if !exists {
		// Only a code or headers can be invalid.
		_ = c.mux.refuse(r.id, refusal{errno: syscall.ENOENT, text: "the service has no handler"})
		return
	}

	in := &invocation{
		request: Request{Service: s.name, Data: clone(r.data), OneWay: isOneWay(r.id),
			Sender: r.sender},
		ctx:        requestContext{parent: c.handlerContext},
		handler:    s.handler,
		capability: r.id,
		headers:    clone(r.headers),
	}
	if r.value >= 0 {
		in.ctx.deadline = time.Now().Add(time.Duration(r.value) * time.Millisecond)
	}
	go c.invoke(in)
}

var errGoexit = errors.New("the handler has called runtime.Goexit")

func (c *Conn) invoke(in *invocation) {
	service := in.request.Service
	in.request.Header = parseHeader(in.headers)
	if in.request.OneWay {
		in.request.Topic = in.request.Header.topic()
	}

	err := errGoexit
	defer func() {
		if err != nil {
			c.refuse(in, service, err)
		}
		in.ctx.finish()
	}()

	var reply []byte
	err = runHandler(func() (err error) {
		reply, err = in.handler(&in.ctx, &in.request)
		return err
	})
	if err == nil {
		err = c.reply(in, reply).in("reply", service)
		if err != nil {
			in.request.ReplyHeader = nil // they may be the cause
		}
	}
}

func (c *Conn) reply(in *invocation, data []byte) *Error {
	c.mu.Lock()
	defer c.mu.Unlock()

	// The ring has told the caller that the outcome is unknown.
	if c.isClosed {
		return nil
	}
	if in.request.OneWay {
		return c.mux.reply(in.capability, nil, nil)
	}
	return c.mux.reply(in.capability, data, in.request.ReplyHeader)
}
