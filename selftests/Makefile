# SPDX-License-Identifier: GPL-2.0-only
#
# Tests, demos and benchmarks. The top Makefile forwards its test targets to this file.
# Each target first installs the packages that it needs (tools/setup) and builds for the guests.

include ../tools/kerneldir.mk
include ../tools/quiet.mk

TOP := $(abspath ..)
DMRING_CACHE ?= /var/cache/dmring
export DMRING_CACHE

# Tests list files with git. Root's git rejects another user's checkout unless it is marked safe.
export GIT_CONFIG_COUNT = 1
export GIT_CONFIG_KEY_0 = safe.directory
export GIT_CONFIG_VALUE_0 = $(TOP)

J = $(if $(filter -j%,$(MAKEFLAGS)),,-j$(shell nproc))
PROGRAM_DIRS := kmod kmod/topic host ulib/connect ulib/scopes security security/fuzz/kernel net/fixtures net/workload \
	$(if $(QUICK),,ulib/go ulib/election) \
	harness/wire $(addprefix services/,common table ringapp functions $(if $(QUICK),,ringd)) \
	$(if $(QUICK),,ulib/conformance ulib/cache-workers system/chaos system/compat system/jobs system/linearizable) ../examples ../ulib/python

# Recipes run at the top of the tree, where the guests start, and stop at the first failure.
.ONESHELL:
.SHELLFLAGS := -ec
# $(call prepare,SETUP[,TARGET]): installs the packages of SETUP, and builds TARGET. Only root can
# install. Other users are told at once what root has to run. Variables of the command line override
# those of every Makefile below, so these two have names that no other may use.
prepare = +cd $(TOP); $(in_time) tools/setup $(if $(filter 0,$(shell id -u)),userspace,$1); \
	echo '$@: building'; \
	$(in_time) $(MAKE) $(J) $(silent) -C selftests prepared \
		PREPARED_SETUP=$1 PREPARED_TARGET=$(or $2,for-guests)
# The seconds after which the set-up or the build has hung
SETUP_LIMIT ?= 1800
in_time = selftests/harness/runner/limit $(SETUP_LIMIT)
silent = $(if $(filter 1,$(V)),,-s)
guest = selftests/harness/vm/run --name $@ --timeout 21600 $(if $(KERNEL),--kernel $(KERNEL))
loaded = $(guest) --load kmod/dmring.ko

.DEFAULT_GOAL := all
include harness/kselftest/rules.mk

# User space needs few packages, so it is built while the others are being installed. The second
# make sees the new kernel headers.
prepared: userspace set-up
	$(MAKE) $(PREPARED_TARGET)

# .ci/run sets WERROR, which saves a second build that looks for warnings.
userspace:
	$(if $(WERROR),CPPFLAGS=-Werror) $(MAKE) -C $(TOP) userspace

set-up:
	$(TOP)/tools/setup $(PREPARED_SETUP)

for-guests:
	$(MAKE) $(J) -C $(TOP) all KERNELDIR=$(GUEST_KERNELDIR)
	$(MAKE) test-tools

test-tools:
	$(MAKE) $(J) -C ../bench
	$(MAKE) $(J) -C harness/wire

programs: for-guests
	$(MAKE) test-programs

# QUICK=1 omits the sanitized programs, which only the other tiers run.
test-programs: userspace
	$(MAKE) $(J) -C lib
	$(MAKE) $(J) $(PROGRAM_DIRS:%=programs-in-%)

$(PROGRAM_DIRS:%=programs-in-%): programs-in-%:
	$(MAKE) -C $*

daemon-address daemon-thread: daemon-%:
	$(MAKE) $(J) -C ../host SANITIZE=$*

check:
	$(call prepare,check,test-tools)
	selftests/run-all --tier quick

check-module:
	$(call prepare,check-module)
	selftests/run-all --tier module

check-all:
	$(call prepare,check-all)
	selftests/run-all

# What .ci/run runs after "check"
check-ci:
	$(call prepare,check-all)
	selftests/run-all --tier module --tier style --tier ci

check-style:
	$(call prepare,check-all)
	selftests/run-all --tier style

check-kernels:
	$(call prepare,check-all,programs)
	selftests/system/kernels boot $(KERNEL)

check-compat:
	$(call prepare,check-all)
	selftests/run-all compat-native compat

check-install:
	cd $(TOP); tools/setup install
	selftests/system/install/run

check-fresh:
	cd $(TOP); tools/setup fresh
	selftests/system/fresh

for-debug:
	$(call prepare,debug)
	selftests/harness/vm/debug-kernel
	$(MAKE) $(J) -C selftests test-programs kmod-debug

check-debug: for-debug
	cd $(TOP); KERNEL=debug selftests/run-all

for-kcsan:
	$(call prepare,debug)
	selftests/harness/vm/debug-kernel kcsan
	$(MAKE) $(J) -C selftests test-programs kmod-kcsan

check-kcsan: for-kcsan
	cd $(TOP); KERNEL=kcsan DMRING_SLOWER=6 SUITES=selftests/harness/vm/kcsan.suites selftests/run-all

check-arm64:
	cd $(TOP); tools/setup arm64
	selftests/system/arm64

# The next targets prepare some parts of these tables.
check-release: TABLE := release-parts
soak: TABLE := soak-parts
check-release soak:
	cd $(TOP); tools/setup native
	set -f; RELEASE_PARTS=selftests/$(TABLE) exec selftests/check-release $(PARTS)

for-release:
	$(call prepare,check-all,programs)
	$(MAKE) -C selftests daemon-address daemon-thread
	tools/setup deb

for-arm64:
	cd $(TOP); tools/setup arm64
	selftests/system/arm64 --names

# The later stages use the packages and the disk of the first two, which must be of this commit.
for-install:
	cd $(TOP); tools/setup install
	[ "$$(cat build/install/commit 2>/dev/null)" = "$$(git describe --always --dirty)" ] ||
		selftests/system/install/run packages install

# The module, and one with injected errors, for a debug kernel. They are built from copies, so
# that kmod/dmring.ko stays as it is. cpio keeps the times of the files.
DEBUG_BUILD = $(TOP)/build/$*
DEBUG_KBUILD = -C $(DMRING_CACHE)/kernel-$*/build UBSAN_SANITIZE=y
kmod-debug kmod-kcsan: kmod-%:
	cd $(TOP); mkdir -p $(DEBUG_BUILD)
	find kmod include selftests/harness/vm/planted -name '*.mod.c' -o \( -name '*.[ch]' -o -name Kbuild -o -name probe.sh \) -print |
		cpio -pdmu --quiet $(DEBUG_BUILD)
	$(MAKE) $(DEBUG_KBUILD) M=$(DEBUG_BUILD)/kmod W=1 modules
	$(MAKE) $(DEBUG_KBUILD) M=$(DEBUG_BUILD)/selftests/harness/vm/planted modules

ifneq ($(filter-out demo clean help,$(or $(MAKECMDGOALS),all)),)
$(call need_plain_path,The tests and the kernel's build system,$(TOP))
endif

# The checks list the tracked files, and build the released commit.
$(foreach goal,$(filter check%,$(MAKECMDGOALS)),$(call need_git,..,$(goal)))

demo:
	cd ..
	examples/demo/build build/demo
	DEMO_BUILD="$$PWD/build/demo" examples/demo/demo

demo-kernel:
	+cd $(TOP); tools/setup demo
	echo 'demo: building the module and the programs'
	$(MAKE) $(silent) -C selftests for-guests
	examples/demo/demo --kernel

demo-web:
	$(call prepare,web)
	$(MAKE) -C examples chat
	selftests/services/ringapp/run 3 demo build/demo-web

vm:
	$(call prepare,vm)
	selftests/harness/vm/shell

# The long stress test, the fuzzers for MINUTES each, and at full size what "check-all" runs short
KILLS ?= 100000
MINUTES ?= 5
soak-kills:
	$(call prepare,check-module,programs)
	$(loaded) -- selftests/net/storm.sh $(KILLS) $(SEED)
	$(loaded) -- env DMRING_SCRIBBLE_MS=$$(($(MINUTES) * 60000)) selftests/kmod/fuzz-mmap
	$(loaded) -- env DMRING_RACE_MS=$$(($(MINUTES) * 60000)) selftests/kmod/racers
	for suite in kmod/crash-points net/flood.sh net/hostile.sh net/many.sh; do
		$(loaded) --mem 2048 -- selftests/$$suite
	done
	$(guest) -- selftests/kmod/module-load.sh
	$(MAKE) -C selftests/protocol/unit check mutants ROUNDS=100

# With PLATFORM=module, the hosts share one guest. An emulator needs time dilation to run eight
# hosts within the default timeouts.
chaos_guest = $(loaded) --mem 4096 --dilation 4 --env ORDER --env TIMELINE
chaos:
	$(call prepare,chaos,programs)
	[ "$(PLATFORM)" != module ] || selftests/system/compat/run client
	for seed in $$(seq $(or $(SEED),1) $$(($(or $(SEED),1) + $(or $(RUNS),20) - 1))); do
		$(if $(filter module,$(PLATFORM)),$(chaos_guest),selftests/harness/native/run) -- \
			selftests/system/chaos/run $$seed $$(($(MINUTES) * 60))
	done

soak-ringd:
	$(call prepare,check-module,programs)
	$(if $(KERNEL),VM_KERNEL=$(KERNEL)) selftests/services/ringd/three-guests.sh $(or $(RUNS),20) $(SEED)

soak-loss:
	$(call prepare,check-module,programs)
	for hosts in 5 3; do
		HOSTS=$$hosts VICTIMS=$$(seq $$hosts) LENGTH=90 \
			LOSSES='2:in 2:out 2:both 10:in 10:out 10:both 30:in 30:out 30:both' \
			selftests/harness/native/run --load -- selftests/services/ringd/impaired.sh loss
	done
	LENGTH=600 selftests/harness/native/run --load -- selftests/services/ringd/impaired.sh idle saturated

soak-safe:
	$(call prepare,check-module,programs)
	$(loaded) -- selftests/net/view-changes.sh safe $(foreach run,$(shell seq $(or $(RUNS),100)),dies)

soak-web:
	$(call prepare,check-module,programs)
	$(loaded) --icount -- selftests/services/ringapp/storm.sh 100000
	FULL=1 selftests/services/ringapp/run 2 suite idle_pages large_bodies forced_reconnects relays

soak-functions:
	$(call prepare,check-module,programs)
	selftests/harness/native/run -- selftests/services/functions/run failover $(or $(RUNS),20)
	$(loaded) --icount --mem 8192 -- selftests/services/functions/run scale

soak-tables:
	$(call prepare,check-module,programs)
	selftests/services/table/power-cuts.sh $(or $(RUNS),20) $(SEED)

fuzz:
	+cd $(TOP); tools/setup debug
	selftests/security/fuzz/run fuzz $(MINUTES) $(TARGETS)

coverage:
	+cd $(TOP); tools/setup debug
	selftests/security/fuzz/run coverage

SEEDS ?= 1000000
sim: sim-schedules sim-large

sim-schedules: simulators
	$(MAKE) $(J) -s -C protocol/sim tuned
	$(MAKE) $(J) --output-sync sim-majority sim-ringd sim-protocol sim-aimed sim-mixed sim-tables sim-impaired

sim-large: simulators
	$(MAKE) -s -C protocol/sim check-large

simulators:
	$(TOP)/tools/setup build
	$(MAKE) $(J) -s -C protocol/sim
	$(MAKE) $(J) -s -C services/table/sim

# $(call schedules,N): the options for an Nth of the schedules. Adjacent ranges stay adjacent.
schedules = -s $$((($(or $(SEED),1) - 1) / $1 + 1)) -n $$(($(SEEDS) / $1))
SIM = $(TOP)/build/sim-tuned/sim-tuned
sim-protocol:
	$(SIM) $(call schedules,1)
sim-ringd:
	$(SIM) -r $(call schedules,1)
sim-majority:
	$(SIM) -r -m $(call schedules,1)
sim-aimed:
	$(SIM) -a $(call schedules,5)
sim-mixed:
	$(SIM) -a -x $(call schedules,20)
	$(SIM) -r -x $(call schedules,100)
	$(SIM) -r -m -x $(call schedules,100)
sim-impaired:
	$(SIM) -i $(call schedules,500)
sim-tables:
	services/table/sim/sim $(call schedules,10)

bench:
	$(call prepare,bench)
	bench/compare $(if $(HOSTS),-H $(HOSTS) real,all-native all-module)

bench-width:
	$(call prepare,bench,userspace)
	bench/width
	bench/instructions

bench-redis:
	$(call prepare,bench)
	bench/compare redis

bench-tables:
	$(call prepare,bench)
	bench/compare tables
	bench/tables

clean:
	for dir in $(filter-out ../%,$(PROGRAM_DIRS)) lib ulib protocol/unit protocol/sim services/table/sim; do $(MAKE) -C $$dir clean; done

help:
	@cat <<'T'
	To test the module that this machine has loaded:
	  make -C selftests run_tests    also "install", with INSTALL_PATH=

	The other targets install the packages that they need, which takes root once.

	Demos:
	  make demo            a file through a ring of three dmring-hosts; one dies and returns (INPUT=FILE)
	  make demo-kernel     the same on the module, in three guests
	  make demo-web        three guests, nginx, applications and a browser; screenshots in build/demo-web
	  make vm              a shell in a guest with the module loaded

	Checks:
	  make check           every component, on dmring-host
	  make check-module    the module's short suites, in one guest
	  make check-ci        what CI runs after "make check": the module, the linters and further suites
	  make check-all       all tests on both platforms, and under ASan and TSan
	  make check-style     the linters, the type checkers and the manual
	  make check-debug     the module's tests on a kernel with KASAN, lockdep and kmemleak (LONG=1)
	  make check-kcsan     the concurrency tests on a kernel with KCSAN, the data race detector
	  make check-arm64     a cross build, and short tests in arm64 guests
	  make check-kernels   the module on Linux 5.10, 6.1, 6.12 and the newest kernel (KERNEL=: on one)
	  make check-compat    a rolling upgrade from the last release, and its programs with today's code
	  make check-install   packages and README in guests with systemd: firewall, reboots, removal
	  make check-fresh     demo, check and check-module in a minimal Debian 12; native tests in Debian 13
	  make check-release   certifies one commit, in 2.5 hours; resumes where it stopped (PARTS=)

	Long runs:
	  make soak            all checks that are too long for a release; resumes where it stopped (PARTS=)
	  make fuzz            every fuzzer for 5 minutes (MINUTES=, TARGETS=), with line coverage
	  make coverage        line coverage of kmod/core by unit tests, simulator and fuzz corpus
	  make sim             simulators: 1,000,000 schedules of protocol and ringd (SEED=, SEEDS=), a tenth of tables
	  make chaos           five hosts, faults and an operator: 20 seeds of 5 minutes (SEED=, RUNS=, MINUTES=)
	  make soak-kills      100,000 random kills on three hosts (KILLS=, SEED=); then fuzzers (MINUTES=)
	  make soak-ringd      three guests with ringd; one dies and returns, 20 times (RUNS=, SEED=)
	  make soak-loss       each of five and of three hosts loses 2, 10 and 30 % of its packets for 90 s
	  make soak-safe       three hosts with order safe; one dies, 100 times (RUNS=)
	  make soak-web        ringapp with 100,000 requests and messages, 10,000 pages, 200 applications, 1 GiB
	  make soak-functions  20 power cuts with clocks days apart (RUNS=); 1,000 instances on 32 hosts
	  make soak-tables     20 power cuts of three guests that lose unsynced writes (RUNS=, SEED=)

	Benchmarks:
	  make bench           benchmarks against ZeroMQ, Redis, NATS and others; on real hosts with HOSTS=A,B,C
	  make bench-width     every feature through every interface beside its fastest peer, natively; 8 minutes
	  make bench-redis     the Redis gateway against a Redis server, natively
	  make bench-tables    table reads and commits beside etcd, natively; then their instructions, by table size
	T

.PHONY: prepared userspace set-up for-guests test-tools programs test-programs kmod-debug \
	check check-module check-all check-ci check-style check-kernels check-compat check-install \
	daemon-address daemon-thread check-fresh check-release kmod-kcsan check-kcsan check-arm64 \
	for-debug for-kcsan for-release for-arm64 for-install \
	simulators sim-schedules sim-large sim-protocol sim-ringd sim-majority sim-aimed sim-mixed sim-impaired sim-tables \
	check-debug demo demo-kernel demo-web vm chaos soak soak-kills soak-ringd soak-loss soak-safe soak-web soak-functions soak-tables sim \
	fuzz coverage bench bench-width bench-redis bench-tables clean help
