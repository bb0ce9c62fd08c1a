# SPDX-License-Identifier: LGPL-2.1-or-later
#
# The tests of the Go package, with the race detector, and the program of the user guide. Without a
# recent Go, the default target does nothing, so that the other tests can be built.
# The suite "go" then fails.

GO := ../../../tools/go
TESTS := dmring.test dmringtest.test resources.test no-cgo.test

all: $(if $(shell $(GO) version 2>/dev/null),$(TESTS) shop)

dmring.test: PACKAGE := dmring.invalid/dmring
dmringtest.test: PACKAGE := dmring.invalid/dmring/dmringtest
resources.test: PACKAGE := .
no-cgo.test: PACKAGE := dmring.invalid/dmring

BUILD = $(GO) test -race
no-cgo.test: BUILD = $(GO) exec env CGO_ENABLED=0 go test

# The go command knows what is out of date. In parallel, it would compile the same packages twice.
$(TESTS):
	$(BUILD) -vet=off -c -o $@ $(PACKAGE)

shop: ../../../Documentation/user/go.rst $(wildcard $(addprefix ../../../ulib/,go/*.go go/*/*/*.go include/*.h))
	$(GO) exec ../../system/guide --go

clean:
	$(RM) $(TESTS) shop

.NOTPARALLEL:
.PHONY: all clean $(TESTS)
