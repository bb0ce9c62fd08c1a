# SPDX-License-Identifier: GPL-2.0-only
#
# The workers of services/ringapp/caches.py, which describes their commands. Without a recent Go,
# the default target does nothing, so that the other tests can be built.

GO := ../../../tools/go

all: $(if $(shell $(GO) version 2>/dev/null),worker)

# The go command knows what is out of date.
worker:
	$(GO) build -o $@ .

clean:
	$(RM) worker

.PHONY: all worker clean
