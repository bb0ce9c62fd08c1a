// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"log"
)

const headerSets = 16 // BENCH_HEADER_SETS

type header struct{ name, value string }

// headers has the sets of bench/src/headers.h. They are empty in a case without headers.
var headers [headerSets][]header

// setHeaders takes pairs of a name and a stem.
func setHeaders(words []string) {
	for ; len(words) >= 2; words = words[2:] {
		for set := range headers {
			headers[set] = append(headers[set], header{words[0], fmt.Sprintf("%s%x", words[1], set)})
		}
	}
}

// headerSet returns false for a message without headers. A probe is empty, and has none.
func headerSet(data []byte) (set int, ok bool) {
	if len(headers[0]) == 0 || len(data) == 0 {
		return 0, false
	}
	return int(data[atSeq] % headerSets), true
}

// checkHeaders looks up each header of the message with get.
func checkHeaders(data []byte, get func(name string) string) {
	set, ok := headerSet(data)
	if !ok {
		return
	}

	for _, h := range headers[set] {
		if get(h.name) != h.value {
			log.Fatalf("header %s is missing or wrong", h.name)
		}
	}
}
