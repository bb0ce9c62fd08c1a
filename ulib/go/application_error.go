// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

// An ApplicationError is an expected answer of a handler, such as "not found". A [Handler] returns
// it, and may wrap it. It is not logged, and does not count as a failure of the service.
//
// The caller finds it in the error of [Conn.Call], with [errors.AsType] or [errors.Is]. That error
// also matches [ErrHandlerFailed].
type ApplicationError struct {
	Code   string // 1 to 63 printable ASCII characters, without spaces and colons
	Text   string // up to 4 KiB; a longer one is cut, and ends with "... [truncated]"
	Header Header // nil if there are no headers
}

// Error returns the code and the text.
func (e *ApplicationError) Error() string {
	if e.Text == "" {
		return e.Code
	}
	return e.Code + ": " + e.Text
}

// Is compares only the codes, so that a server and its callers can share a sentinel error.
func (e *ApplicationError) Is(target error) bool {
	other, isSame := target.(*ApplicationError)
	return isSame && other != nil && other.Code == e.Code
}
