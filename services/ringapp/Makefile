# SPDX-License-Identifier: GPL-2.0-or-later
#
# ringapp, the HTTP gateway and sidecar.

PACKAGES := libssl libcrypto glib-2.0 json-c libmnl libsodium liburcu-bp zlib
BIN := ringapp
PAGES := $(notdir $(wildcard ../../Documentation/man/ringapp*))
include ../../tools/rules.mk

override CFLAGS += $(EV_CFLAGS)
override LDLIBS += -lev -lm

ringapp: $(OBJS) $(LIBCOMMON_EV) $(LIBCOMMON) $(LIBDMRING)

dashboard/assets.o: $(wildcard web/*)
