# SPDX-License-Identifier: GPL-2.0-only
#
# The simulator of a table's keepers. SEEDS= sets how many schedules "check" runs.
# TABLE= selects another copy of the library's sources; mutants.sh uses it to inject faults.

TOP := ../../../..
TABLE ?= $(TOP)/services/tables/lib
OUT ?= .
SEEDS ?= 10000
CFLAGS ?= -O2 -g
# A fortified _longjmp() rejects a jump to another stack. A stub must still have a prototype.
ALL_CFLAGS := -std=gnu2x -Wall -Wextra -Wno-missing-field-initializers -Wno-unused-parameter -MMD -MP \
	      -D_GNU_SOURCE -I$(TABLE) -I$(TOP) -I$(TOP)/ulib/include \
	      -I$(TOP)/include/uapi $(CFLAGS) -U_FORTIFY_SOURCE -Werror=missing-prototypes
TESTED := rules/voters rules/recovery rules/disk-actions replica/election replica/record keeper/disk \
	  keeper/load keeper/save
OBJS := $(patsubst %.c,$(OUT)/%.o,$(wildcard *.c)) $(TESTED:%=$(OUT)/lib/%.o)

# The simulator's own functions replace those of the same name in the libraries.
$(OUT)/sim: $(OBJS) $(TOP)/ulib/libdmring-table.a
	$(CC) $(ALL_CFLAGS) -Wl,--allow-multiple-definition,--wrap=dmt_recovery_found -o $@ $(OBJS) \
		-L$(TOP)/ulib $(TOP)/ulib/libdmring.a -lurcu-bp -lmnl -pthread

$(OUT)/%.o: %.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/lib/%.o: $(TABLE)/%.c
	@mkdir -p $(@D)
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(TOP)/ulib/libdmring-table.a: FORCE
	$(MAKE) -C $(TOP) services/tables/lib

# A write that ends after the bid, and raises the floor past the new epoch
RARE := 78369

check: $(OUT)/sim
	$(OUT)/sim -n $(SEEDS)
	$(OUT)/sim -s $(RARE) -n 1

mutants:
	../../../lib/mutants.sh services/table/sim/mutants.list ./sim -n $(SEEDS) -q
	../../../lib/mutants.sh services/table/sim/rare.list ./sim -s $(RARE) -n 1 -q

clean:
	$(RM) -r $(OUT)/*.[od] $(OUT)/lib $(OUT)/sim

-include $(OBJS:.o=.d)

.PHONY: check mutants clean FORCE
