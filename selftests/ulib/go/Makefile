# SPDX-License-Identifier: LGPL-2.1-or-later
#
# The tests of the Go package, with the race detector. Without a recent Go, the default target does
# nothing, so that the other tests can be built. The suite "go" then fails.

GO := ../../../tools/go
TESTS := dmring.test dmringtest.test resources.test

all: $(if $(shell $(GO) version 2>/dev/null),$(TESTS))

dmring.test: PACKAGE := dmring.invalid/dmring
dmringtest.test: PACKAGE := dmring.invalid/dmring/dmringtest
resources.test: PACKAGE := .

# The go command knows what is out of date. In parallel, it would compile the same packages twice.
$(TESTS):
	$(GO) test -race -vet=off -c -o $@ $(PACKAGE)

clean:
	$(RM) $(TESTS)

.NOTPARALLEL:
.PHONY: all clean $(TESTS)
