// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux || !cgo

package dmringtest

import "errors"

var errUnsupported = errors.New("dmringtest: private rings need Linux and cgo")

func inject(string, Fault) error { return errUnsupported }

func declareGroup(string, string, string, bool) error { return errUnsupported }

func clearGroups(string) {}
