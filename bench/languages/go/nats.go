// SPDX-License-Identifier: GPL-2.0-or-later

// The tag lets the linters check the other files without a download.

//go:build nats

package main

import (
	"errors"

	"github.com/nats-io/nats.go"
)

type natsSystem struct{ conn *nats.Conn }

func init() {
	systems["nats"] = func(url string) (system, error) {
		fail := func(_ *nats.Conn, _ *nats.Subscription, err error) { must(err) }
		conn, err := nats.Connect(url, nats.NoReconnect(), nats.ErrorHandler(fail))
		return natsSystem{conn}, err
	}
}

func (s natsSystem) publish(topic string, data []byte) error {
	return s.conn.Publish(topic, data)
}

func (s natsSystem) flush() error {
	return s.conn.Flush()
}

func (s natsSystem) subscribe(topic string, handle func(data []byte)) error {
	subscription, err := s.conn.Subscribe(topic, func(m *nats.Msg) { handle(m.Data) })
	if err != nil {
		return err
	}

	// With the default limits, a subscriber that is behind drops messages.
	return subscription.SetPendingLimits(-1, -1)
}

func (s natsSystem) queue(string, []byte) error {
	return errors.ErrUnsupported
}

func (s natsSystem) work(handle func(data []byte)) error {
	subscription, err := s.conn.QueueSubscribe(workTopic, workService,
		func(m *nats.Msg) { handle(m.Data) })
	if err != nil {
		return err
	}
	return subscription.SetPendingLimits(-1, -1)
}

func (s natsSystem) call(service string, data []byte) ([]byte, error) {
	reply, err := s.conn.Request(service, data, callTimeout)
	if err != nil {
		return nil, err
	}
	return reply.Data, nil
}

// echo handles one request at a time, which is the cheapest way.
func (s natsSystem) echo(service string) error {
	_, err := s.conn.Subscribe(service, func(m *nats.Msg) { must(m.Respond(m.Data)) })
	return err
}

func (s natsSystem) close() {
	s.conn.Close()
}
