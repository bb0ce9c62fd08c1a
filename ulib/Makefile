# SPDX-License-Identifier: LGPL-2.1-or-later
#
# libdmring: make, make install PREFIX=/usr/local DESTDIR=, make uninstall

NAME := dmring
ARCHIVE := libdmring-core.a
SRCS := $(sort $(wildcard *.c host/*.c kernel/*.c process/*.c api/*.c connection/*.c mux/*.c \
	cache/*.c))
PACKAGES := liburcu-bp
CLEAN := libdmring.a commit.stamp
include ../tools/library.mk

MANDIR ?= $(PREFIX)/share/man
PAGES := $(wildcard ../Documentation/man/man3/*.3)
# Prints "FUNCTION.3 PAGE" for each further function in the NAME section of a page
ALIASES = ../tools/man-aliases $(PAGES)

all: libdmring.a
libdmring.a: $(ARCHIVE) $(wildcard libdmring-table.a)
	$(QUIET_GEN)$(call merge_archives,.)

# dmring_version() reports the commit, so it is rebuilt for each commit
COMMIT := $(shell sh ../tools/commit 2>/dev/null)
error.o: override CFLAGS += -DDMRING_COMMIT='"$(COMMIT)"'
error.o: commit.stamp
commit.stamp: FORCE
	@echo '$(COMMIT)' | cmp -s - $@ || echo '$(COMMIT)' > $@

install:
	$(INSTALL) -d $(call dest,$(INCLUDEDIR))/linux $(call dest,$(MANDIR))/man3
	$(INSTALL) -m 644 include/*.h include/*.hpp $(call dest,$(INCLUDEDIR))
	$(INSTALL) -m 644 $(UAPI)/linux/dmring*.h $(call dest,$(INCLUDEDIR))/linux
	$(INSTALL) -m 644 $(PAGES) $(call dest,$(MANDIR))/man3
	$(ALIASES) | while read -r name page; do ln -sf $$page $(call dest,$(MANDIR))/man3/$$name || exit; done

uninstall:
	$(RM) $(addprefix $(call dest,$(INCLUDEDIR))/,$(notdir $(wildcard include/*.h*)) \
		linux/dmring.h linux/dmring_netlink.h)
	$(RM) $(addprefix $(call dest,$(MANDIR))/man3/,$(notdir $(PAGES)) $(shell $(ALIASES) | cut -d' ' -f1))
	rmdir --ignore-fail-on-non-empty $(call dest,$(INCLUDEDIR))/linux $(call dest,$(MANDIR))/man3 2>/dev/null || :
