# SPDX-License-Identifier: GPL-2.0-or-later
#
# dmring-bench. Needs json-c, libmnl and, in ../ulib, libdmring; netlink as ringctl speaks it. A peer of the
# measurement is one file with a struct bench_transport, named in main.c.

PKG_CONFIG ?= pkg-config
ULIB ?= ../ulib
CTL := ../ctl
UAPI := ../include/uapi

CFLAGS ?= -O2 -g
override CFLAGS += -std=gnu11 -Wall -Wextra
override CPPFLAGS += -I$(UAPI) -I$(ULIB)/include -I$(CTL) -D_GNU_SOURCE -MMD -MP
override CPPFLAGS += $(shell $(PKG_CONFIG) --cflags json-c libmnl)
override LDLIBS += $(shell $(PKG_CONFIG) --libs json-c libmnl liburcu-bp) -pthread

OBJS := main.o measure.o run.o report.o dmring.o calls.o seqpacket.o idle.o memory.o departures.o flush.o \
	hosts.o views.o coordinator.o common.o ends.o

TABLE_OBJS := table.o table-reads.o table-commits.o table-lock.o

all: dmring-bench table-bench

table-bench: $(TABLE_OBJS) $(ULIB)/libdmring.a
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)

dmring-bench: $(OBJS) $(CTL)/nl.o $(CTL)/netlink.o $(ULIB)/libdmring.a
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)

$(ULIB)/libdmring.a:
	$(MAKE) -C $(ULIB)

$(CTL)/%.o:
	$(MAKE) -C $(CTL) $*.o

clean:
	$(RM) dmring-bench $(OBJS) $(OBJS:.o=.d)
	$(RM) table-bench $(TABLE_OBJS) $(TABLE_OBJS:.o=.d)
	$(RM) -r out

-include $(OBJS:.o=.d) $(TABLE_OBJS:.o=.d)

.PHONY: all clean
