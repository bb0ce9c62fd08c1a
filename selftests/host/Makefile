# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of dmring-host:
#   selftests/harness/native/run -- selftests/host/daemon

PROGS := $(filter-out daemon-% key-log,$(basename $(wildcard *.c)))
OTHER_FILES := key-log.so
include ../lib/programs.mk

daemon: $(patsubst %.c,%.o,$(wildcard daemon-*.c))

all: $(OTHER_FILES)
