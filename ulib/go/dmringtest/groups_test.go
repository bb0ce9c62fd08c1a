// SPDX-License-Identifier: LGPL-2.1-or-later

package dmringtest_test

import (
	"context"
	"testing"

	"dmring.invalid/dmring"
	"dmring.invalid/dmring/dmringtest"
)

func TestGroup(t *testing.T) {
	ctx, ring := t.Context(), dmringtest.NewRing(t)
	ring.GroupPrefix("billing", "orders.")
	ring.Group("billing", "refund")

	conn := ring.Connect()
	for _, topic := range []string{"orders.new", "refunds", "refund"} {
		wantError(t, conn.Publish(ctx, topic, []byte("17")), nil)
	}

	jobs := make(chan string, 3)
	wantError(t, conn.Serve(ctx, "billing", func(_ context.Context, r *dmring.Request) ([]byte, error) {
		jobs <- r.Header["dmring-topic"] + " " + string(r.Data)
		return nil, nil
	}), nil)

	got := map[string]bool{<-jobs: true, <-jobs: true}
	if !got["orders.new 17"] || !got["refund 17"] {
		t.Fatalf("got the jobs %v", got)
	}
}
