// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest

// Group declares a queue group, like a "group" line in dmring.conf. Each message with this topic
// becomes one job for the service. The group and its waiting jobs end with the test. Group stops
// the test if it fails, so call it from the test's goroutine.
func (r *Ring) Group(service, topic string) {
	r.t.Helper()
	r.group(service, topic, false)
}

// GroupPrefix is like [Ring.Group], for all topics that start with prefix.
func (r *Ring) GroupPrefix(service, prefix string) {
	r.t.Helper()
	r.group(service, prefix, true)
}

func (r *Ring) group(service, topic string, isPrefix bool) {
	r.t.Helper()

	if err := declareGroup(r.Name, service, topic, isPrefix); err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { clearGroups(r.Name) })
}
