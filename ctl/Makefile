# SPDX-License-Identifier: GPL-2.0-or-later
#
# ringctl. Needs libmnl, json-c, libsodium, SQLite, xxHash and, in ../ulib, libdmring.

PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
MANDIR ?= $(PREFIX)/share/man
UNITDIR ?= $(PREFIX)/lib/systemd/system
UNITS := dmring.service dmring-tables.service
COMPLETIONS := $(DESTDIR)$(PREFIX)/share/bash-completion/completions
PKG_CONFIG ?= pkg-config
ULIB ?= ../ulib
UAPI := ../include/uapi

CFLAGS ?= -O2 -g
override CFLAGS += -Wall -Wextra
override CPPFLAGS += -I$(UAPI) -I$(ULIB)/include -D_GNU_SOURCE -MMD -MP
override CPPFLAGS += $(shell $(PKG_CONFIG) --cflags libmnl json-c libsodium sqlite3)
override LDLIBS += $(shell $(PKG_CONFIG) --libs libmnl json-c libsodium sqlite3 liburcu-bp) -pthread

OBJS := ctl.o flags.o objects.o words.o values.o names.o netlink.o nl.o json.o requests.o \
	stop.o output.o netns.o options.o ring.o peer.o member.o proxy.o view.o service.o status.o \
	monitor.o patience.o msg.o lines.o send.o recv.o call.o serve.o job.o \
	text.o flaw.o sockaddr.o here.o resolve.o addr.o fleet.o conf.o self.o want.o rings.o plan.o \
	up.o key.o ringd.o led.o host.o sibling.o run.o evacuate.o \
	table-json.o table-file.o table-open.o table-read.o table-write.o table-keep.o table-up.o table.o
# How a key looks is ringd's business.
KEY := key-file.o why.o
ALL := main.o $(KEY) $(OBJS)

all: ringctl libringctl.a

# libdmring is linked statically: a tool for administrators must also run
# where the library is not installed yet. Packages take care of that themselves
# and say LIBDMRING=../ulib/libdmring.so.
LIBDMRING ?= $(ULIB)/libdmring.a
ringctl: main.o libringctl.a $(KEY) $(LIBDMRING)
	$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)

# What ringd reads its file with
libringctl.a: $(OBJS)
	$(RM) $@
	$(AR) rcs $@ $^

$(KEY): %.o: ../ringd/%.c
	$(CC) $(CPPFLAGS) $(CFLAGS) -c -o $@ $<

$(LIBDMRING):
	$(MAKE) -C $(ULIB)

# A ringctl of version 1.0 in sbin would be root's first choice.
install: ringctl
	install -D -m 755 ringctl $(DESTDIR)$(BINDIR)/ringctl
	$(RM) $(DESTDIR)$(PREFIX)/sbin/ringctl
	install -D -m 644 ringctl.bash $(COMPLETIONS)/ringctl
	install -d $(DESTDIR)$(UNITDIR)
	for unit in $(UNITS); do \
		sed 's|@BINDIR@|$(BINDIR)|' $$unit.in > $(DESTDIR)$(UNITDIR)/$$unit && \
		chmod 644 $(DESTDIR)$(UNITDIR)/$$unit || exit; done
	install -D -m 644 -t $(DESTDIR)$(MANDIR)/man5 ../Documentation/man/*.5
	install -D -m 644 -t $(DESTDIR)$(MANDIR)/man7 ../Documentation/man/*.7
	install -D -m 644 -t $(DESTDIR)$(MANDIR)/man8 ../Documentation/man/*.8

uninstall:
	$(RM) $(DESTDIR)$(BINDIR)/ringctl $(DESTDIR)$(PREFIX)/sbin/ringctl $(COMPLETIONS)/ringctl \
		$(addprefix $(DESTDIR)$(UNITDIR)/,$(UNITS))
	$(RM) $(addprefix $(DESTDIR)$(MANDIR)/man5/,$(notdir $(wildcard ../Documentation/man/*.5)))
	$(RM) $(addprefix $(DESTDIR)$(MANDIR)/man7/,$(notdir $(wildcard ../Documentation/man/*.7)))
	$(RM) $(addprefix $(DESTDIR)$(MANDIR)/man8/,$(notdir $(wildcard ../Documentation/man/*.8)))
	rmdir --ignore-fail-on-non-empty $(COMPLETIONS) $(dir $(COMPLETIONS)) \
		$(DESTDIR)$(UNITDIR) $(dir $(DESTDIR)$(UNITDIR)) \
		$(addprefix $(DESTDIR)$(MANDIR)/,man5 man7 man8) 2>/dev/null || :

clean:
	$(RM) ringctl libringctl.a $(ALL) $(ALL:.o=.d)

-include $(ALL:.o=.d)

.PHONY: all install uninstall clean
