// SPDX-License-Identifier: LGPL-2.1-or-later

// Package dmring makes a Go program a member of a ring, for publish/subscribe and RPC between the
// hosts of a cluster without a broker. It calls libdmring through cgo, and runs on Linux.
// Elsewhere and without cgo, it compiles, and [Connect] returns [errors.ErrUnsupported].
//
// [Connect] returns a [Conn], which any number of goroutines may share. Goroutines that wait in
// this package hold no operating system thread.
//
// # Messages
//
// [Conn.Publish] sends a message to the subscribers of a topic, and [Conn.Broadcast] to all
// members. Both wait while the ring is full. They return when the message is accepted, and a host
// failure can still lose it then. To wait until it cannot, use [Confirm] or [Conn.Flush].
//
// Each [Subscription] has its own queue. Where messages may be missing, it reports [ErrGap] at that
// place in their order. A program that keeps state from messages must then reload that state.
//
// # Calls
//
// [Conn.Serve] offers a service, and [Conn.Call] sends a request to one of its servers. The
// deadline of the call's context becomes that of the handler's context. Every failed call matches
// exactly one of [ErrNotExecuted], [ErrOutcomeUnknown] and [ErrHandlerFailed]. A handler gives
// an expected answer such as "not found" as an [ApplicationError].
//
// # Caches
//
// [NewCache] returns a [Cache], whose keys any process on any host can invalidate. It needs no Conn.
// Do not build one from a subscription: that can return an old value after a pause.
//
// # Tables
//
// [OpenTable] returns a [Table], a replicated key-value store with transactions, watches and locks.
// It needs no Conn. [Table.Lead] elects a leader.
//
// # Outages
//
// A program may start before its ring. After a restart of dmring-host, an eviction or a recreated
// ring, the connection attaches again with its subscriptions and services. Meanwhile, publishing
// and calls wait until their contexts end. [Conn.State] shows an outage, and the log reports it.
//
// # Shutting down
//
// [Conn.Drain] finishes the work that has arrived, so that a deploy fails no call. [Conn.Close]
// does not wait for that. Both confirm the sent messages, and return an error if something may be
// lost. Go has no exit handlers, so call one of them before main returns.
//
// # Testing
//
// The package [dmring.invalid/dmring/dmringtest] gives each test a private ring, which needs no
// daemon and no kernel module.
package dmring
