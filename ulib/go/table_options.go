// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"math"
	"reflect"
	"syscall"
	"time"
)

// A TableOption is [Private], [Logger], [InMemory], [WaitForKeepers], [LocalReads] or [StaleOK].
type TableOption interface {
	applyToTable(*tableOptions)
}

type tableOptions struct {
	flags  uint
	shared connectOptions
}

type tableFlags uint

func (f tableFlags) applyToTable(o *tableOptions)    { o.flags |= uint(f) }
func (f ConnectOption) applyToTable(o *tableOptions) { f(&o.shared) }

func (o *tableOptions) check() *Error {
	others := o.shared
	others.isPrivate, others.logger = false, nil
	if reflect.ValueOf(others).IsZero() {
		return nil
	}

	return &Error{Errno: syscall.EINVAL,
		Text: "of the options of Connect, a table takes only Private and Logger"}
}

// InMemory creates the table if it is missing and its ring has no keepers. Such a table can lose
// commits, and ends with its last handle. The log reports each possible loss.
func InMemory() TableOption { return tableFlags(flagMemory) }

// WaitForKeepers makes [OpenTable] wait until the keepers have created or restored the table.
func WaitForKeepers() TableOption { return tableFlags(flagCreate) }

// LocalReads lets reads outside of transactions miss the latest commits of other handles. They then
// never wait.
func LocalReads() TableOption { return tableFlags(flagLocalReads) }

// StaleOK is [LocalReads], but reads without a quorum return the last contents instead of failing.
func StaleOK() TableOption { return tableFlags(flagStaleOK | flagLocalReads) }

// A PutOption is a [Condition] or a [Lifetime]. Of each kind, the last one counts.
type PutOption interface {
	applyToPut(putOptions) putOptions
}

type putOptions struct {
	Lifetime
	version uint64
}

// A Condition makes a write fail with [ErrConflict] unless it holds at the commit.
type Condition struct {
	version uint64
}

// IfVersion requires that the entry has this version. 0 stands for an absent key.
func IfVersion(version uint64) Condition { return Condition{version} }

// IfAbsent requires that the key does not exist.
func IfAbsent() Condition { return Condition{versionAbsent} }

// IfPresent requires that the key exists.
func IfPresent() Condition { return Condition{versionPresent} }

func (c Condition) applyToPut(o putOptions) putOptions {
	o.version = c.version
	return o
}

// A Lifetime says when an entry is deleted, unless it is written again before. The zero value keeps
// it for ever.
type Lifetime struct {
	ttl   uint64 // milliseconds, or 0
	flags uint
}

// ExpireAfter deletes the entry after d, which must be positive and at most ten years.
func ExpireAfter(d time.Duration) Lifetime {
	if d <= 0 {
		return Lifetime{ttl: math.MaxUint64} // the library rejects this, but 0 means no limit
	}
	return Lifetime{ttl: uint64((d-1)/time.Millisecond + 1)}
}

// Lease deletes the entry when its [Table] is closed, its process dies, or its host loses the quorum.
func Lease() Lifetime { return Lifetime{flags: flagLease} }

func (l Lifetime) applyToPut(o putOptions) putOptions {
	o.Lifetime = l
	return o
}

// A WatchOption is an option of [Table.Watch].
type WatchOption func(*watchOptions)

type watchOptions struct {
	since uint64
	flags uint
}

// Since starts a watch after that version of the table, which any host may have seen.
func Since(version uint64) WatchOption {
	return func(o *watchOptions) { o.since = version }
}

// Contents starts a watch with [ChangeReload] and the present entries, unless it can resume as
// [Since] asks. It also reloads them where it would otherwise fail with [ErrHistoryLost].
func Contents() WatchOption {
	return func(o *watchOptions) { o.flags |= flagContents }
}
