# SPDX-License-Identifier: GPL-2.0-only
#
# Programs of the tests between hosts: make, make clean

ULIB	:= ../../ulib
CFLAGS	?= -O2 -g
COMMON	:= -std=gnu11 -D_GNU_SOURCE -Wall -Wextra -pthread -I$(ULIB)/include \
	   -I../../include/uapi
LIBS	:= $(ULIB)/libdmring.a -lurcu-bp
HEADERS	:= $(wildcard *.h) $(ULIB)/include/dmring.h ../../include/uapi/linux/dmring.h
PROGS	:= flood hostile crowd storm judge call-storm call-mix call-member
STORM	:= storm.c storm-worker.c storm-book.c storm-end.c storm-office.c \
	   check.c
CORE	:= ../../kmod/core

all: $(PROGS)

$(ULIB)/libdmring.a: FORCE
	$(MAKE) -C $(ULIB) libdmring.a

flood: flood.c check.c $(HEADERS) $(ULIB)/libdmring.a
	$(CC) $(COMMON) $(CFLAGS) -o $@ flood.c check.c $(LIBS)

hostile: hostile.c hostile-cases.c hostile-fuzz.c hostile-member.c fake.c $(CORE)/wire.c \
	 $(CORE)/unicast.c $(CORE)/text.c $(HEADERS) \
	 $(wildcard $(CORE)/*.h) $(ULIB)/libdmring.a
	$(CC) $(COMMON) $(CFLAGS) -o $@ $(filter %.c,$^) $(LIBS)

# Static: its processes are started by the thousand, and fewer mappings are cheaper
storm: $(STORM) $(HEADERS) $(ULIB)/libdmring.a
	$(CC) $(COMMON) $(CFLAGS) -static -o $@ $(STORM) $(LIBS)

judge: judge.c ../sim/history.c $(CORE)/view.c $(wildcard ../sim/*.h $(CORE)/*.h)
	$(CC) $(COMMON) -I$(CORE) $(CFLAGS) -o $@ $(filter %.c,$^)

# Static as storm is
call-storm call-mix call-member: %: %.c $(HEADERS) $(ULIB)/libdmring.a
	$(CC) $(COMMON) $(CFLAGS) -static -o $@ $< $(LIBS)

crowd: crowd.c
	$(CC) $(COMMON) $(CFLAGS) -o $@ $<

clean:
	rm -f $(PROGS)

FORCE:
.PHONY: all clean FORCE
