# SPDX-License-Identifier: GPL-2.0-or-later
#
# Private code that ringctl and the services share; never installed.
# ev/ needs GLib and libev. It is an archive of its own, so that "make core" needs neither.

PACKAGES := libmnl json-c libsodium
include ../tools/rules.mk

all: libdmcommon.a

libdmcommon.a: $(filter-out ev/%,$(OBJS))
	$(archive)

libdmcommon-ev.a: $(filter ev/%,$(OBJS))
	$(archive)

ev/%.o: override CFLAGS += $(EV_CFLAGS)
ev/%.o: override CPPFLAGS += $(shell $(PKG_CONFIG) --cflags glib-2.0)
