# SPDX-License-Identifier: GPL-2.0-or-later
#
# The benchmarks. Each transport is one file that defines a struct bench_transport.
# dmring-compare is not part of "all": it needs the libraries that "tools/setup bench" installs.

PACKAGES := libmnl liburcu-bp
UNINSTALLED := dmring-bench table-bench
CLEAN := dmring-compare build out languages/go-end
include ../tools/rules.mk

override CFLAGS += -std=gnu11 -Wno-unused-parameter
override LDLIBS += -lm

dmring-bench: $(filter src/%,$(OBJS)) $(LIBCOMMON) $(LIBDMRING)
table-bench: $(filter table/%,$(OBJS)) $(LIBDMRING)

# Zenoh is optional, because Debian does not have it.
ZENOH := $(wildcard $(or $(DMRING_CACHE),/var/cache/dmring)/zenoh)
ZENOH_LIBS := -L$(ZENOH)/lib -Wl,-rpath,$(ZENOH)/lib -lzenohc
PEERS := $(filter-out $(if $(ZENOH),,peers/zenoh.o),$(filter peers/%,$(OBJS))) build/idl/sample.o

# Symbols are bound once, and not in each of thousands of processes.
dmring-compare: $(filter src/%,$(OBJS)) $(PEERS) $(LIBCOMMON) $(LIBDMRING)
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -Wl,-z,now -o $@ $^ $(LDLIBS) \
		-lzmq -liceoryx_binding_c -lhiredis -lnats -lssl -lddsc -lnghttp2 \
		$(if $(ZENOH),$(ZENOH_LIBS))

build/idl/sample.c: peers/sample.idl
	mkdir -p $(@D) && cd $(@D) && idlc $(abspath $<)

peers/cyclone.o: build/idl/sample.c
peers/zenoh.o: override CPPFLAGS += -isystem $(ZENOH)/include
peers/iceoryx.o: override CPPFLAGS += $(addprefix -isystem ,$(wildcard /usr/include/iceoryx/v*))
