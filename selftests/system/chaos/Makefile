# SPDX-License-Identifier: GPL-2.0-only
#
# The Go and Node.js programs of a chaos run. The default does nothing until tools/setup has
# provided their toolchains, because most other tests do not need them.

TOP := ../../..

all: $(if $(wildcard $(or $(DMRING_CACHE),/var/cache/dmring)/go),peers)

peers:
	$(TOP)/tools/go -C go build -o peer
	$(MAKE) -C $(TOP)/ulib/node

clean:
	$(RM) go/peer

.PHONY: all peers clean
