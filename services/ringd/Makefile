# SPDX-License-Identifier: GPL-2.0-or-later
#
# ringd, the membership daemon

PACKAGES := libsodium libmnl json-c liburcu-bp
SBIN := ringd
PAGES := ringd.8
OBJS := kmod-view.o
include ../../tools/rules.mk

override CPPFLAGS += -I$(TOP)/kmod/core

ringd: main.o libringd.a $(LIBCOMMON) $(LIBCORE)

# The tests link this archive, too.
libringd.a: $(filter-out main.o,$(OBJS))
	$(archive)

# ringd validates view records with the kernel's own code.
kmod-view.o: $(TOP)/kmod/core/view.c
	$(QUIET_CC)$(COMPILE.c) -o $@ $<
