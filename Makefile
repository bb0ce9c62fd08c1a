# SPDX-License-Identifier: GPL-2.0-only
#
# dmring: kernel module, library, tool, benchmarks, tests. "make help" lists what
# there is to make. The module itself is built by the kernel's own build system;
# everything else has a plain Makefile of its own.

# The kernel that this machine runs, if its headers are here, else the newest 6.1: that
# is what guests run (make for-guests).
newest-6.1 = $(shell ls -d /lib/modules/6.1.*-amd64/build /usr/src/linux-headers-6.1.*-amd64 2>/dev/null | \
	awk '{ v = $$0; sub("/build$$", "", v); sub(".*/(linux-headers-)?", "", v); print v, $$0 }' | \
	sort -V | tail -n 1 | cut -d' ' -f2)
RUNNING := $(shell uname -r)
ifeq ($(KERNELDIR),)
KERNELDIR := $(patsubst %/Makefile,%,$(wildcard /lib/modules/$(RUNNING)/build/Makefile))
for-guests-kernel = KERNELDIR=$(newest-6.1)
endif
ifeq ($(KERNELDIR),)
KERNELDIR := $(newest-6.1)
endif

DESTDIR ?=
PREFIX ?= /usr/local
export PREFIX DESTDIR
DMRING_CACHE ?= /var/cache/dmring
export DMRING_CACHE

# Tests ask git which files there are; root's git does not, in somebody else's checkout, unless told so.
export GIT_CONFIG_COUNT = 1
export GIT_CONFIG_KEY_0 = safe.directory
export GIT_CONFIG_VALUE_0 = $(CURDIR)

all: kmod userspace bench/dmring-bench

# What a checkout's tests load: demo, check and the like do their set-up first, and a make
# of its own sees the headers that it brought.
for-guests:
	$(MAKE) $(if $(filter -j%,$(MAKEFLAGS)),,-j$(shell nproc)) all $(for-guests-kernel)

kmod: check-kerneldir
	$(MAKE) -C $(KERNELDIR) M=$(CURDIR)/kmod W=1 modules

check-kerneldir:
	@test -f "$(KERNELDIR)/Makefile" || { \
		echo "make: no kernel headers$(if $(KERNELDIR), in KERNELDIR='$(KERNELDIR)'). Either, as root:" >&2; \
		echo "    apt-get install linux-headers-$(RUNNING)    for this machine's kernel" >&2; \
		echo "    tools/setup build                           for guests, that is, for the tests" >&2; \
		echo "or build what needs none, library and ringctl: make userspace" >&2; exit 1; }

# What applications need; builds and installs without kernel headers
userspace: ulib ctl ringd ringapp functions

ulib:
	$(MAKE) -C ulib

ctl: ulib
	$(MAKE) -C ctl

ringd ringapp functions: ctl
	$(MAKE) -C $@

bench/dmring-bench: ulib
	$(MAKE) -C bench

# Programs that tests run; not part of "all" because they need what only "check" sets up.
tests: all
	$(MAKE) -C selftests
	$(MAKE) -C selftests/unit

demo:
	tools/setup demo
	$(MAKE) for-guests
	selftests/demo

for-web:
	tools/setup web
	$(MAKE) for-guests
	$(MAKE) -C selftests/web

demo-web: for-web
	$(MAKE) -C examples hello
	selftests/web/run 3 demo build/demo-web

soak-web: for-web
	selftests/vm/run --name soak-web --icount --timeout 3600 --load kmod/dmring.ko -- selftests/web/storm.sh 100000
	FULL=1 selftests/web/run 2 suite idle_pages large_bodies forced_reconnects

soak-functions: for-web
	$(MAKE) -C selftests/functions
	selftests/web/run 3 ../functions/soak $(RUNS) build/soak-functions
	selftests/vm/run --name scale --icount --mem 8192 --timeout 7200 --load kmod/dmring.ko -- \
		selftests/functions/run scale

bench-web: for-web
	selftests/vm/run --name bench-web --timeout 1800 --load kmod/dmring.ko -- bench/web

check:
	tools/setup check
	$(MAKE) for-guests
	selftests/run-all

# The same short suite on each kernel that the set-up has found; KERNEL=6.12, or any other beginning: on that one
check-kernels:
	tools/setup check
	$(MAKE) for-guests
	$(MAKE) -C selftests
	$(MAKE) -C selftests/net
	selftests/kernels boot $(KERNEL)

# Programs, files and hosts of the first release with today's module and library
check-compat:
	tools/setup check
	$(MAKE) for-guests
	selftests/compat all

# The module, and one with planted errors, for the debug kernel. From copies: the
# module beside its sources stays what it is. cpio keeps the times of files.
DEBUG_BUILD := $(CURDIR)/build/debug
DEBUG_KERNELDIR := $(DMRING_CACHE)/kernel-debug/build
kmod-debug:
	mkdir -p $(DEBUG_BUILD)
	find kmod include selftests/vm/planted -name '*.mod.c' -o \( -name '*.[ch]' -o -name Kbuild \) -print | \
		cpio -pdmu --quiet $(DEBUG_BUILD)
	$(MAKE) -C $(DEBUG_KERNELDIR) M=$(DEBUG_BUILD)/kmod UBSAN_SANITIZE=y W=1 modules
	$(MAKE) -C $(DEBUG_KERNELDIR) M=$(DEBUG_BUILD)/selftests/vm/planted UBSAN_SANITIZE=y modules

check-debug:
	tools/setup debug
	selftests/vm/debug-kernel
	$(MAKE) for-guests
	$(MAKE) kmod-debug
	KERNEL=debug selftests/run-all

# The long storm; what it was is repeated with the seed that it prints. Then those who write and map
# whatever they may, for MINUTES each, and at full size the suites that "check" runs short.
KILLS ?= 100000
SEED ?=
MINUTES ?= 5

soak:
	tools/setup check
	$(MAKE) for-guests
	$(MAKE) -C selftests
	$(MAKE) -C selftests/net
	selftests/vm/run --name soak --timeout 21600 $(if $(KERNEL),--kernel $(KERNEL)) \
		--load kmod/dmring.ko -- selftests/net-storm.sh $(KILLS) $(SEED)
	selftests/vm/run --name soak-scribble --timeout 21600 $(if $(KERNEL),--kernel $(KERNEL)) \
		--load kmod/dmring.ko -- env DMRING_SCRIBBLE_MS=$$(($(MINUTES) * 60000)) selftests/scribble
	selftests/vm/run --name soak-racers --timeout 21600 $(if $(KERNEL),--kernel $(KERNEL)) \
		--load kmod/dmring.ko -- env DMRING_RACE_MS=$$(($(MINUTES) * 60000)) selftests/racers
	for suite in crash-points net-flood.sh net-hostile.sh net-many.sh; do \
		selftests/vm/run --name soak-full --mem 2048 --timeout 21600 $(if $(KERNEL),--kernel $(KERNEL)) \
			--load kmod/dmring.ko -- selftests/$$suite || exit; done
	selftests/vm/run --name soak-load --timeout 21600 $(if $(KERNEL),--kernel $(KERNEL)) -- selftests/module-load.sh
	$(MAKE) -C selftests/unit check ROUNDS=100

# Three guests with ringd, one of which is killed and booted again, RUNS times
RUNS ?= 20

soak-ringd:
	tools/setup check
	$(MAKE) for-guests
	$(MAKE) -C selftests/net
	$(if $(KERNEL),VM_KERNEL=$(KERNEL)) selftests/net-guests-ringd.sh $(RUNS) $(SEED)

# Three hosts in namespaces, one of which dies: what it had delivered all have, RUNS times
soak-safe: RUNS = 100
soak-safe:
	tools/setup check
	$(MAKE) for-guests
	$(MAKE) -C selftests/net
	selftests/vm/run --name soak-safe --timeout 21600 $(if $(KERNEL),--kernel $(KERNEL)) \
		--load kmod/dmring.ko -- selftests/net-views.sh safe $(foreach run,$(shell seq $(RUNS)),dies)

# Six clients of a table on three hosts, with faults every second; ORDER=total for that order.
# The guest counts instructions as time, so that a busy machine does not thin out the faults.
COMMITS ?= 100000
HISTORIES := $(CURDIR)/build/histories

soak-tables:
	tools/setup check
	$(MAKE) for-guests
	$(MAKE) -C selftests/net flood
	$(MAKE) -C selftests/table
	$(RM) -r $(HISTORIES) && mkdir -p $(HISTORIES)
	VM_OUT=$(HISTORIES) selftests/vm/run --name soak-tables --timeout 21600 --icount --load kmod/dmring.ko -- \
		env COMMITS=$(COMMITS) SEED=$(SEED) ORDER=$(ORDER) HISTORIES=$(HISTORIES) selftests/table/run history
	selftests/table/check-history 1000 $(HISTORIES)/history*

bench-tables:
	tools/setup bench-tables
	$(MAKE) for-guests
	bench/tables

.PHONY: soak-tables bench-tables

# SEEDS=N: schedules, 1,000,000 if not given; each from a seed of its own, from 1
sim:
	tools/setup build
	$(MAKE) -s -C selftests/sim
	selftests/sim/sim -n $(if $(SEEDS),$(SEEDS),1000000)
	selftests/sim/sim -r -n $(if $(SEEDS),$(SEEDS),1000000)

bench:
	tools/setup bench
	$(MAKE) for-guests
	bench/compare headline matrix scale
	bench/run

vm:
	tools/setup vm
	$(MAKE) for-guests
	selftests/vm/shell

# PREFIX is for the programs; the module goes where its kernel looks for it. Only the module itself
# knows the release for certain: Debian's kernel.release has the version.
install: all install-userspace
	$(MAKE) -C $(KERNELDIR) M=$(CURDIR)/kmod INSTALL_MOD_PATH=$(DESTDIR) \
		INSTALL_MOD_DIR=updates modules_install
	$(if $(DESTDIR),,depmod "$$(modinfo -F vermagic kmod/dmring.ko | cut -d ' ' -f 1)")

# ldconfig is root's; who installs into a directory of his own says where it is
install-userspace: userspace
	$(MAKE) -C ulib install
	$(MAKE) -C ctl install
	$(MAKE) -C ringd install
	$(MAKE) -C ringapp install
	$(MAKE) -C functions install
	$(if $(DESTDIR),,[ "$$(id -u)" != 0 ] || ldconfig)

# From all kernels; what DKMS has installed is its own.
uninstall:
	$(MAKE) -C ulib uninstall
	$(MAKE) -C ctl uninstall
	$(MAKE) -C ringd uninstall
	$(MAKE) -C ringapp uninstall
	$(MAKE) -C functions uninstall
	for kernel in $(DESTDIR)/lib/modules/*; do \
		found=$$(find $$kernel/updates $$kernel/extra -name 'dmring.ko*' ! -path '*/dkms/*' 2>/dev/null); \
		[ -n "$$found" ] || continue; \
		rm -f $$found && rmdir --ignore-fail-on-non-empty -p $$(dirname $$found) || exit; \
		$(if $(DESTDIR),,depmod $${kernel##*/} || exit;) \
	done
	$(if $(DESTDIR),,[ "$$(id -u)" != 0 ] || ldconfig)

deb:
	tools/setup deb
	tools/deb

# In a guest that is installed as a user's machine is; a quarter of an hour
check-install:
	tools/setup install
	selftests/install

# Headers may be gone when one cleans up: then only what the kernel's build made stays.
clean:
	if [ -f "$(KERNELDIR)/Makefile" ] && [ -f kmod/Kbuild ]; then \
		$(MAKE) -C $(KERNELDIR) M=$(CURDIR) clean; fi
	$(RM) -r build
	for dir in ulib ctl ringd ringapp functions bench selftests selftests/functions selftests/web selftests/unit selftests/sim selftests/table selftests/ringd; do \
		if [ -f $$dir/Makefile ]; then $(MAKE) -C $$dir clean || exit 1; fi; done

help:
	@echo '  make              module, library, ringctl, benchmarks (KERNELDIR=DIR: for another kernel)'
	@echo '  make demo         three guests, a file through the ring; one guest dies and comes back (INPUT=FILE)'
	@echo '  make demo-web     three guests, nginx, applications and a browser; screenshots in build/demo-web'
	@echo '  make check        all tests'
	@echo '  make check-debug  the guests and their tests on a kernel that looks for trouble'
	@echo '  make check-kernels  the module on 6.1, 6.12 and the newest kernel (KERNEL=: on one)'
	@echo '  make check-compat   what was built for the first release, with the module and library of today'
	@echo '  make soak         100,000 random kills over three hosts (KILLS=N, SEED=N); then scribblers, racers (MINUTES=N)'
	@echo '  make soak-ringd   three guests with ringd, one of which dies and comes back, 20 times (RUNS=, SEED=)'
	@echo '  make soak-safe    three hosts, one of which dies, order safe, 100 times (RUNS=)'
	@echo '  make soak-web     ringapp at full size: 100,000 requests and messages, 10,000 pages, 1 GiB'
	@echo '  make soak-functions  functions while guests die, 20 times (RUNS=); then 1,000 instances on 32 hosts'
	@echo '  make sim          the protocol in a simulator, then with ringd: 1,000,000 schedules each (SEEDS=N)'
	@echo '  make soak-tables  100,000 transactions with kills, cuts and joins, checked (COMMITS=N, ORDER=, SEED=)'
	@echo '  make bench-tables tables: reads, locks, and commits beside etcd'
	@echo '  make bench        measurements beside sockets, ZeroMQ, iceoryx, Redis and others'
	@echo '  make bench-web    ringapp beside nginx, with wrk'
	@echo '  make vm           a shell in a guest with the module loaded'
	@echo '  make install      PREFIX=$(PREFIX), DESTDIR=; uninstall takes it away, from all kernels'
	@echo '  make userspace    library and ringctl alone, without kernel headers; install-userspace'
	@echo '  make deb          packages for Debian, in build/deb'
	@echo '  make check-install  installs them in a guest, updates its kernel, removes them'
	@echo '  make clean'
	@echo
	@echo 'demo, check, check-debug, check-kernels, check-compat, check-install, soak, soak-ringd, soak-safe, sim, bench, vm and deb do their own set-up; that needs root once.'

.PHONY: all for-guests kmod check-kerneldir userspace ulib ctl ringd ringapp functions for-web demo-web soak-web soak-functions bench-web bench/dmring-bench tests demo check check-kernels check-compat check-debug kmod-debug soak soak-ringd soak-safe sim bench vm install install-userspace uninstall deb check-install clean help
