// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"
)

const (
	topic          = "bench.0"
	maxDelays      = 2048 // BENCH_DELAYS_MAX
	warmUpInFlight = 64
	callTimeout    = 10 * time.Second
	probeAttempts  = 1000
	probePause     = 10 * time.Millisecond
)

// The offsets in a message, whose other bytes are 0
const (
	atLeft = 0  // the messages that follow in this round
	atSent = 8  // the send time in ns, or 0
	atSeq  = 16 // the messages before this one in all rounds
	atRest = 24
)

// An end runs the loops, which are the same for both systems.
type end struct {
	number, receivers, size, inFlight, rate, warmUp int64

	work  string // see bench/src/languages.c
	tally tally
	solo  solo // without receivers

	address string
	dial    func(address string) (system, error)
	zeros   []byte // the rest of each message

	system system
	seq    uint64       // of the next message; a receiver's handler owns it
	delays []int64      // of this round; a receiver's handler owns them
	rounds chan []int64 // the delays of each round that has arrived
}

func service(receiver int64) string {
	return fmt.Sprint("echo", receiver)
}

// stride is odd, so that every position in a batch is sampled.
func stride(count int64) int64 {
	return (count/maxDelays + 1) | 1
}

func (e *end) isSender() bool {
	return e.number == e.receivers
}

func (e *end) open() {
	if e.receivers == 0 {
		e.solo = e.openSolo()
		return
	}

	var err error
	e.system, err = e.dial(e.address)
	must(err)
	if e.isSender() {
		return
	}

	e.zeros = make([]byte, e.size-atRest)
	e.rounds = make(chan []int64, 1)
	if e.hasWorker() {
		must(e.system.work(e.doJob))
	} else if e.inFlight == 0 {
		must(e.system.subscribe(topic, e.receive))
	}
	must(e.system.echo(service(e.number)))
}

func (e *end) close() {
	if e.receivers == 0 {
		e.solo.close()
	} else {
		e.system.close()
	}
}

// probe waits until this host knows the receiver's service, and so its earlier subscription.
func (e *end) probe(receiver int64) (err error) {
	for attempt := 0; attempt < probeAttempts; attempt++ {
		if _, err = e.system.call(service(receiver), nil); err == nil {
			break
		}
		time.Sleep(probePause)
	}
	return err
}

func (e *end) connect() {
	for receiver := int64(0); e.isSender() && receiver < e.receivers; receiver++ {
		must(e.probe(receiver))
	}

	if e.inFlight == 0 {
		e.round(e.warmUp, 0, 0)
	} else {
		e.round(e.warmUp, warmUpInFlight, 0)
	}
}

// round returns the latencies that this end has measured, in ns.
func (e *end) round(count, inFlight, rate int64) []int64 {
	switch {
	case e.receivers == 0:
		for i := range count {
			e.solo.do(i)
		}
	case e.isSender() && inFlight > 0:
		return e.call(count, inFlight)
	case e.isSender() && e.hasWorker():
		e.sendJobs(count)
	case e.isSender():
		e.publish(count, rate)
	case inFlight == 0:
		return <-e.rounds
	}
	return nil
}

func (e *end) publish(count, rate int64) {
	data, began, every := make([]byte, e.size), time.Now(), stride(count)
	publish := e.system.publish
	if e.work == "confirmed" {
		publish = e.system.publishConfirmed
	}

	for i := int64(0); i < count; i++ {
		var sent int64

		if rate > 0 {
			time.Sleep(time.Duration(i+1)*time.Second/time.Duration(rate) - time.Since(began))
		}
		if i%every == 0 {
			sent = time.Now().UnixNano()
		}

		binary.LittleEndian.PutUint64(data[atLeft:], uint64(count-1-i))
		binary.LittleEndian.PutUint64(data[atSent:], uint64(sent))
		binary.LittleEndian.PutUint64(data[atSeq:], e.seq)
		e.seq++
		must(publish(topic, data))
	}
	must(e.system.flush())
}

func (e *end) isIntact(data []byte) bool {
	return int64(len(data)) == e.size && bytes.Equal(data[atRest:], e.zeros)
}

func (e *end) receive(data []byte) {
	if !e.isIntact(data) || binary.LittleEndian.Uint64(data[atSeq:]) != e.seq {
		log.Fatalf("message %d is lost, out of order or corrupt", e.seq)
	}
	e.seq++

	if sent := int64(binary.LittleEndian.Uint64(data[atSent:])); sent != 0 {
		e.delays = append(e.delays, time.Now().UnixNano()-sent)
	}
	if binary.LittleEndian.Uint64(data[atLeft:]) == 0 {
		delays := e.delays
		e.delays = nil
		e.rounds <- delays
	}
}

func (e *end) call(count, inFlight int64) []int64 {
	var callers sync.WaitGroup
	var begun atomic.Int64
	every, echo := stride(count), service(0)
	delays := make([]int64, (count+every-1)/every)

	caller := func() {
		defer callers.Done()
		data := make([]byte, e.size)

		for i := begun.Add(1) - 1; i < count; i = begun.Add(1) - 1 {
			binary.LittleEndian.PutUint64(data[atSeq:], uint64(i))
			sent := time.Now()
			reply, err := e.system.call(echo, data)
			must(err)

			if !bytes.Equal(reply, data) {
				log.Fatalf("call %d has the wrong reply", i)
			}
			if i%every == 0 {
				delays[i/every] = int64(time.Since(sent))
			}
		}
	}

	for ; inFlight > 0; inFlight-- {
		callers.Add(1)
		go caller()
	}
	callers.Wait()
	return delays
}
