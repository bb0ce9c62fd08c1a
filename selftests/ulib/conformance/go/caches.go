// SPDX-License-Identifier: GPL-2.0-only

package main

import (
	"context"
	"time"

	"dmring.invalid/dmring"
)

type cache struct {
	*dmring.Cache[string, []byte]
	opened *command // has the timeout of invalidations
}

// cacheFields is a part of a command.
type cacheFields struct {
	Cache    int
	CacheKey *string `json:"cache_key"`
	MaxSize  int     `json:"max_size"`
	MaxAge   int     `json:"max_age"`
}

func performOnCache(ctx context.Context, cancel context.CancelFunc, cmd *command) (object, error) {
	if cmd.Op == "cache" {
		return nil, openCache(cmd)
	}

	c := find[*cache](&objects, cmd.Cache)
	switch cmd.Op {
	case "cache_get":
		if cmd.Cancellable {
			context.AfterFunc(cmd.cancelled, cancel)
		}
		data, err := c.Get(ctx, *cmd.CacheKey)
		for i := 1; cmd.Count != nil && i < *cmd.Count && err == nil; i++ {
			data, err = c.Get(ctx, *cmd.CacheKey)
		}
		return object{"data": data}, err
	case "cache_invalidate":
		ctx, cancel := c.opened.withTimeout(ctx)
		defer cancel()
		if cmd.CacheKey == nil {
			return nil, c.InvalidateAll(ctx)
		}
		return nil, c.Invalidate(ctx, *cmd.CacheKey)
	case "cache_stats":
		s := c.Stats()
		return object{"hits": s.Hits, "misses": s.Misses, "bypasses": s.Bypasses, "size": s.Size}, nil
	}
	return nil, c.Close()
}

func openCache(cmd *command) error {
	load := func(ctx context.Context, key string) ([]byte, error) {
		reply, err := cmd.conn().Call(ctx, cmd.Service, []byte(key))
		if err != nil {
			return nil, err
		}
		return reply.Data, nil
	}

	options := appendIf(nil, cmd.MaxSize != 0, dmring.MaxSize(cmd.MaxSize))
	options = appendIf(options, cmd.MaxAge != 0, dmring.TTL(time.Duration(cmd.MaxAge)*time.Millisecond))
	c, err := dmring.NewCache(cmd.Ring, string(*cmd.Topic), load, options...)
	objects.Store(cmd.ID, &cache{c, cmd})
	return err
}
