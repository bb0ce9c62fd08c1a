# SPDX-License-Identifier: GPL-2.0-only
#
# The workers and senders of the tests of jobs. Those in Go and Node.js need tools/setup.

OTHER_FILES := go/peer
include ../../lib/programs.mk

all: $(if $(wildcard $(DMRING_CACHE)/go),peers)

peers:
	$(TOP)/tools/go -C go build -o peer
	$(MAKE) -C $(TOP)/ulib/node

.PHONY: peers
