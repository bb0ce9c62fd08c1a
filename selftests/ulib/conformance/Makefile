# SPDX-License-Identifier: GPL-2.0-only
#
# The drivers of the conformance list. Each language is a target. The default omits Go and Node if
# their toolchains are missing, so that the other tests can be built without them.

TOP := ../../..
OPTIONAL := $(foreach tool,go node,$(if $(shell command -v $(tool)),$(wildcard $(tool))))

all: c++ python asyncio $(OPTIONAL)

c++ go node: library
	$(MAKE) -C $@

python asyncio: package

package: library
	$(MAKE) -C $(TOP)/ulib/python

library:
	$(MAKE) -C $(TOP)/ulib

clean:
	for dir in c++ $(OPTIONAL); do $(MAKE) -C $$dir clean; done

.PHONY: all c++ python asyncio go node package library clean
