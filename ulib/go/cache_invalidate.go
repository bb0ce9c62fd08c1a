// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"context"
	"log/slog"
	"syscall"
)

// Invalidate removes the key from all caches with this topic. Commit the change of its value first.
//
// No lookup that starts after this has returned nil gets the old value, in any process on any host.
// If a host has just failed, this waits until that host has stopped using its entries.
//
// It waits until ctx ends, or for 10 seconds if ctx has no deadline. This cache has then dropped the
// key, but others may keep it for now. The invalidation goes on until Close, even if ctx had ended
// before the call.
func (c *Cache[K, V]) Invalidate(ctx context.Context, key K) error {
	text, err := appendKey(nil, key)
	if err == nil {
		err = c.invalidate(ctx, text)
	}
	return err.in("invalidate in cache", c.topic)
}

// InvalidateAll is like [Cache.Invalidate], for all keys.
func (c *Cache[K, V]) InvalidateAll(ctx context.Context) error {
	return c.invalidate(ctx, nil).in("invalidate in cache", c.topic)
}

func (c *Cache[K, V]) invalidate(ctx context.Context, text []byte) *Error {
	c.mu.Lock()
	number, notices, err := c.startInvalidationLocked(text)
	c.mu.Unlock()

	c.warn(notices)
	if err != nil {
		return err
	}

	if _, hasDeadline := ctx.Deadline(); !hasDeadline {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, invalidationTimeout)
		defer cancel()
	}
	return c.awaitInvalidation(ctx, number)
}

func (c *Cache[K, V]) startInvalidationLocked(text []byte) (number uint64, _ []string, err *Error) {
	if c.core == nil {
		return 0, nil, cacheClosedError()
	}
	if c.poller == nil {
		if c.poller, err = c.core.pollable(); err != nil {
			return 0, nil, err
		}
	}

	if number, err = c.core.invalidate(text); err == nil {
		c.unconfirmed = number
	}
	return number, c.collectLocked(), err
}

func (c *Cache[K, V]) awaitInvalidation(ctx context.Context, number uint64) *Error {
	for {
		progress, err := c.outcome(number)
		if progress == nil {
			return err
		}
		if ctx.Err() != nil {
			ended := contextError(ctx)
			ended.Text = err.Text
			return ended
		}

		select {
		case <-progress:
		case <-ctx.Done():
		}
	}
}

// outcome returns a channel while the invalidation goes on. The error then says what it waits for.
func (c *Cache[K, V]) outcome(number uint64) (progress <-chan struct{}, _ *Error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.core == nil {
		return nil, closedError("the cache was closed before the invalidation was confirmed")
	}
	err := c.core.outcome(number)
	if err == nil || err.Errno != syscall.ETIMEDOUT {
		if c.unconfirmed == number {
			c.unconfirmed = 0
		}
		return nil, err
	}

	if c.progress == nil {
		c.progress = make(chan struct{})
		go c.announceProgress()
	}
	return c.progress, err
}

// announceProgress wakes all callers that wait for an invalidation, once. An idle cache therefore
// has no goroutine.
func (c *Cache[K, V]) announceProgress() {
	// The read fails only after Close, which the callers find themselves.
	_, _ = c.poller.Read(make([]byte, 8))

	c.mu.Lock()
	defer c.mu.Unlock()

	close(c.progress)
	c.progress = nil
}

// Close leaves the ring, frees the entries, and ends the contexts of running loaders. Lookups then
// fail with [ErrClosed]. Further calls of Close return the same result.
//
// It first waits up to 5 seconds, or the [CloseTimeout], for invalidations that are not confirmed
// yet. If one remains, other caches may keep an old value, and Close logs and returns an error.
func (c *Cache[K, V]) Close() error {
	c.closeOnce.Do(func() {
		c.closeError = c.linger().in("close cache", c.topic)
		if c.closeError != nil {
			c.log(slog.LevelError, "dmring: an invalidation may be lost", "error", c.closeError)
		}

		c.mu.Lock()
		core, poller := c.core, c.poller
		c.finalStats = core.stats()
		c.core, c.slots, c.finalStats.Size = nil, nil, 0
		c.mu.Unlock()

		c.endLifetime(cacheClosedError().in("get from cache", c.topic))
		if poller != nil {
			poller.Close()
		}
		block(core.free)
	})
	return c.closeError
}

func (c *Cache[K, V]) linger() *Error {
	c.mu.Lock()
	number := c.unconfirmed
	c.mu.Unlock()
	if number == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), c.closeTimeout)
	defer cancel()
	return c.awaitInvalidation(ctx, number)
}
