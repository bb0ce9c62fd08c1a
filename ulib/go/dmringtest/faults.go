// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest

import "dmring.invalid/dmring/internal/bubble"

// A Fault is what [Ring.Inject] causes. The effects are those on a ring of several hosts.
type Fault int

const (
	// Gap gives each subscription [dmring.ErrGap], behind the messages that it has now.
	Gap Fault = iota + 1

	// LostMessage loses the next message of any connection after it was accepted. Subscriptions
	// get a gap in its place. Its sender gets [dmring.ErrLost] from a confirmation, from its next
	// message, or from closing.
	LostMessage

	// NoQuorum ends the quorum until Recovery. Subscriptions get a gap. Messages and requests are
	// accepted, but neither delivered nor confirmed, so calls to other connections time out.
	NoQuorum

	// Recovery returns the quorum, and delivers what has waited. The test's end does that too.
	Recovery
)

// Inject causes a fault. The ring must have a connection. Inject stops the test if it fails, so
// call it from the test's goroutine.
func (r *Ring) Inject(fault Fault) {
	r.t.Helper()
	r.inject(r.Name, fault)
}

// InjectTable is like [Ring.Inject] for the table, which has a ring of its own. After NoQuorum, its
// locks are lost, and its reads fail a moment later.
func (r *Ring) InjectTable(fault Fault) {
	r.t.Helper()

	name := r.TableName()
	r.inject(name, fault)
	r.t.Cleanup(func() { r.inject(name, Recovery) })
}

func (r *Ring) inject(name string, fault Fault) {
	r.t.Helper()

	if err := inject(name, fault); err != nil {
		r.t.Fatal(err)
	}
	bubble.Current().Wake()
}
