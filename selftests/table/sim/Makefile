# SPDX-License-Identifier: GPL-2.0-only
#
# The simulator of a table's keepers. SEEDS= sets how many schedules "check" runs.
# RULES= selects another copy of the rules; mutants.sh uses it to inject faults.

TABLE := ../../../services/tables/lib
RULES ?= $(TABLE)/rules
OUT ?= .
SEEDS ?= 10000
CFLAGS ?= -O2 -g
ALL_CFLAGS := -std=gnu11 -Wall -Wextra -Wno-missing-field-initializers -MMD -MP -D_GNU_SOURCE \
	      -ffunction-sections -I$(RULES) -I$(TABLE)/rules -I../../../ulib/include \
	      -I../../../include/uapi $(CFLAGS)
OBJS := $(patsubst %.c,$(OUT)/%.o,$(wildcard *.c) voters.c recovery.c disk-actions.c bytes.c base.c)

all: $(OUT)/sim

$(OUT)/sim: $(OBJS)
	$(CC) $(ALL_CFLAGS) -Wl,--gc-sections -o $@ $^

$(OUT)/%.o: %.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/%.o: $(RULES)/%.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/%.o: $(TABLE)/base/%.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

check: all
	$(OUT)/sim -n $(SEEDS)

mutants:
	../../lib/mutants.sh table/sim/mutants.list ./sim -n $(SEEDS) -q

clean:
	$(RM) $(OUT)/*.[od] $(OUT)/sim

-include $(wildcard $(OUT)/*.d)

.PHONY: all check mutants clean
