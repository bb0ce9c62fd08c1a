# SPDX-License-Identifier: LGPL-2.1-or-later
#
# "make dist" packs the committed module into build/dist at the top of the tree. It needs no Go.

include ../../tools/quiet.mk

VERSION := $(shell sed -n 's/^.define DMRING_VERSION.*"\(.*\)"/\1/p' ../../include/uapi/linux/dmring.h)
OUT ?= ../../build/dist

dist:
	mkdir -p $(call quote,$(OUT))
	git archive --prefix=dmring-go/ -o $(call quote,$(OUT))/dmring-go-$(VERSION).tar.gz HEAD -- . ':!Makefile'

.PHONY: dist
