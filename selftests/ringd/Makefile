# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of ringd. make check: those that need no guest

RINGD	:= ../../ringd
CTL	:= ../../ctl
PKG_CONFIG ?= pkg-config
CFLAGS	?= -O1 -g -fsanitize=address,undefined -fno-sanitize-recover=all
override CFLAGS += -Wall -Wextra -D_GNU_SOURCE -I../../include/uapi
LIBS	:= $(shell $(PKG_CONFIG) --libs libmnl libsodium)
HEADERS	:= $(wildcard $(RINGD)/*.h) ../random.h ../ulib/ktap.h idle.h

PROGS	:= key state fleet operator join quorum tunnel

# What reads the file of rings; the rest of ringctl comes from its archive
FLEET	:= $(addprefix $(CTL)/,fleet.c self.c conf.c addr.c sockaddr.c here.c text.c words.c)

all: $(PROGS)

# From the sources, so that sanitizers see them
key: key.c $(addprefix $(RINGD)/,key.c key-file.c keyring.c why.c) $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c,$^) $(LIBS)

fleet: fleet.c $(FLEET) $(wildcard $(CTL)/*.h) ../ulib/ktap.h $(CTL)/libringctl.a
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(shell $(PKG_CONFIG) --libs libmnl json-c)

# Records of views are checked by what comes from the archive
state: override CFLAGS += -I../../kmod/core
state: state.c $(addprefix $(RINGD)/,state.c state-text.c why.c) $(RINGD)/libringd.a \
	$(CTL)/libringctl.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS)

# What is asked about comes from the archive
ASKED	:= $(addprefix $(RINGD)/,operator.c answer.c news.c)
operator join quorum: override CFLAGS += -I../../kmod/core
operator: operator.c $(ASKED) $(RINGD)/libringd.a $(CTL)/libringctl.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS) $(shell $(PKG_CONFIG) --libs json-c)

MET	:= $(addprefix $(RINGD)/,talk.c join.c hosts.c unnamed.c)
join: override CFLAGS += -Wl,--wrap=kernel_peer_do
join: join.c $(MET) $(RINGD)/libringd.a $(CTL)/libringctl.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS) $(shell $(PKG_CONFIG) --libs json-c)

quorum: quorum.c $(RINGD)/libringd.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^)

# In a guest: without sanitizers, which take long there
tunnel: override CFLAGS := $(filter-out -fsanitize% -fno-sanitize%,$(CFLAGS))
tunnel: tunnel.c $(RINGD)/libringd.a $(CTL)/libringctl.a $(HEADERS)
	$(CC) $(CFLAGS) -o $@ $(filter %.c %.a,$^) $(LIBS)

$(RINGD)/libringd.a: FORCE
	$(MAKE) -C $(RINGD) libringd.a

$(CTL)/libringctl.a: FORCE
	$(MAKE) -C $(CTL) libringctl.a

$(CTL)/ringctl: FORCE
	$(MAKE) -C $(CTL) ringctl

check: key state fleet operator join quorum $(CTL)/ringctl
	./key
	./state
	./fleet
	./operator
	./join
	./quorum
	./host.sh

clean:
	$(RM) $(PROGS)

FORCE:
.PHONY: all check clean FORCE
