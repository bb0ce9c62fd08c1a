// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"syscall"
	"time"
)

// A CacheOption is [MaxSize], [TTL], [Private], [Logger] or [CloseTimeout].
type CacheOption interface {
	applyToCache(*cacheOptions)
}

type cacheOptions struct {
	maxSize    int
	ttl        time.Duration
	connection connectOptions
}

type cacheOption func(*cacheOptions)

func (f cacheOption) applyToCache(o *cacheOptions)   { f(o) }
func (f ConnectOption) applyToCache(o *cacheOptions) { f(&o.connection) }

// NoExpiry is the [TTL] of a cache whose values never expire.
const NoExpiry time.Duration = -1

// MaxSize limits the entries of a cache. The least recently used one makes room. The default is
// 10,000.
func MaxSize(entries int) CacheOption {
	return cacheOption(func(o *cacheOptions) { o.maxSize = entries })
}

// TTL sets how long a cache uses a value, from the start of its load. This limits the harm of a
// writer that dies before it has invalidated. The default is 5 minutes.
func TTL(d time.Duration) CacheOption {
	return cacheOption(func(o *cacheOptions) { o.ttl = d })
}

func (o *cacheOptions) check() *Error {
	others := o.connection
	others.isPrivate, others.logger, others.closeTimeout = false, nil, 0

	var text string
	switch {
	case o.maxSize < 1:
		text = "MaxSize must be at least 1"
	case o.ttl <= 0 && o.ttl != NoExpiry:
		text = "the TTL must be positive, or NoExpiry"
	case others != connectOptions{}:
		text = "of the options of Connect, a cache takes only Private, Logger and CloseTimeout"
	default:
		return nil
	}
	return &Error{Errno: syscall.EINVAL, Text: text}
}
