# SPDX-License-Identifier: GPL-2.0-only
#
# A libdmring with a planted fault in its cache, for mutants.sh. CACHE= selects another copy of those
# sources. The tree must be built, because it supplies the library's other objects.

TOP := ../../../..
ULIB := $(TOP)/ulib
CACHE ?= $(ULIB)/cache
OUT ?= .
.DEFAULT_GOAL := $(if $(filter .,$(OUT)),check,$(OUT)/libdmring.so)

SONAME := $(shell objdump -p $(ULIB)/libdmring.so | awk '$$1 == "SONAME" { print $$2 }')
CACHE_OBJS := $(patsubst $(CACHE)/%.c,$(OUT)/%.o,$(wildcard $(CACHE)/*.c))

# The archive's own cache is not linked, because these objects define its symbols first. The tree's
# library names the other functions that are needed.
EXPORTS := $(shell nm -D --defined-only --without-symbol-versions $(ULIB)/libdmring.so | \
	awk '$$2 == "T" { print "-Wl,-u," $$3 }')

$(OUT)/libdmring.so: $(CACHE_OBJS) $(ULIB)/libdmring-core.a
	$(CC) -shared -pthread -Wl,-soname,$(SONAME) -Wl,--version-script=$(ULIB)/libdmring.map \
		-Wl,--no-undefined $(EXPORTS) -o $@ $^ $(shell pkg-config --libs liburcu-bp)

$(OUT)/%.o: $(CACHE)/%.c
	$(CC) -std=gnu2x -fPIC -D_GNU_SOURCE -D_FILE_OFFSET_BITS=64 -iquote $(ULIB)/cache \
		-I$(ULIB)/include -I$(TOP)/include/uapi $(CFLAGS) -c -o $@ $<

check:
	$(TOP)/selftests/lib/mutants.sh ulib/cache-workers/mutants/cache.list $(CURDIR)/try 3

.PHONY: check
