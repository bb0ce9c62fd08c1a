# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of the module. They run in a guest, as root:
#   selftests/harness/vm/run --load kmod/dmring.ko -- selftests/kmod/basic
# traffic-self tests their message checker, and needs no module.

PROGS := $(filter-out bystanders call-peer crash-scenes step,$(basename $(wildcard *.c))) traffic-self
include ../lib/programs.mk
vpath traffic-self.c ../lib

# It single-steps through the library, not through the dynamic linker.
crash-points: crash-scenes.o step.o
crash-points: override LDFLAGS += -Wl,-z,now -Wl,--wrap=memcpy

racers fuzz-mmap: bystanders.o
call-order call-queue one-way reply-wait: call-peer.o
