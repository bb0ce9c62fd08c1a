// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"bytes"
	"fmt"
	"net/url"
	"strings"
	"syscall"
)

// A Header holds the headers of a message, a request or a reply, of up to 4 KiB in all.
//
// A name is printable ASCII without spaces and colons, and its case matters. A value has no control
// characters except tabs. If a sender in another language repeats a name, its first value counts.
//
// A Header is also an option of [Conn.Publish], [Conn.Broadcast] and [Conn.Call]. For tracing,
// convert it to OpenTelemetry's propagation.MapCarrier.
type Header map[string]string

// parseHeader returns nil if there are no headers.
func parseHeader(lines []byte) Header {
	if len(lines) == 0 {
		return nil
	}

	h := make(Header, bytes.Count(lines, []byte{'\n'}))
	for rest := string(lines); rest != ""; {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")

		name, value, isValid := strings.Cut(line, ": ")
		if _, isRepeated := h[name]; isValid && !isRepeated {
			h[name] = value
		}
	}
	return h
}

// topic decodes the header of a queue group's job. Only a sender's own one can be malformed.
func (h Header) topic() string {
	text := h["dmring-topic"]
	if topic, err := url.PathUnescape(text); err == nil {
		return topic
	}
	return text
}

// headerError omits the value, which may be a secret.
func headerError(name string, errno syscall.Errno, limit int) *Error {
	if errno == syscall.EMSGSIZE {
		return &Error{Errno: errno, Text: fmt.Sprintf("the headers exceed %d bytes", limit)}
	}

	text := fmt.Sprintf("header %.64q has an invalid name or value", name)
	return &Error{Errno: errno, Text: text}
}
