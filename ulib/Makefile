# SPDX-License-Identifier: LGPL-2.1-or-later
#
# libdmring: make, make install PREFIX=/usr/local DESTDIR=, make uninstall

include ../tools/quiet.mk

PREFIX	?= /usr/local
LIBDIR	?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
MANDIR	?= $(PREFIX)/share/man
DESTDIR	?=
CC	?= cc
AR	?= ar
CFLAGS	?= -O2 -g
INSTALL	?= install

UAPI	:= ../include/uapi
VERSION	:= $(shell sed -n 's/^.define DMRING_VERSION.*"\(.*\)"/\1/p' $(UAPI)/linux/dmring.h)
MAJOR	:= $(firstword $(subst ., ,$(VERSION)))
COMMIT	:= $(shell sh ../tools/commit 2>/dev/null)

SRCS	:= $(sort $(wildcard *.c process/*.c ../services/tables/lib/*.c ../services/tables/lib/*/*.c))
# The reader of dmring.conf, which the programs share. Its objects are position-independent.
TEXT	:= $(patsubst %.c,%.o,$(wildcard ../common/text/*.c))
OBJS	:= $(SRCS:.c=.o)
PICS	:= $(SRCS:.c=.pic.o)

URCU_CFLAGS := $(shell pkg-config --cflags liburcu-bp 2>/dev/null)
URCU_LIBS   := $(shell pkg-config --libs liburcu-bp 2>/dev/null || echo -lurcu-bp)
MNL_LIBS    := $(shell pkg-config --libs libmnl 2>/dev/null || echo -lmnl)

override CFLAGS += -std=gnu11 -Wall -Wextra -pthread -D_GNU_SOURCE -D_FILE_OFFSET_BITS=64 \
		   -I.. -Iinclude -I$(UAPI) $(URCU_CFLAGS)

MAKE_PC	= sed -e 's|@PREFIX@|$(PREFIX)|' -e 's|@LIBDIR@|$(LIBDIR)|' \
	      -e 's|@INCLUDEDIR@|$(INCLUDEDIR)|' -e 's|@VERSION@|$(VERSION)|'

PAGES	:= $(wildcard ../Documentation/man/man3/*.3)
# Prints "FUNCTION.3 PAGE" for each further function in the NAME section of a page
ALIASES	= ../tools/man-aliases $(PAGES)

all: libdmring.so libdmring.a dmring.pc

libdmring.so.$(VERSION): $(PICS) $(TEXT) libdmring.map
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -shared -Wl,-soname,libdmring.so.$(MAJOR) \
		-Wl,--version-script=libdmring.map -Wl,--no-undefined \
		-o $@ $(PICS) $(TEXT) $(URCU_LIBS) $(MNL_LIBS)

libdmring.so: libdmring.so.$(VERSION)
	ln -sf $< libdmring.so.$(MAJOR)
	ln -sf $< $@

libdmring.a: $(OBJS) $(TEXT)
	rm -f $@
	$(QUIET_AR)$(AR) qcs $@ $^

../common/text/%.o: ../common/text/%.c $(wildcard ../common/text/*.h)
	$(MAKE) -C ../common text/$*.o

# dmring_version() reports the commit, so it is rebuilt for each commit
error.o error.pic.o: override CFLAGS += -DDMRING_COMMIT='"$(COMMIT)"'
error.o error.pic.o: commit.stamp
commit.stamp: FORCE
	@echo '$(COMMIT)' | cmp -s - $@ || echo '$(COMMIT)' > $@

%.pic.o: %.c
	$(QUIET_CC)$(CC) $(CPPFLAGS) $(CFLAGS) -fPIC -fno-semantic-interposition -MMD -MP -c -o $@ $<

%.o: %.c
	$(QUIET_CC)$(CC) $(CPPFLAGS) $(CFLAGS) -MMD -MP -c -o $@ $<

dmring.pc: dmring.pc.in $(UAPI)/linux/dmring.h Makefile
	$(QUIET_GEN)$(MAKE_PC) $< > $@

install: libdmring.so libdmring.a
	$(INSTALL) -d $(DESTDIR)$(LIBDIR)/pkgconfig \
		$(DESTDIR)$(INCLUDEDIR)/linux \
		$(DESTDIR)$(MANDIR)/man3
	$(INSTALL) -m 755 libdmring.so.$(VERSION) $(DESTDIR)$(LIBDIR)
	ln -sf libdmring.so.$(VERSION) $(DESTDIR)$(LIBDIR)/libdmring.so.$(MAJOR)
	ln -sf libdmring.so.$(VERSION) $(DESTDIR)$(LIBDIR)/libdmring.so
	$(INSTALL) -m 644 libdmring.a $(DESTDIR)$(LIBDIR)
	$(MAKE_PC) dmring.pc.in > $(DESTDIR)$(LIBDIR)/pkgconfig/dmring.pc
	chmod 644 $(DESTDIR)$(LIBDIR)/pkgconfig/dmring.pc
	$(INSTALL) -m 644 include/dmring.h include/dmring.hpp include/dmring_table.h $(DESTDIR)$(INCLUDEDIR)
	$(INSTALL) -m 644 $(UAPI)/linux/dmring*.h \
		$(DESTDIR)$(INCLUDEDIR)/linux
	$(INSTALL) -m 644 $(PAGES) $(DESTDIR)$(MANDIR)/man3
	$(ALIASES) | while read -r name page; do ln -sf $$page $(DESTDIR)$(MANDIR)/man3/$$name || exit; done

# Also removes earlier versions of the library. Directories are removed only when they are empty.
uninstall:
	$(RM) $(DESTDIR)$(LIBDIR)/libdmring.* $(DESTDIR)$(LIBDIR)/pkgconfig/dmring.pc
	$(RM) $(addprefix $(DESTDIR)$(INCLUDEDIR)/,dmring.h dmring.hpp dmring_table.h \
		linux/dmring.h linux/dmring_netlink.h)
	$(RM) $(addprefix $(DESTDIR)$(MANDIR)/man3/,$(notdir $(PAGES)) $(shell $(ALIASES) | cut -d' ' -f1))
	rmdir --ignore-fail-on-non-empty $(DESTDIR)$(LIBDIR)/pkgconfig \
		$(DESTDIR)$(INCLUDEDIR)/linux $(DESTDIR)$(MANDIR)/man3 2>/dev/null || :

clean:
	rm -f $(OBJS) $(PICS) *.d */*.d */*/*.d libdmring.so* libdmring.a dmring.pc commit.stamp

-include $(OBJS:.o=.d) $(PICS:.o=.d)

.PHONY: all install uninstall clean FORCE
