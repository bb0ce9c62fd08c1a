// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux || !cgo

package dmring

import (
	"os"
	"time"
)

// This file replaces table_mux.go, as unsupported.go explains.

func openTableMux(uint64, string, uint, bool) (*tableMux, *Error) { return nil, unsupportedError() }

func (*tableBatch) next() tableRecord { return tableRecord{} }
func (tableBatch) free()              {}

const (
	flagCreate = iota
	flagMemory
	flagLocalReads
	flagStaleOK
	flagLease
	flagAllKeys
	flagContents
	flagTry
	versionAbsent
	versionPresent
	versionAny
	tableResult
	tableReady
	tableLost
	tableLog
	tableEnd
	tablePut
	tableDel
	tableReload
	tableStale
	tableFailed
)

type tableMux struct {
	opened, close, free func()
	cancel, unwatch     func(uint64)
	catchUp, sync       func(uint64) (bool, *Error)
	pollable            func() (*os.File, error)
	read                func() (tableBatch, bool, *Error)
	get                 func(string, bool) ([]byte, uint64, *Error)
	begin               func(bool) (*cTxn, uint64, *Error)
	put                 func(uint64, guard, string, []byte, putOptions) (bool, *Error)
	delete              func(uint64, guard, string, uint64, uint) (bool, *Error)
	prepare             func(uint64, guard, uint) (bool, *Error)
	commit              func(uint64, guard, *cTxn) (bool, *Error)
	watch               func(uint64, string, uint64, uint) (bool, *Error)
	take                func(uint64) tableBatch
	lock                func(uint64, string, []byte, uint) (*hold, *Error)
}

type hold struct {
	update func(uint64, []byte) (bool, *Error)
	unlock func(uint64) (bool, *Error)
	check  func() *Error
}

type cTxn struct {
	abort  func()
	get    func(string) ([]byte, uint64, *Error)
	list   func(string) (tableBatch, *Error)
	ttl    func(string) (time.Duration, *Error)
	put    func(string, []byte, Lifetime) *Error
	delete func(string) *Error
}
