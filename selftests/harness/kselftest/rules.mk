# SPDX-License-Identifier: GPL-2.0-only
#
# kselftest's targets, with which an administrator tests the loaded module on their own kernel.
#
# A test of this set must be safe on a server in use. It may change nothing outside its network
# namespace: no clock, cgroup, mount, sysctl or module parameter. It needs no file of this tree.

TEST_GEN_PROGS := $(addprefix kmod/,basic call-deadlock calls calls-full counters file proxy-library reject \
	reject-mmap reply-wait status streams topic/slow) \
	$(addprefix security/,link-keys members members-hosts) ulib/scopes/cases

CACHED_KSELFTEST := $(DMRING_CACHE)/linux-source-6.1/tools/testing/selftests
KSELFTEST ?= $(CACHED_KSELFTEST)
INSTALL_PATH ?= $(TOP)/build/kselftest_install

$(CACHED_KSELFTEST)/kselftest.h:
	$(TOP)/tools/setup selftests

all: $(KSELFTEST)/kselftest.h
	$(MAKE) $(J) -C $(TOP) services/tables/lib
	$(foreach test,$(TEST_GEN_PROGS),$(MAKE) $(J) -C $(dir $(test)) $(notdir $(test));)

install: all
	to="$(INSTALL_PATH)"
	install -D -t "$$to" harness/kselftest/run_kselftest.sh
	install -D -t "$$to/kselftest" $(addprefix $(KSELFTEST)/kselftest/,runner.sh prefix.pl)
	install -D -t "$$to/dmring" harness/kselftest/isolated
	install -m 644 -t "$$to/dmring" config settings
	for test in $(TEST_GEN_PROGS); do
		name=$$(echo $$test | tr / -)
		install -D $$test "$$to/dmring/bin/$$name"
		ln -sf isolated "$$to/dmring/$$name"
		echo dmring:$$name
	done >"$$to/kselftest-list.txt"

run_tests: install
	"$(INSTALL_PATH)/run_kselftest.sh"

.PHONY: all install run_tests
