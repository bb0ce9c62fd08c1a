# SPDX-License-Identifier: GPL-2.0-or-later
#
# Build and install rules shared by the user-space programs. A Makefile sets these
# variables, includes this file, and lists the objects of each program:
#
#   PACKAGES      pkg-config names of its libraries
#   BIN, SBIN     programs for $(BINDIR) and $(SBINDIR)
#   UNINSTALLED   programs that are built, but not installed
#   PAGES         its manual pages, in Documentation/man
#
# Every .c file in the folder and its subfolders is in $(OBJS). Every *.service.in is a unit,
# and every *.sysusers declares the user of one.

TOP := $(patsubst %/tools/rules.mk,%,$(lastword $(MAKEFILE_LIST)))
include $(TOP)/tools/quiet.mk

PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
SBINDIR ?= $(PREFIX)/sbin
MANDIR ?= $(PREFIX)/share/man
UNITDIR ?= $(PREFIX)/lib/systemd/system
SYSUSERSDIR ?= $(PREFIX)/lib/sysusers.d
PKG_CONFIG ?= pkg-config

# libdmring is linked statically, so that the tools also run where it is not installed.
# Packages have dependencies instead, and set SHARED=1.
# LIBCORE has only messaging. LIBDMRING also has tables.
LIBCORE := $(TOP)/ulib/$(if $(SHARED),libdmring.so,libdmring-core.a)
LIBDMRING := $(TOP)/services/tables/lib/libdmring-table.$(if $(SHARED),so,a) $(LIBCORE)
LIBCOMMON := $(TOP)/common/libdmcommon.a
LIBCOMMON_EV := $(TOP)/common/libdmcommon-ev.a

CFLAGS ?= -O2 -g
override CFLAGS += -std=gnu2x -Wall -Wextra
override CPPFLAGS += -I. -I$(TOP) -I$(TOP)/include/uapi -I$(TOP)/ulib/include -D_GNU_SOURCE -MMD -MP
override CPPFLAGS += $(shell $(PKG_CONFIG) --cflags $(PACKAGES))
override LDLIBS += -Wl,--as-needed $(shell $(PKG_CONFIG) --libs $(PACKAGES)) -pthread

# For code on libev and GLib: they fix a callback's parameters, and libev's macros cast watchers.
EV_CFLAGS := -Wno-unused-parameter -fno-strict-aliasing

OBJS += $(patsubst %.c,%.o,$(sort $(wildcard *.c */*.c)))
PROGRAMS := $(BIN) $(SBIN) $(UNINSTALLED)
UNITS := $(basename $(wildcard *.service.in))
SYSUSERS := $(basename $(wildcard *.sysusers))
MAN_FILES := $(foreach page,$(PAGES),man$(subst .,,$(suffix $(page)))/$(page))

# $(call fill_in,VARIABLE): sed's command for the programs in that directory, as a unit names them
unit_quote = $(if $(call is_special,$($1)),")
fill_in = $(call quote,s|@$1@\([^ ]*\)|$(unit_quote)$(call sed_text,$(subst %,%%,$($1)))\1$(unit_quote)|)
UNITS_CANNOT_RUN = $(strip $(foreach c,' " \ `,$(findstring $c,$(BINDIR)$(SBINDIR))))

all: $(PROGRAMS)

$(PROGRAMS):
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)

%.o: %.c
	$(QUIET_CC)$(COMPILE.c) -o $@ $<

# Objects of different subfolders may have the same name: "q" keeps both.
define archive
$(RM) $@
$(QUIET_AR)$(AR) qcs $@ $^
endef

$(LIBDMRING) $(LIBCOMMON) $(LIBCOMMON_EV):
	$(MAKE) -C $(@D) $(@F)

install: all
	$(foreach p,$(BIN),install -D -m 755 $p $(call dest,$(BINDIR))/$p &&) :
	$(foreach p,$(SBIN),install -D -m 755 $p $(call dest,$(SBINDIR))/$p &&) :
	$(foreach u,$(SYSUSERS),install -D -m 644 $u.sysusers $(call dest,$(SYSUSERSDIR))/$u.conf &&) :
	for page in $(PAGES); do install -D -m 644 $(TOP)/Documentation/man/$$page \
		$(call dest,$(MANDIR))/man$${page##*.}/$$page || exit; done
	install -d $(call dest,$(UNITDIR))
	for unit in $(UNITS); do \
		sed -e $(call fill_in,BINDIR) -e $(call fill_in,SBINDIR) $$unit.in \
			>$(call dest,$(UNITDIR))/$$unit && \
		chmod 644 $(call dest,$(UNITDIR))/$$unit || exit; done
	$(if $(UNITS_CANNOT_RUN),echo "$(UNITS): systemd cannot start programs whose path has a quote or backslash" >&2)

# Directories are removed only when they are empty, and $(BINDIR) and $(SBINDIR) never.
uninstall:
	$(RM) $(addprefix $(call dest,$(BINDIR))/,$(BIN)) $(addprefix $(call dest,$(SBINDIR))/,$(SBIN))
	$(RM) $(addprefix $(call dest,$(UNITDIR))/,$(UNITS)) $(addprefix $(call dest,$(MANDIR))/,$(MAN_FILES))
	$(RM) $(addprefix $(call dest,$(SYSUSERSDIR))/,$(SYSUSERS:=.conf))
	units=$(call dest,$(UNITDIR)); \
	for dir in $(addprefix $(call dest,$(MANDIR))/,$(sort $(dir $(MAN_FILES)))) "$$units" "$${units%/*}" \
		$(if $(SYSUSERS),$(call dest,$(SYSUSERSDIR))) $(OWN_DIRS); do \
		[ ! -d "$$dir" ] || rmdir --ignore-fail-on-non-empty "$$dir" || exit; done

clean:
	$(RM) -r $(PROGRAMS) $(OBJS) $(OBJS:.o=.d) *.a $(CLEAN)

-include $(OBJS:.o=.d)

.PHONY: all install uninstall clean
