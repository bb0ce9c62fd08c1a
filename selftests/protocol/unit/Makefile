# SPDX-License-Identifier: GPL-2.0-only
#
# Unit tests of the protocol core (kmod/core) in user space: "make check"

NAME := unit
CFLAGS ?= -O1 -g -fsanitize=address,undefined -fno-sanitize-recover=all
DMRING_CACHE ?= /var/cache/dmring
KSELFTEST ?= $(DMRING_CACHE)/linux-source-6.1/tools/testing/selftests
MORE_CFLAGS := -D_GNU_SOURCE -isystem $(KSELFTEST)
include ../../lib/core.mk

# Rounds of the random tests, in per cent; 40 are enough to kill every mutant.
ROUNDS ?= 40

check: all
	DMRING_ROUNDS=$(ROUNDS) $(OUT)/unit

mutants:
	../../lib/mutants.sh protocol/unit/mutants.list env DMRING_STOP=1 DMRING_ROUNDS=40 ./unit

.PHONY: mutants
