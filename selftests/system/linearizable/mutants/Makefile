# SPDX-License-Identifier: GPL-2.0-only
#
# A C client and a daemon with a planted fault, for mutants.sh. TABLE= and CORE= select other copies
# of the sources. The tree must be built, because it supplies the daemon's other objects.

TOP := ../../../..
TABLE ?= $(TOP)/services/tables/lib
CORE ?= $(TOP)/kmod/core
OUT ?= .

SHIM_INCLUDE := $(TOP)/host/build/include
include $(TOP)/host/kmod.mk
.DEFAULT_GOAL := $(if $(filter .,$(OUT)),check,programs)

COMPILE = $(CC) -std=gnu2x -MMD -MP -D_GNU_SOURCE -I$(TOP) -I$(TOP)/ulib/include \
	-I$(TOP)/include/uapi $(CFLAGS) -c -o $@ $<
LIBCORE := $(TOP)/ulib/libdmring-core.a
TABLE_OBJS := $(patsubst $(TABLE)/%.c,$(OUT)/table/%.o,$(wildcard $(TABLE)/*.c $(TABLE)/*/*.c))
MUTATED := core/core-read-lease.o
DAEMON_OBJS := $(patsubst %.c,%.o,$(wildcard $(TOP)/host/*.c $(TOP)/host/*/*.c)) \
	$(addprefix $(TOP)/host/build/plain/kmod/,$(filter-out $(MUTATED),$(dmring-y)))

programs: $(OUT)/client $(OUT)/dmring-host

$(OUT)/client: $(OUT)/client.o $(TABLE_OBJS) $(TOP)/common/libdmcommon.a $(LIBCORE)
	$(CC) -pthread -o $@ $^ -lurcu-bp -lmnl

$(OUT)/dmring-host: $(OUT)/$(MUTATED) $(DAEMON_OBJS) $(TOP)/common/libdmcommon.a $(LIBCORE)
	$(CC) -pthread -o $@ $^ $(shell pkg-config --libs libmnl json-c libsodium libssl libcrypto)

$(OUT)/client.o: ../client.c
	$(COMPILE)

$(OUT)/table/%.o: $(TABLE)/%.c
	@mkdir -p $(@D)
	$(COMPILE) -D_FILE_OFFSET_BITS=64

$(OUT)/core/%.o: $(CORE)/%.c
	@mkdir -p $(@D)
	$(COMPILE) $(SHIM_CFLAGS) $(subst $(src)/core/,$(CORE)/,$(KMOD_CFLAGS))

# Each mutant has a fault that aims at it. Several rounds make up for a slow machine.
MUTANTS := $(TOP)/selftests/lib/mutants.sh system/linearizable/mutants
check:
	$(MUTANTS)/reader.list $(CURDIR)/try 6 pause-keeper idle-cut slow-link
	$(MUTANTS)/install.list $(CURDIR)/try 6 idle-resets

-include $(TABLE_OBJS:.o=.d)

.PHONY: programs check
