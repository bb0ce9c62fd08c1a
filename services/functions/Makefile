# SPDX-License-Identifier: GPL-2.0-or-later
#
# The programs behind "ringctl run"

PACKAGES := glib-2.0 json-c libmnl liburcu-bp
SBIN := ringd-functions ringd-agent ringd-guard ringctl-run
PAGES := $(notdir $(wildcard $(SBIN:%=../../Documentation/man/%.8)))
include ../../tools/rules.mk

override CFLAGS += $(EV_CFLAGS)
override LDLIBS += -lev -lm

LIBS := libfunctions.a $(LIBCOMMON_EV) $(LIBCOMMON) $(LIBDMRING)

ringd-functions: agents.o $(LIBCOMMON) $(LIBCORE)
ringd-agent: agent/main.o $(LIBS) $(LIBCORE)
ringctl-run: cli/main.o $(LIBS)
ringd-guard: guard.o libfunctions.a $(LIBCOMMON) $(LIBCORE)

# The tests link this archive, too.
libfunctions.a: $(filter-out %/main.o agents.o guard.o,$(OBJS))
	$(archive)
