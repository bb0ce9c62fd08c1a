# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of ringd. "make check" runs those that need no guest.

LIBRARIES := services/ringd/libringd.a common/libdmcommon.a
PROGS := $(filter-out outdated% rejected-% slow-% tunnel-%,$(basename $(wildcard *.c)))
CHECKS := key state config ctl-socket transport join quorum blame attempts votes stall drain trains survey \
	  loop host.sh
OTHER_FILES := outdated.so outdated-module.so rejected-fill.so slow-names.so slow-requests.so
SANITIZE ?= address,undefined
include ../../lib/programs.mk
override CPPFLAGS += -I$(TOP)/services/ringd -I$(TOP)/kmod/core
override LDLIBS += $(shell $(PKG_CONFIG) --libs libsodium json-c)

# The code under test is compiled again, so that the sanitizers cover it.
ringd = $(call objects,$(addprefix services/ringd/,$1))
key: $(call ringd,net/key.c net/keyring.c) $(call objects,common/util/*.c)
state: $(call ringd,state/state.c state/state-text.c state/writer.c)
ctl-socket: $(call ringd,ctl-socket.c ctl-commands.c ring/status.c)
stall: $(call ringd,ring/stall.c)
drain: $(call ringd,ring/drain.c ring/drain-jobs.c)
survey: $(call ringd,survey/transfer.c survey/round.c)
transport: $(call ringd,net/transport.c net/roaming.c net/segment.c)
join: $(call ringd,net/transport.c net/hosts.c ring/join.c ring/prune.c)
# The test replaces the resolver.
config: $(filter-out %/resolve.o,$(call objects,$(patsubst %,common/%/*.c,conf cli util text)))

# The test replaces two of the requests to the kernel.
join: override LDFLAGS += -Wl,--wrap=kernel_peer_do,--wrap=kernel_ring_get

# This test runs in a guest, where sanitizers are too slow.
tunnel: override SANITIZE :=
tunnel: tunnel-device.o tunnel-peers.o tunnel-keys.o

all: $(OTHER_FILES)

check: ringctl
ringctl: all
	$(MAKE) -C $(TOP)/ctl ringctl

.PHONY: ringctl
