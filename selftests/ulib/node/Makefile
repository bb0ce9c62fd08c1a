# SPDX-License-Identifier: GPL-2.0-only

TOP := ../../..
include $(TOP)/tools/quiet.mk

NODE ?= node
HEADERS = $(shell $(NODE) -p 'path.join(process.execPath, "../../include/node")')

all: heap.node

heap.node: heap.c
	$(QUIET_CC)$(CC) -Wall -fPIC -shared -isystem '$(HEADERS)' -o $@ $<

clean:
	$(RM) heap.node

.PHONY: all clean
