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
PICS := $(SRCS:.c=.pic.o)

CFLAGS ?= -O2 -g
override CFLAGS += -std=gnu11 -Wall -Wextra -pthread -D_GNU_SOURCE -D_FILE_OFFSET_BITS=64 \
	-I$(TOP)/ulib/include -I$(UAPI) $(shell $(PKG_CONFIG) --cflags $(PACKAGES))

# pkg-config splits its values as the shell does.
pc_text = $(subst $(space),\ ,$(subst ',\',$(subst ",\",$(subst $(hash),\$(hash),$(subst \,\\,$1)))))
MAKE_PC = sed $(foreach name,PREFIX LIBDIR INCLUDEDIR VERSION, \
	-e $(call quote,s|@$(name)@|$(call sed_text,$(call pc_text,$($(name))))|)) $(NAME).pc.in

# $(call write_static_script,DIR): "-ldmring" must also find the table functions in a static link.
# So libdmring.a is a linker script, like glibc's libm.a. It names the archives that DIR has.
write_static_script = cd $1 && $(RM) libdmring.a && if [ -e libdmring-core.a ]; then umask 022 && \
	echo "GROUP ( libdmring-core.a $$([ ! -e libdmring-table.a ] || echo libdmring-table.a) )" \
	>libdmring.a; fi

all: $(SO) $(ARCHIVE) $(NAME).pc

$(SO).$(VERSION): $(PICS) lib$(NAME).map
	$(QUIET_LD)$(CC) $(CFLAGS) $(LDFLAGS) -shared -Wl,-soname,$(SONAME) \
		-Wl,--version-script=lib$(NAME).map -Wl,--no-undefined \
		-o $@ $(filter %.o %.so,$^) $(shell $(PKG_CONFIG) --libs $(PACKAGES))

$(SO): $(SO).$(VERSION)
	ln -sf $< $(SONAME)
	ln -sf $< $@

# Objects of different subfolders may have the same name: "q" keeps both.
$(ARCHIVE): $(OBJS)
	$(RM) $@
	$(QUIET_AR)$(AR) qcs $@ $^

%.pic.o: %.c
	$(QUIET_CC)$(CC) $(CPPFLAGS) $(CFLAGS) -fPIC -fno-semantic-interposition -MMD -MP -c -o $@ $<

%.o: %.c
	$(QUIET_CC)$(CC) $(CPPFLAGS) $(CFLAGS) -MMD -MP -c -o $@ $<

$(NAME).pc: $(NAME).pc.in $(UAPI)/linux/dmring.h
	$(QUIET_GEN)$(MAKE_PC) >$@

install: install-library
install-library: $(SO) $(ARCHIVE)
	$(INSTALL) -d $(call dest,$(LIBDIR))/pkgconfig
	$(INSTALL) -m 755 $(SO).$(VERSION) $(call dest,$(LIBDIR))
	ln -sf $(SO).$(VERSION) $(call dest,$(LIBDIR))/$(SONAME)
	ln -sf $(SO).$(VERSION) $(call dest,$(LIBDIR))/$(SO)
	$(INSTALL) -m 644 $(ARCHIVE) $(call dest,$(LIBDIR))
	$(call write_static_script,$(call dest,$(LIBDIR)))
	$(MAKE_PC) >$(call dest,$(LIBDIR))/pkgconfig/$(NAME).pc
	chmod 644 $(call dest,$(LIBDIR))/pkgconfig/$(NAME).pc

# Also removes earlier versions of the library. Directories are removed only when they are empty.
uninstall: uninstall-library
uninstall-library:
	$(RM) $(addprefix $(call dest,$(LIBDIR))/,$(SO)* $(ARCHIVE) pkgconfig/$(NAME).pc)
	[ ! -d $(call dest,$(LIBDIR)) ] || { $(call write_static_script,$(call dest,$(LIBDIR))); }
	rmdir --ignore-fail-on-non-empty $(call dest,$(LIBDIR))/pkgconfig 2>/dev/null || :

clean:
	$(RM) *.[od] */*.[od] $(SO)* $(ARCHIVE) $(NAME).pc $(CLEAN)

-include $(wildcard *.d */*.d)

.PHONY: all install install-library uninstall uninstall-library clean FORCE
