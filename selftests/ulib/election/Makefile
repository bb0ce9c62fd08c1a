# SPDX-License-Identifier: GPL-2.0-only
#
# The programs in Go of "run" and "examples". Without a recent Go, the default target does nothing,
# so that the other tests can be built. The go command knows what is out of date.

GO := $(abspath ../../../tools/go)

all: $(if $(shell $(GO) version 2>/dev/null),candidate leader)

candidate:
	$(GO) build -o $@ .

leader:
	$(GO) -C ../../../examples/leader build -o $(CURDIR)/$@ .

clean:
	$(RM) candidate leader

.NOTPARALLEL:
.PHONY: all candidate leader clean
