# SPDX-License-Identifier: GPL-2.0-or-later
#
# The benchmarks. Each transport is one file that defines a struct bench_transport.
# dmring-compare is not part of "all": it needs the libraries that "tools/setup bench" installs.

PACKAGES := libmnl liburcu-bp
UNINSTALLED := dmring-bench table-bench
CLEAN := dmring-compare out
include ../tools/rules.mk

override CFLAGS += -std=gnu11 -Wno-unused-parameter
override LDLIBS += -lm

dmring-bench: $(filter src/%,$(OBJS)) $(LIBDMRING)
table-bench: $(filter table/%,$(OBJS)) $(LIBDMRING)

# Symbols are bound once, and not in each of thousands of processes.
dmring-compare: $(filter src/% peers/%,$(OBJS)) $(LIBDMRING)
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -Wl,-z,now -o $@ $^ $(LDLIBS) \
		-lzmq -liceoryx_binding_c -lhiredis -lnats -lssl

peers/iceoryx.o: override CPPFLAGS += $(addprefix -isystem ,$(wildcard /usr/include/iceoryx/v*))
