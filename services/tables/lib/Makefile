# SPDX-License-Identifier: LGPL-2.1-or-later
#
# libdmring-table. It also needs the header of xxHash. Its public header is in ulib/include, with
# the others.

NAME := dmring-table
ARCHIVE := libdmring-table.a
SRCS := $(sort $(wildcard *.c */*.c))
PACKAGES := liburcu-bp
include ../../../tools/library.mk

ULIB := $(TOP)/ulib
CLEAN := $(ULIB)/libdmring-table.* $(ULIB)/libdmring.a

override CFLAGS += -I$(TOP)
# Calls within this library need no detour through the procedure linkage table.
override LDFLAGS += -Wl,-Bsymbolic-functions

$(SO).$(VERSION): $(ULIB)/libdmring.so

$(ULIB)/libdmring.so:
	$(MAKE) -C $(ULIB)

# With these links, ulib/ has all libraries, like the directory in which they are installed.
all: $(addprefix $(ULIB)/,$(SO) $(ARCHIVE) libdmring.a)
$(ULIB)/$(SO): $(SO)
	ln -sf ../services/tables/lib/$(SO) ../services/tables/lib/$(SONAME) $(ULIB)
$(ULIB)/$(ARCHIVE) $(ULIB)/libdmring.a &: $(ARCHIVE) | $(ULIB)/libdmring.so
	ln -sf ../services/tables/lib/$< $(ULIB)
	$(call merge_archives,$(ULIB))
