# SPDX-License-Identifier: LGPL-2.1-or-later
#
# Build and install rules shared by libdmring and libdmring-table. A Makefile sets these variables,
# and then includes this file:
#
#   NAME       gives libNAME.so, and names its inputs libNAME.map and NAME.pc.in
#   ARCHIVE    the file name of the static library
#   SRCS       the sources of both the shared and the static library
#   PACKAGES   pkg-config names of the libraries that it needs

TOP := $(patsubst %/tools/library.mk,%,$(lastword $(MAKEFILE_LIST)))
include $(TOP)/tools/quiet.mk

PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
INCLUDEDIR ?= $(PREFIX)/include
INSTALL ?= install
PKG_CONFIG ?= pkg-config

UAPI := $(TOP)/include/uapi
VERSION := $(shell sed -n 's/^.define DMRING_VERSION.*"\(.*\)"/\1/p' $(UAPI)/linux/dmring.h)
SO := lib$(NAME).so
SONAME := $(SO).$(firstword $(subst ., ,$(VERSION)))
OBJS := $(SRCS:.c=.o)

CFLAGS ?= -O2 -g
override CFLAGS += -std=gnu2x -Wall -Wextra -pthread -D_GNU_SOURCE -D_FILE_OFFSET_BITS=64 \
	-I$(TOP)/ulib/include -I$(UAPI) $(shell $(PKG_CONFIG) --cflags $(PACKAGES))

# pkg-config splits its values as the shell does.
pc_text = $(subst $(space),\ ,$(subst ',\',$(subst ",\",$(subst $(hash),\$(hash),$(subst \,\\,$1)))))
MAKE_PC = sed $(foreach name,PREFIX LIBDIR INCLUDEDIR VERSION, \
	-e $(call quote,s|@$(name)@|$(call sed_text,$(call pc_text,$($(name))))|)) $(NAME).pc.in

# $(call merge_archives,DIR): "-ldmring" must also find the table functions in a static link.
# So libdmring.a has the objects of both archives, as far as DIR has them.
merge_archives = cd $1 && if [ -e libdmring-core.a ]; then umask 022 && \
	printf '%s\n' "CREATE merged$$$$.a" 'ADDLIB libdmring-core.a' \
		"$$([ ! -e libdmring-table.a ] || echo ADDLIB libdmring-table.a)" SAVE END | \
	$(AR) -M && mv merged$$$$.a libdmring.a; else $(RM) libdmring.a; fi

# $(call link_tables,DIR): "pkg-config --libs dmring" also links tables, if DIR has their library.
link_tables = cd $1 && if [ -e pkgconfig/dmring.pc ]; then \
	sed -i "s/^tables=.*/tables=$$([ ! -e libdmring-table.so ] || \
		echo '-Wl,--as-needed -ldmring-table')/" pkgconfig/dmring.pc; fi

all: $(SO) $(ARCHIVE) $(NAME).pc

# A thread of the library can outlive its handle, so dlclose() must not unmap the code.
$(SO).$(VERSION): $(OBJS) lib$(NAME).map
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -shared -Wl,-soname,$(SONAME) \
		-Wl,--version-script=lib$(NAME).map -Wl,--no-undefined -Wl,-z,nodelete \
		-o $@ $(filter %.o %.so,$^) $(shell $(PKG_CONFIG) --libs $(PACKAGES))

$(SO): $(SO).$(VERSION)
	ln -sf $< $(SONAME)
	ln -sf $< $@

# Objects of different subfolders may have the same name: "q" keeps both.
$(ARCHIVE): $(OBJS)
	$(RM) $@
	$(QUIET_AR)$(AR) qcs $@ $^

# The archives are position-independent too, so that a shared object can contain them.
%.o: %.c $(TOP)/tools/library.mk
	$(QUIET_CC)$(CC) $(CPPFLAGS) $(CFLAGS) -fPIC -fno-plt -fno-semantic-interposition -MMD -MP -c -o $@ $<

$(NAME).pc: $(NAME).pc.in $(UAPI)/linux/dmring.h
	$(QUIET_GEN)$(MAKE_PC) >$@

install: install-library
install-library: $(SO) $(ARCHIVE)
	$(INSTALL) -d $(call dest,$(LIBDIR))/pkgconfig
	$(INSTALL) -m 755 $(SO).$(VERSION) $(call dest,$(LIBDIR))
	ln -sf $(SO).$(VERSION) $(call dest,$(LIBDIR))/$(SONAME)
	ln -sf $(SO).$(VERSION) $(call dest,$(LIBDIR))/$(SO)
	$(INSTALL) -m 644 $(ARCHIVE) $(call dest,$(LIBDIR))
	$(call merge_archives,$(call dest,$(LIBDIR)))
	$(MAKE_PC) >$(call dest,$(LIBDIR))/pkgconfig/$(NAME).pc
	chmod 644 $(call dest,$(LIBDIR))/pkgconfig/$(NAME).pc
	$(call link_tables,$(call dest,$(LIBDIR)))

# Also removes earlier versions of the library. Directories are removed only when they are empty.
uninstall: uninstall-library
uninstall-library:
	$(RM) $(addprefix $(call dest,$(LIBDIR))/,$(SO)* $(ARCHIVE) pkgconfig/$(NAME).pc)
	[ ! -d $(call dest,$(LIBDIR)) ] || { $(call merge_archives,$(call dest,$(LIBDIR))); }
	[ ! -d $(call dest,$(LIBDIR)) ] || { $(call link_tables,$(call dest,$(LIBDIR))); }
	rmdir --ignore-fail-on-non-empty $(call dest,$(LIBDIR))/pkgconfig 2>/dev/null || :

clean:
	$(RM) *.[od] */*.[od] $(SO)* $(ARCHIVE) $(NAME).pc $(CLEAN)

-include $(wildcard *.d */*.d)

.PHONY: all install install-library uninstall uninstall-library clean FORCE
