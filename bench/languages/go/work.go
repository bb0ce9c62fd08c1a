// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"encoding/binary"
	"log"
	"sync"
)

const (
	workService = "bench"
	workTopic   = "work" // BENCH_GROUP_TOPIC
	atTotal     = atLeft // in a job: the jobs of all rounds, including this one
)

// A tally checks the jobs of a worker, which run in any order.
type tally struct {
	sync.Mutex
	count, sum uint64
}

func (e *end) hasWorker() bool {
	return e.work == "jobs" || e.work == "group"
}

func (e *end) sendJobs(count int64) {
	data, total := make([]byte, e.size), e.seq+uint64(count)
	send, name := e.system.queue, workService
	if e.work == "group" {
		send, name = e.system.publish, workTopic
	}

	binary.LittleEndian.PutUint64(data[atTotal:], total)
	for ; e.seq < total; e.seq++ {
		binary.LittleEndian.PutUint64(data[atSeq:], e.seq)
		must(send(name, data))
	}
	must(e.system.flush())
}

func (e *end) doJob(data []byte) {
	if !e.isIntact(data) {
		log.Fatal("a job is corrupt")
	}

	t := &e.tally
	t.Lock()
	defer t.Unlock()

	t.count++
	t.sum += binary.LittleEndian.Uint64(data[atSeq:])
	if t.count < binary.LittleEndian.Uint64(data[atTotal:]) {
		return
	}

	if t.sum != t.count*(t.count-1)/2 {
		log.Fatalf("one of the first %d jobs is lost or repeated", t.count)
	}
	e.rounds <- nil
}
