# SPDX-License-Identifier: GPL-2.0-only
#
# Builds each C file of a folder into a test program, with the kernel's harness and the library.

DMRING_CACHE ?= /var/cache/dmring
KSELFTEST ?= $(DMRING_CACHE)/linux-source-6.1/tools/testing/selftests
ULIB := ../../ulib
vpath %.c ../lib

CFLAGS ?= -O2 -g
override CFLAGS += -std=gnu11 -Wall -Wextra -pthread
override CPPFLAGS += -D_GNU_SOURCE -I../.. -I../../include/uapi -I$(ULIB)/include -isystem $(KSELFTEST) -MMD -MP
LIBS := $(ULIB)/libdmring.a -lmnl -lurcu-bp
RIG := rig-netlink.o rig-member.o

PROGS := $(basename $(wildcard *.c))

all: $(PROGS)

$(PROGS): %: %.o $(RIG) $(ULIB)/libdmring.a
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $(filter %.o,$^) $(LIBS)

$(ULIB)/libdmring.a: FORCE
	$(MAKE) -C $(ULIB) libdmring.a

clean:
	$(RM) $(PROGS) *.o *.d

-include $(wildcard *.d)

.PHONY: all clean FORCE
