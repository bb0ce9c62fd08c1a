// SPDX-License-Identifier: LGPL-2.1-or-later

package dmring

import (
	"strings"
	"testing"
)

// FuzzParseHeader checks that each header has the value of the first line with its name.
func FuzzParseHeader(f *testing.F) {
	for _, seed := range []string{"", "a: 1\nb: \na: 2\n", "no colon\n\n: \n", "a: b: c"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		h := parseHeader([]byte(text))
		for name, value := range h {
			_, rest, found := strings.Cut("\n"+text+"\n", "\n"+name+": ")
			if !found || !strings.HasPrefix(rest, value+"\n") {
				t.Errorf("%q has no first header %q with %q", text, name, value)
			}
		}
		if strings.Contains(text, ": ") != (len(h) > 0) {
			t.Errorf("%q has the headers %q", text, h)
		}
	})
}
