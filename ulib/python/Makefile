# SPDX-License-Identifier: LGPL-2.1-or-later
#
# The Python package "dmring": make, make install DESTDIR=. Building needs python3-cffi and
# python3-dev. Running needs python3-cffi-backend, libdmring and libdmring-table.

include ../../tools/quiet.mk

PYTHON	?= /usr/bin/python3
PREFIX	?= /usr/local
DESTDIR	?=
CC	?= cc
CFLAGS	?= -O2 -g
INSTALL	?= install
ULIB	:= ..
TABLES	:= ../../services/tables/lib

# Debian's package directory under /usr, the local one under any other prefix
PYTHONDIR ?= $(if $(filter /usr,$(PREFIX)),/usr/lib/python3/dist-packages,$(PREFIX)/lib/python3.$(shell \
	$(PYTHON) -c 'import sys; print(sys.version_info[1])')/dist-packages)
INCLUDES = -I. -I$(ULIB)/include -I../../include/uapi -I$(shell \
	$(PYTHON) -c 'import sysconfig; print(sysconfig.get_path("include"))')

NATIVE	:= $(wildcard native/*.c)

all: dmring/_lib.abi3.so

build/_lib.c: build_lib.py
	@mkdir -p build
	$(QUIET_GEN)$(PYTHON) build_lib.py $@ >/dev/null

dmring/_lib.abi3.so: build/_lib.c queue.h ring.h $(NATIVE) native/native.h $(wildcard $(ULIB)/include/*.h) \
		$(ULIB)/libdmring.so $(ULIB)/libdmring-table.so
	$(QUIET_CC)$(CC) $(CFLAGS) $(CPPFLAGS) $(INCLUDES) -fPIC -shared $(LDFLAGS) -o $@ $< $(NATIVE) \
		-L$(ULIB) -ldmring-table -ldmring -lurcu-bp

$(ULIB)/libdmring.so:
	$(MAKE) -C $(ULIB) libdmring.so

$(ULIB)/libdmring-table.so: | $(ULIB)/libdmring.so
	$(MAKE) -C $(TABLES)

install: all
	$(INSTALL) -d $(call dest,$(PYTHONDIR))/dmring
	$(INSTALL) -m 644 dmring/*.py dmring/*.pyi dmring/py.typed dmring/_lib.abi3.so \
		$(call dest,$(PYTHONDIR))/dmring

uninstall:
	$(RM) -r $(call dest,$(PYTHONDIR))/dmring

clean:
	$(RM) -r build dmring/_lib.abi3.so dmring/__pycache__

.PHONY: all install uninstall clean
