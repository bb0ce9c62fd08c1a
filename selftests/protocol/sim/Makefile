# SPDX-License-Identifier: GPL-2.0-only
#
# The simulator: "make sim". SEEDS= sets how many schedules "check" runs.

NAME := sim
CFLAGS ?= -O2 -g
MORE_OBJS = $(patsubst $(COORDINATOR)/%.c,$(OUT)/coordinator-%.o,$(sort $(wildcard $(COORDINATOR)/*.c)))
# The last release, if the git history has it
RELEASED := $(shell git rev-parse -q --verify "$$(cat ../../released-commit)^{commit}" 2>/dev/null)
MORE_OBJS += $(if $(RELEASED),$(OUT)/released.o)
include ../../lib/core.mk

# That release's coordinator, on top of this tree's kernel. Only released_ringd stays visible.
RELEASED_DIR = $(OUT)/released.tmp
RELEASED_CFLAGS := -Ddmring_get64=get_unaligned_le64 '-Ddmring_put64(p,v)=put_unaligned_le64(v,p)' \
	-DRELEASED -Dcurrent_ringd=released_ringd -fno-lto -w
$(OUT)/released.o: ringd.c daemon.h sim.h ../../released-commit $(wildcard $(CORE)/*.h $(CORE)/*/*.h ../../lib/*.h)
	rm -rf $(RELEASED_DIR)
	mkdir $(RELEASED_DIR)
	git -C ../../.. archive $(RELEASED):services/ringd/core | tar -x -C $(RELEASED_DIR)
	$(CC) -I$(RELEASED_DIR) $(filter-out -M%,$(ALL_CFLAGS)) $(RELEASED_CFLAGS) -r -nostdlib \
		-o $(RELEASED_DIR)/all.o ringd.c $(RELEASED_DIR)/*.c
	objcopy --keep-global-symbol=released_ringd $(RELEASED_DIR)/all.o $@
	rm -r $(RELEASED_DIR)

SEEDS ?= 10000
# Rare schedules: a leader with a slow disk whose first requests are lost, a leader of the first
# view that another one has overtaken, and a host with broken links that has the last record.
# Another protocol version could turn these seeds into other schedules.
RARE := 196304 221218 651098
# A partition ends during a long probe, and one link stays broken
RARE_PROBES := 38599 39792
# Two partitions that merge with the same view number
RARE_MERGES := 35440 43849
# A restart of ringd just after an install, and a host of release 1.4 that lacks the chosen record
RARE_MIXED := 6751 12542 44605
# Two disks on either side of the limit for a slow one (three seeds), a short silence after an
# outage, links that return before the reports, and a second write after a long first one
RARE_PAIRS := 107 197 287 183 908 1837
# A follower that is faster than its base, failed paths that are found late, a drain that
# makes the ends of one neighbours, a slow disk that has missed the install step, a base ring whose
# second attempt takes the other side, and a drain before the first reports after an outage
RARE_ZONES := 93 222 240 294 361 877 89 1135
# The aimed schedules must find the stall of release 1.4.
STALL_OF_1_4 := a host has passed the cut of a record
# Run every Nth mutant; "make mutants EACH=1" runs all.
EACH ?= 3

check: all
	$(OUT)/sim -n $(SEEDS)
	$(OUT)/sim -h 16 -n $$(($(SEEDS) / 100))
	$(OUT)/sim -r -n $$(($(SEEDS) / 2))
	$(OUT)/sim -r -m -n $$(($(SEEDS) / 2))
	for seed in $(RARE); do $(OUT)/sim -r -m -p 9 -s $$seed -n 1 || exit; done
	for seed in $(RARE_PROBES); do $(OUT)/sim -r -m -s $$seed -n 1 || exit; done
	for seed in $(RARE_MERGES); do $(OUT)/sim -r -s $$seed -n 1 || exit; done
	$(OUT)/sim -r -u -n $$(($(SEEDS) / 8))
	$(OUT)/sim -a -n $$(($(SEEDS) / 2))
	$(OUT)/sim -a -x -n $$(($(SEEDS) / 4))
	for seed in $(RARE_MIXED); do $(OUT)/sim -a -x -s $$seed -n 1 || exit; done
	$(OUT)/sim -r -x -n $$(($(SEEDS) / 8))
	$(OUT)/sim -r -m -x -n $$(($(SEEDS) / 8))
	$(OUT)/sim -a -o -q -n 10000 | grep -e '$(STALL_OF_1_4)' -e SKIP
	$(OUT)/sim -i -n $$(($(SEEDS) / 25))
	$(OUT)/sim -i -2 -n $$(($(SEEDS) / 10))
	for seed in $(RARE_PAIRS); do $(OUT)/sim -i -2 -s $$seed -n 1 || exit; done
	$(OUT)/sim -i -2 -z -n $$(($(SEEDS) / 20))
	for seed in $(RARE_ZONES); do $(OUT)/sim -i -2 -z -s $$seed -n 1 || exit; done
	$(OUT)/sim -l -n 24

# Rings of the largest size. LARGE= has options of sim. Three consecutive seeds have the three orders.
LARGE ?= -n 3
# They have a build of their own, because "check" may run at the same time.
LARGE_OUT := ../../../build/sim-large
check-large:
	mkdir -p $(LARGE_OUT)
	$(MAKE) OUT=$(LARGE_OUT) all
	$(LARGE_OUT)/sim -h 128 $(LARGE)
	$(LARGE_OUT)/sim -l -h 128 $(LARGE)

# A build for long runs. With the profile of a short run, it takes about 30 % less time. The
# ordinary build reports the warnings, because link-time optimisation adds false ones.
TUNED_OUT := ../../../build/sim-tuned
build_tuned = $(MAKE) -B OUT=$(TUNED_OUT) CFLAGS="$(CFLAGS) -O3 -flto=auto -w $1" all
tuned: $(TUNED_OUT)/sim-tuned
$(TUNED_OUT)/sim-tuned: $(OUT)/sim
	rm -rf $(TUNED_OUT)
	mkdir -p $(TUNED_OUT)
	+$(call build_tuned,-fprofile-generate)
	for options in '-n 300' '-r -n 300' '-r -m -n 300' '-a -n 300' '-a -x -n 100' '-i -n 5'; do \
		output=$$($(TUNED_OUT)/sim $$options) || { echo "$$output"; exit 1; }; \
	done
	+$(call build_tuned,-fprofile-use)
	mv $(TUNED_OUT)/sim $@

mutants:
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/mutants.list ./sim -n 3000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/coordinator.list ./sim -r -n 10000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/majority.list ./sim -r -m -n 8000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/aimed.list ./sim -a -n 5000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/mixed.list ./sim -a -x -n 12000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/gaps.list ./sim -r -n 10000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/reads.list ./sim -r -m -n 3000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/impaired.list ./sim -i -n 300 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/pairs.list ./sim -i -2 -n 300 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/zones.list ./sim -i -2 -z -n 1000 -q
	EACH=$(EACH) ../../lib/mutants.sh protocol/sim/hops.list ./sim -l -n 24 -q

.PHONY: check-large tuned mutants
