// SPDX-License-Identifier: GPL-2.0-or-later

// The tag lets the linters check the other files without a download.

//go:build nats

package main

import (
	"errors"
	"sync"

	"github.com/nats-io/nats.go"
)

type natsSystem struct{ conn *nats.Conn }

var natsHeaders [headerSets]nats.Header

var prepareNatsHeaders = sync.OnceFunc(func() {
	for set := range headers {
		natsHeaders[set] = nats.Header{}
		for _, h := range headers[set] {
			natsHeaders[set].Set(h.name, h.value)
		}
	}
})

func dataOf(m *nats.Msg) []byte {
	checkHeaders(m.Data, m.Header.Get)
	return m.Data
}

func init() {
	systems["nats"] = func(url string) (system, error) {
		prepareNatsHeaders()
		fail := func(_ *nats.Conn, _ *nats.Subscription, err error) { must(err) }
		conn, err := nats.Connect(url, nats.NoReconnect(), nats.ErrorHandler(fail))
		return natsSystem{conn}, err
	}
}

func (s natsSystem) publish(topic string, data []byte) error {
	if set, ok := headerSet(data); ok {
		return s.conn.PublishMsg(&nats.Msg{Subject: topic, Header: natsHeaders[set], Data: data})
	}
	return s.conn.Publish(topic, data)
}

func (s natsSystem) publishConfirmed(topic string, data []byte) error {
	return errors.Join(s.publish(topic, data), s.flush())
}

func (s natsSystem) flush() error {
	return s.conn.Flush()
}

func (s natsSystem) subscribe(topic string, handle func(data []byte)) error {
	subscription, err := s.conn.Subscribe(topic, func(m *nats.Msg) { handle(dataOf(m)) })
	if err != nil {
		return err
	}

	// With the default limits, a subscriber that is behind drops messages.
	return errors.Join(subscription.SetPendingLimits(-1, -1), s.flush())
}

func (s natsSystem) queue(string, []byte) error {
	return errors.ErrUnsupported
}

func (s natsSystem) work(handle func(data []byte)) error {
	subscription, err := s.conn.QueueSubscribe(workTopic, workService,
		func(m *nats.Msg) { handle(dataOf(m)) })
	if err != nil {
		return err
	}
	return subscription.SetPendingLimits(-1, -1)
}

func (s natsSystem) call(service string, data []byte) ([]byte, error) {
	request := nats.Msg{Subject: service, Data: data}
	if set, ok := headerSet(data); ok {
		request.Header = natsHeaders[set]
	}

	reply, err := s.conn.RequestMsg(&request, callTimeout)
	if err != nil {
		return nil, err
	}
	return reply.Data, nil
}

// echo handles one request at a time, which is the cheapest way.
func (s natsSystem) echo(service string) error {
	_, err := s.conn.Subscribe(service, func(m *nats.Msg) { must(m.Respond(dataOf(m))) })
	return err
}

func (s natsSystem) close() {
	s.conn.Close()
}
