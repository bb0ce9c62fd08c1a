# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of dmring_connect(). "members" runs on both platforms. "restarts" stops and kills a daemon
# of its own. "peer" is a program for selftests/system/chaos and deploys.sh. "ledger" and "idle" are
# for reloads of the module. "stats" tests the statistics of services on two hosts,
# "visible" the functions for caches on three, and "offers" when other hosts find a new service.

PROGS := members restarts peer ledger idle stats visible offers
SANITIZED_PROGS := restarts-thread members-address
OTHER_FILES := $(SANITIZED_PROGS) embedded.so
include ../../lib/programs.mk

members: acks.o batches.o calls.o event-loop.o failures.o forks.o drains.o headers.o jobs.o \
	lag.o loopback.o mux.o outcomes.o replies.o streaming.o helpers.o
members: names.o
restarts: cache.o changes.o linger.o mux-prefetch.o plugins.o prefetch.o races.o timeouts.o \
	helpers.o | embedded.so
offers: helpers.o
stats visible: helpers.o $(TOP)/common/libdmcommon.a
stats visible: override LDLIBS += -ljson-c

$(TOP)/ulib/libdmring.a $(TOP)/ulib/dmring.pc &: $(TOP)/ulib/libdmring-core.a
	$(MAKE) -C $(TOP)/ulib

embedded.so: $(TOP)/ulib/libdmring.a $(TOP)/ulib/dmring.pc
	$(QUIET_LD)$(CC) -shared -o $@ -Wl,--whole-archive $< -Wl,--no-whole-archive \
		$$($(PKG_CONFIG) --static --libs-only-other $(TOP)/ulib/dmring.pc) $(LDLIBS)

# These have a sanitized library. One compiler run keeps their objects apart from the others.
LIBRARY := $(filter-out $(TOP)/ulib/python/% $(TOP)/ulib/go/% $(TOP)/ulib/node/%, \
	$(wildcard $(TOP)/ulib/*.[ch] $(TOP)/ulib/*/*.[ch]))
restarts-thread: restarts.c event-loop.c lag.c
members-address: members.c calls.c event-loop.c failures.c forks.c drains.c headers.c jobs.c \
	lag.c loopback.c mux.c replies.c streaming.c
$(SANITIZED_PROGS): helpers.c helpers.h $(LIBRARY) $(LIBRIG)
	$(QUIET_CC)$(CC) $(filter-out -MMD -MP,$(CPPFLAGS)) -DDMRING_COMMIT='""' -std=gnu2x -pthread -g1 \
		-fsanitize=$(lastword $(subst -, ,$@)) -Wno-tsan -o $@ $(filter %.c,$^) $(LIBRIG) $(LDLIBS)

all: $(if $(QUICK),,$(SANITIZED_PROGS))
