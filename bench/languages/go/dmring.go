// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"context"

	"dmring.invalid/dmring"
)

type dmringSystem struct{ conn *dmring.Conn }

func init() {
	systems["dmring"] = func(ring string) (system, error) {
		conn, err := dmring.Connect(context.Background(), ring)
		return dmringSystem{conn}, err
	}
}

func (s dmringSystem) publish(topic string, data []byte) error {
	return s.conn.Publish(context.Background(), topic, data)
}

func (s dmringSystem) flush() error {
	return s.conn.Flush(context.Background(), dmring.Mark{})
}

func (s dmringSystem) subscribe(topic string, handle func(data []byte)) error {
	_, err := s.conn.Subscribe(context.Background(), topic,
		func(_ context.Context, m *dmring.Message) error {
			handle(m.Data)
			return nil
		})
	return err
}

func (s dmringSystem) queue(service string, data []byte) error {
	_, err := s.conn.Call(context.Background(), service, data, dmring.Pipelined())
	return err
}

func (s dmringSystem) work(handle func(data []byte)) error {
	return s.conn.Serve(context.Background(), workService,
		func(_ context.Context, job *dmring.Request) ([]byte, error) {
			handle(job.Data)
			return nil, nil
		})
}

func (s dmringSystem) call(service string, data []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()

	reply, err := s.conn.Call(ctx, service, data)
	if err != nil {
		return nil, err
	}
	return reply.Data, nil
}

func (s dmringSystem) echo(service string) error {
	return s.conn.Serve(context.Background(), service,
		func(_ context.Context, request *dmring.Request) ([]byte, error) {
			return request.Data, nil
		})
}

func (s dmringSystem) close() {
	s.conn.Close()
}
