# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of ringd. "make check" runs those that need no guest.

RINGD	:= ../../services/ringd
COMMON	:= ../../common
CTL	:= ../../ctl
PKG_CONFIG ?= pkg-config
CFLAGS	?= -O1 -g -fsanitize=address,undefined -fno-sanitize-recover=all
override CFLAGS += -Wall -Wextra -D_GNU_SOURCE -I../.. -I$(RINGD) -I../../include/uapi
LIBS	:= $(shell $(PKG_CONFIG) --libs libmnl libsodium)
LIBS += $(COMMON)/libdmcommon.a ../../ulib/libdmring.a -lmnl -ljson-c -lurcu-bp
HEADERS	:= $(wildcard $(RINGD)/*.h $(RINGD)/*/*.h) ../lib/random.h ../lib/ktap.h idle.h

PROGS	:= key state config ctl-socket transport join quorum tunnel

# The configuration parser, without the resolver, which the test replaces
FLEET	:= $(filter-out %/resolve.c,$(wildcard $(addprefix $(COMMON)/,conf/*.c cli/*.c util/*.c text/*.c)))

all: $(PROGS)

# The code under test is compiled from source, so that the sanitizers cover it.
key: key.c $(addprefix $(RINGD)/net/,key.c keyring.c) $(wildcard $(COMMON)/util/*.c) $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c,$^) $(LIBS)

config: config.c $(FLEET) $(wildcard $(COMMON)/*/*.h) ../lib/ktap.h $(COMMON)/libdmcommon.a
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS) $(shell $(PKG_CONFIG) --libs json-c)

# The validation of view records comes from the archive.
state: override CFLAGS += -I../../kmod/core
state: state.c $(addprefix $(RINGD)/,state/state.c state/state-text.c) $(RINGD)/libringd.a \
	$(COMMON)/libdmcommon.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS)

# The managed ring comes from the archive.
SOCKET_SRCS	:= $(addprefix $(RINGD)/,ctl-socket.c ctl-commands.c ring/status.c)
ctl-socket transport join quorum: override CFLAGS += -I../../kmod/core
ctl-socket: ctl-socket.c $(SOCKET_SRCS) $(RINGD)/libringd.a $(COMMON)/libdmcommon.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS) $(shell $(PKG_CONFIG) --libs json-c)

TRANSPORT_SRCS	:= $(addprefix $(RINGD)/net/,transport.c roaming.c segment.c)
transport: transport.c $(TRANSPORT_SRCS) $(RINGD)/libringd.a $(COMMON)/libdmcommon.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS)

JOIN_SRCS	:= $(addprefix $(RINGD)/,net/transport.c net/hosts.c ring/join.c ring/prune.c)
join: override CFLAGS += -Wl,--wrap=kernel_peer_do,--wrap=kernel_ring_get
join: join.c $(JOIN_SRCS) $(RINGD)/libringd.a $(COMMON)/libdmcommon.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS) $(shell $(PKG_CONFIG) --libs json-c)

quorum: quorum.c $(RINGD)/libringd.a $(COMMON)/libdmcommon.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^)

# Runs in a guest, where sanitizers are too slow.
tunnel: override CFLAGS := $(filter-out -fsanitize% -fno-sanitize%,$(CFLAGS))
tunnel: tunnel.c $(RINGD)/libringd.a $(COMMON)/libdmcommon.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS)

$(RINGD)/libringd.a: FORCE
	$(MAKE) -C $(RINGD) libringd.a

$(COMMON)/libdmcommon.a: FORCE
	$(MAKE) -C $(COMMON) libdmcommon.a

$(CTL)/ringctl: FORCE
	$(MAKE) -C $(CTL) ringctl

check: key state config ctl-socket transport join quorum $(CTL)/ringctl
	./key
	./state
	./config
	./ctl-socket
	./transport
	./join
	./quorum
	./host.sh

clean:
	$(RM) $(PROGS)

FORCE:
.PHONY: all check clean FORCE
