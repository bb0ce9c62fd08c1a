// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux || !cgo

package dmring

import (
	"os"
	"time"
)

// This file replaces cache_c.go; see unsupported.go.

func openCacheCore(string, string, *cacheOptions) (*cacheCore, *Error) {
	return nil, unsupportedError()
}

func sleepInRealTime(time.Duration) {}

const (
	cacheHit = iota
	cacheLoad
	cacheJoin
	cacheBypass
	defaultCacheSize
	defaultCacheTTL
	invalidationTimeout
)

type cacheCore struct {
	free       func()
	lookUp     func([]byte, *lookup) *Error
	finish     func(int, uint64, bool)
	collect    func(func(int))
	notices    func() []string
	invalidate func([]byte) (uint64, *Error)
	outcome    func(uint64) *Error
	pollable   func() (*os.File, *Error)
	stats      func() CacheStats
}
