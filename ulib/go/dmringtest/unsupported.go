// SPDX-License-Identifier: LGPL-2.1-or-later

//go:build !linux || !cgo

package dmringtest

import "errors"

func inject(string, Fault) error {
	return errors.New("dmringtest: private rings need Linux and cgo")
}
