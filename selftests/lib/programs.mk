# SPDX-License-Identifier: GPL-2.0-only
#
# The build rules for a folder of C tests. Its Makefile may set these before it includes this file:
#
#   PROGS       the programs, each linked from NAME.o (default: one for each C file)
#   LIBRARIES   the product's archives that the programs need, from the top of the tree
#   CHECKS      the programs and scripts that "make check" runs
#   OTHER_FILES further files that "make clean" removes
#   SANITIZE    the sanitizers, as for -fsanitize=
#   UNDER_TEST  the product's sources that are compiled again if SANITIZE is set
#
# Further objects of a program are prerequisites: "PROGRAM: more.o $(call objects,common/x.c)".
# "make sanitize" runs the checks under AddressSanitizer and then under ThreadSanitizer.

TOP := $(shell realpath --relative-to=. $(dir $(lastword $(MAKEFILE_LIST)))../..)
include $(TOP)/tools/quiet.mk

DMRING_CACHE ?= /var/cache/dmring
KSELFTEST ?= $(DMRING_CACHE)/linux-source-6.1/tools/testing/selftests
PKG_CONFIG ?= pkg-config
PROGS ?= $(basename $(wildcard *.c))
LIBRIG := $(TOP)/selftests/lib/librig.a

# Most tests take longer to compile than to run.
CFLAGS ?= -O1 -g1
CXXFLAGS ?= -O1 -g1
override CPPFLAGS += -D_GNU_SOURCE -I$(TOP) -I$(TOP)/include/uapi -I$(TOP)/ulib/include \
	-isystem $(KSELFTEST) -MMD -MP
override LDLIBS += -lmnl -lurcu-bp
WARNINGS := -Wall -Wextra -Wno-unused-parameter
SANITIZER = $(if $(SANITIZE),-O1 -fsanitize=$(SANITIZE) -fno-sanitize-recover=all -Wno-tsan)
COMPILE = $(CC) $(CPPFLAGS) -std=gnu2x $(WARNINGS) -pthread $(CFLAGS) $(SANITIZER) -c -o $@

# $(call objects,PATTERN...): the objects of sources in other folders, named from the top of the tree
objects = $(patsubst $(TOP)/%.c,obj/%.o,$(wildcard $(addprefix $(TOP)/,$1)))

all: $(PROGS)

$(PROGS): %: %.o $(LIBRIG) $(addprefix $(TOP)/,$(LIBRARIES) ulib/libdmring-core.a) \
		$(if $(SANITIZE),$(call objects,$(UNDER_TEST)))
	$(QUIET_LD)$(CC) -pthread $(CFLAGS) $(SANITIZER) $(LDFLAGS) -o $@ $(filter %.o,$^) \
		-Wl,--start-group $(filter %.a,$^) -Wl,--end-group $(LDLIBS)

%.o: %.c
	$(QUIET_CC)$(COMPILE) $<

%.o: %.cc
	$(QUIET_CC)$(CXX) $(CPPFLAGS) -std=c++23 $(WARNINGS) -pthread $(CXXFLAGS) -c -o $@ $<

# Libraries for LD_PRELOAD
%.so: %.c
	$(QUIET_LD)$(CC) -D_GNU_SOURCE -I$(TOP)/include/uapi $(WARNINGS) $(CFLAGS) -fPIC -shared -o $@ $<

obj/%.o: $(TOP)/%.c
	mkdir -p $(@D)
	$(QUIET_CC)$(COMPILE) $<

obj/ulib/error.o: override CPPFLAGS += -DDMRING_COMMIT='""'

$(TOP)/%.a: FORCE
	$(MAKE) -C $(@D) $(@F)

check: all
	for test in $(CHECKS); do ./$$test || exit; done

sanitize:
	for sanitizers in 'address,undefined -fno-sanitize=alignment' thread; do \
		$(MAKE) clean && SANITIZED=1 TSAN_OPTIONS=suppressions=$(TOP)/selftests/lib/tsan.supp \
			$(MAKE) check SANITIZE="$$sanitizers" || exit; \
	done
	$(MAKE) clean

clean:
	$(RM) -r $(PROGS) $(OTHER_FILES) *.o *.d obj

-include $(wildcard *.d) $(shell find obj -name '*.d' 2>/dev/null)

.PHONY: all check sanitize clean FORCE
