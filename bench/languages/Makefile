# SPDX-License-Identifier: GPL-2.0-or-later
#
# The ends in Go and Node.js. They need "tools/setup bench".

GO := GOMODCACHE=$(or $(DMRING_CACHE),/var/cache/dmring)/bench-go GOPROXY=off ../../tools/go -C go

NATS := -modfile nats.mod -tags nats

all: go node

# CI does not download NATS, so its back end is vetted here.
go:
	$(GO) vet $(NATS)
	$(GO) build $(NATS) -o ../go-end

node:
	$(MAKE) -C ../../ulib/node

.PHONY: all go node
