# SPDX-License-Identifier: LGPL-2.1-or-later
#
# Tests of libdmring that need no kernel module: "make check", "make sanitize" and "make valgrind"

PROGS := process signals stream-memory
OTHER_FILES := cplusplus
LIBRARIES := services/tables/lib/libdmring-table.a
# stream-memory replaces mapping.c. Its fake kernel races with the library on purpose.
UNDER_TEST := ulib/*.c ulib/api/*.c ulib/process/*.c \
	$(filter-out %/mapping.c,$(subst ../../,,$(wildcard ../../ulib/kernel/*.c)))
CHECKS := process $(if $(filter thread,$(SANITIZE)),,stream-memory)
include ../lib/programs.mk

process: process-calls.o process-faults.o process-groups.o process-threads.o process-topics.o why.o

ifdef SANITIZE
export DMRING_MESSAGES = 2000
else
CHECKS += signals cplusplus pages bindings.py python_tables.py
all: cplusplus
check: export LD_LIBRARY_PATH = $(TOP)/ulib
check: python
endif

cplusplus: cplusplus.o c-header.o wrapper.o wrapper-cache.o $(TOP)/ulib/libdmring.so
	$(QUIET_LD)$(CXX) -pthread $(LDFLAGS) -o $@ $(filter %.o,$^) -L$(TOP)/ulib -ldmring \
		-Wl,-rpath,'$$ORIGIN/$(TOP)/ulib'

$(TOP)/ulib/libdmring.so: $(TOP)/ulib/libdmring-core.a
	$(MAKE) -C $(@D) $(@F)

python: all
	$(MAKE) -s -C $(TOP)/ulib/python

valgrind: process
	DMRING_MESSAGES=500 valgrind -q --leak-check=full --show-leak-kinds=definite,indirect \
		--errors-for-leak-kinds=definite,indirect --error-exitcode=9 ./process process. threads.

.PHONY: python valgrind
