// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"
	"sync"

	"dmring.invalid/dmring"
)

type dmringSystem struct{ conn *dmring.Conn }

var dmringHeaders [headerSets]dmring.Header

var prepareDmringHeaders = sync.OnceFunc(func() {
	for set := range headers {
		dmringHeaders[set] = dmring.Header{}
		for _, h := range headers[set] {
			dmringHeaders[set][h.name] = h.value
		}
	}
})

func checked(data []byte, h dmring.Header) []byte {
	checkHeaders(data, func(name string) string { return h[name] })
	return data
}

func init() {
	systems["dmring"] = func(ring string) (system, error) {
		prepareDmringHeaders()
		conn, err := dmring.Connect(context.Background(), ring)
		return dmringSystem{conn}, err
	}
}

func (s dmringSystem) publish(topic string, data []byte) error {
	if set, ok := headerSet(data); ok {
		return s.conn.Publish(context.Background(), topic, data, dmringHeaders[set])
	}
	return s.conn.Publish(context.Background(), topic, data)
}

func (s dmringSystem) publishConfirmed(topic string, data []byte) error {
	set, _ := headerSet(data)
	return s.conn.Publish(context.Background(), topic, data, dmring.Confirm(), dmringHeaders[set])
}

func (s dmringSystem) flush() error {
	return s.conn.Flush(context.Background(), dmring.Mark{})
}

func (s dmringSystem) subscribe(topic string, handle func(data []byte)) error {
	_, err := s.conn.Subscribe(context.Background(), topic,
		func(_ context.Context, m *dmring.Message) error {
			handle(checked(m.Data, m.Header))
			return nil
		})
	return err
}

func (s dmringSystem) queue(service string, data []byte) error {
	set, _ := headerSet(data)
	_, err := s.conn.Call(context.Background(), service, data, dmring.Pipelined(), dmringHeaders[set])
	return err
}

func (s dmringSystem) work(handle func(data []byte)) error {
	return s.conn.Serve(context.Background(), workService,
		func(_ context.Context, job *dmring.Request) ([]byte, error) {
			handle(checked(job.Data, job.Header))
			return nil, nil
		})
}

func (s dmringSystem) call(service string, data []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()

	set, _ := headerSet(data)
	reply, err := s.conn.Call(ctx, service, data, dmringHeaders[set])
	if err != nil {
		return nil, err
	}
	return reply.Data, nil
}

func (s dmringSystem) echo(service string) error {
	return s.conn.Serve(context.Background(), service,
		func(_ context.Context, request *dmring.Request) ([]byte, error) {
			return checked(request.Data, request.Header), nil
		})
}

func (s dmringSystem) close() {
	s.conn.Close()
}
