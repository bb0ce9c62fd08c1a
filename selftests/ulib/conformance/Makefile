# SPDX-License-Identifier: GPL-2.0-only
#
# The drivers of the conformance list. Each language is a target. The default builds those that
# are programs. It omits Go and Node without their toolchains, which other tests do not need.

TOP := ../../..
OPTIONAL := $(if $(shell $(TOP)/tools/go version 2>/dev/null),go) $(if $(shell command -v node),node)

all: c++ $(OPTIONAL)

c++ go node: library
	$(MAKE) -C $@

python asyncio: package

package: library
	$(MAKE) -C $(TOP)/ulib/python

library:
	$(MAKE) -C $(TOP)/ulib
	$(MAKE) -C $(TOP)/services/tables/lib

clean:
	for dir in c++ $(OPTIONAL); do $(MAKE) -C $$dir clean; done

.PHONY: all c++ python asyncio go node package library clean
