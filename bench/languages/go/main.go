// SPDX-License-Identifier: GPL-2.0-or-later

// Command go-end is a sender or receiver of bench/compare, on dmring or on NATS.
// bench/src/languages.c describes its arguments and its steps.
package main

import (
	"encoding/binary"
	"fmt"
	"log"
	"os"
	"strings"
)

// The steps of bench/src/timed.c. A positive number is a round of so many messages.
const (
	stepClose   = 0
	stepOpen    = -1
	stepConnect = -2
)

const fixedArgs = 10 // before the headers, including the program's name

// A system is a connection to dmring or to NATS.
type system interface {
	// Each method sends or checks the headers that belong to a message; see headers.go.
	publish(topic string, data []byte) error
	// publishConfirmed waits for the confirmation of the message.
	publishConfirmed(topic string, data []byte) error
	// flush ends a stream.
	flush() error
	subscribe(topic string, handle func(data []byte)) error
	// queue sends a pipelined job.
	queue(service string, data []byte) error
	// work serves the jobs, and those of the queue group.
	work(handle func(data []byte)) error
	call(service string, data []byte) ([]byte, error)
	// echo serves requests by returning them.
	echo(service string) error
	close()
}

// systems has the function that connects to each system.
var systems = map[string]func(address string) (system, error){}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func write(values ...any) {
	for _, value := range values {
		must(binary.Write(os.Stdout, binary.LittleEndian, value))
	}
}

func main() {
	var name string
	var e end

	log.SetFlags(0)
	log.SetPrefix("go-end: ")
	_, err := fmt.Sscan(strings.Join(os.Args[1:], " "), &name, &e.address,
		&e.number, &e.receivers, &e.size, &e.inFlight, &e.rate, &e.warmUp, &e.work)
	if err != nil || systems[name] == nil {
		log.Fatal("invalid arguments; run this program through bench/compare")
	}
	e.dial = systems[name]
	setHeaders(os.Args[fixedArgs:])

	for {
		var step int64

		must(binary.Read(os.Stdin, binary.LittleEndian, &step))
		switch step {
		case stepOpen:
			e.open()
			write(true)
		case stepConnect:
			e.connect()
			write(true)
		case stepClose:
			e.close()
			write(true)
			return
		default:
			delays := e.round(step, e.inFlight, e.rate)
			write(true, int64(len(delays)), delays)
		}
	}
}
