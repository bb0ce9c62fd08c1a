// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring_test

import (
	"bytes"
	"errors"
	"maps"
	"strings"
	"syscall"
	"testing"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func TestSeveralHeadersAreMerged(t *testing.T) {
	server, client := pair(t)
	must(t, server.Serve(background, "echo", echo))

	first := dmring.Header{"a": "1", "b": "1"}
	reply, err := client.Call(background, "echo", nil, first, dmring.Header{"b": "2"})
	must(t, err)
	if !maps.Equal(reply.Header, dmring.Header{"a": "1", "b": "2"}) || first["b"] != "1" {
		t.Errorf("got %v, and the first header is now %v", reply.Header, first)
	}
}

// FuzzRoundTrip covers the decoding of records: a message is rejected, or arrives unchanged.
func FuzzRoundTrip(f *testing.F) {
	f.Add("t", "name", "value", []byte("data"))
	f.Add("\x00\xff", "a", "", []byte{})
	f.Add("t", "a", " b: c ", []byte("\x00"))
	f.Add("t", "a", "1\nadmin: yes", []byte{})
	f.Add("t", "a", "1\x002", []byte{})
	f.Add("t", "a\x00b", "1", []byte{})
	f.Add(strings.Repeat("t", 255), "a", strings.Repeat("v", 4092), []byte("1234567"))
	f.Add("t", "a", strings.Repeat("v", 4093), []byte{})

	conn := dmringtest.NewRing(f).Connect()
	sub, err := conn.Subscribe(background, "", nil, dmring.Prefix())
	if err != nil {
		f.Fatal(err)
	}

	f.Fuzz(func(t *testing.T, topic, name, value string, data []byte) {
		header := dmring.Header{name: value}
		err := conn.Publish(background, topic, data, header)
		if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EMSGSIZE) ||
			errors.Is(err, syscall.ENAMETOOLONG) {
			return
		}
		must(t, err)

		m, err := sub.Next(background)
		must(t, err)
		if m.Topic != topic || !maps.Equal(m.Header, header) || !bytes.Equal(m.Data, data) {
			t.Errorf("got %+v", m)
		}
	})
}
