# SPDX-License-Identifier: GPL-2.0-or-later
#
# The benchmarks. Each transport is one file that defines a struct bench_transport.
# dmring-compare and store-bench are not part of "all": they need what "tools/setup bench" installs.

PACKAGES := libmnl liburcu-bp
UNINSTALLED := dmring-bench table-bench
CLEAN := dmring-compare store-bench store-bench-released build out languages/go-end peers/cxx.[do]
include ../tools/rules.mk

override CFLAGS += -std=gnu2x -Wno-unused-parameter
override LDLIBS += -lm

dmring-bench: $(filter src/%,$(OBJS)) $(LIBCOMMON) $(LIBDMRING)
table-bench: $(filter table/%,$(OBJS)) $(LIBDMRING)

# The tests' copy of the last release is less optimized than this tree, so it is of no use here.
build/released/ulib/libdmring.a: $(TOP)/selftests/released-commit
	$(RM) -r build/released && mkdir -p build/released
	git -C $(TOP) archive $(file <$<) | tar -x -C build/released
	$(MAKE) -C build/released userspace

store-bench: $(LIBDMRING)
store-bench-released: build/released/ulib/libdmring.a
store-bench store-bench-released: $(filter store/%,$(OBJS))
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS) -lnghttp2

# Zenoh is optional, because Debian does not have it.
ZENOH := $(wildcard $(or $(DMRING_CACHE),/var/cache/dmring)/zenoh)
ZENOH_LIBS := -L$(ZENOH)/lib -Wl,-rpath,$(ZENOH)/lib -lzenohc
PEERS := $(filter-out $(if $(ZENOH),,peers/zenoh.o),$(filter peers/%,$(OBJS))) build/idl/sample.o \
	peers/cxx.o store/etcd.o store/grpc.o

# Symbols are bound once, and not in each of thousands of processes.
dmring-compare: $(filter src/%,$(OBJS)) $(PEERS) $(LIBCOMMON) $(LIBDMRING)
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -Wl,-z,now -o $@ $^ $(LDLIBS) \
		-lzmq -liceoryx_binding_c -lhiredis -lnats -lssl -lcrypto -lddsc -lnghttp2 -lstdc++ \
		$(if $(ZENOH),$(ZENOH_LIBS))

CXXFLAGS ?= -O2 -g
# With -I., <compare> would be the script of that name.
peers/cxx.o: override CPPFLAGS := $(filter-out -I.,$(CPPFLAGS))
peers/cxx.o: peers/cxx.cpp
	$(QUIET_CC)$(COMPILE.cc) -std=gnu++23 -Wall -o $@ $<

-include peers/cxx.d

build/idl/sample.c: peers/sample.idl
	mkdir -p $(@D) && cd $(@D) && idlc $(abspath $<)

peers/cyclone.o: build/idl/sample.c
peers/zenoh.o: override CPPFLAGS += -isystem $(ZENOH)/include
peers/iceoryx.o: override CPPFLAGS += $(addprefix -isystem ,$(wildcard /usr/include/iceoryx/v*))
