# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of the module, on the kernel's test harness. They run in a guest, as root:
#   selftests/vm/run --load kmod/dmring.ko -- selftests/kmod/basic

DMRING_CACHE ?= /var/cache/dmring
KSELFTEST ?= $(DMRING_CACHE)/linux-source-6.1/tools/testing/selftests
ULIB := ../../ulib
vpath %.c ../lib ../ulib ../net/fixtures ../../kmod/core

CFLAGS ?= -O2 -g
override CFLAGS += -std=gnu11 -Wall -Wextra -pthread
override CPPFLAGS += -D_GNU_SOURCE -I../.. -I../../include/uapi -I$(ULIB)/include -isystem $(KSELFTEST) -MMD -MP
LIBS := $(ULIB)/libdmring.a -lmnl -lurcu-bp
RIG := rig-netlink.o rig-member.o traffic.o

PROGS := $(filter-out crash-scenes,$(basename $(wildcard *.c)))
# These share the harness and the fixtures, but need no module.
HOST_PROGS := traffic-self calls-process status-process

all: $(PROGS) $(HOST_PROGS)

$(PROGS) $(HOST_PROGS): %: %.o $(RIG) $(ULIB)/libdmring.a
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $(filter %.o,$^) $(LIBS)

# It single-steps through the library, not through the dynamic linker.
crash-points: crash-scenes.o step.o
crash-points: override LDFLAGS += -Wl,-z,now

racers fuzz-mmap: bystanders.o
old-host: fake.o wire.o unicast.o text.o

$(ULIB)/libdmring.a: FORCE
	$(MAKE) -C $(ULIB) libdmring.a

clean:
	$(RM) $(PROGS) $(HOST_PROGS) *.o *.d

-include $(wildcard *.d)

.PHONY: all clean FORCE
