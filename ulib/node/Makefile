# SPDX-License-Identifier: LGPL-2.1-or-later
#
# The addon for the tests and benchmarks, linked with the library of this checkout. Users run npm.

include ../../tools/quiet.mk

NODE ?= node

all: dmring.node

dmring.node: build.cjs $(wildcard addon/*.[ch] ../include/*.h) | ../libdmring.so ../libdmring-table.so
	$(QUIET_CC)$(NODE) build.cjs -g -Wextra -Wno-unused-parameter -I../include -I../../include/uapi \
		-L.. -ldmring -ldmring-table '-Wl,-rpath,$$ORIGIN/..'

../libdmring.so:
	$(MAKE) -C .. libdmring.so

../libdmring-table.so: | ../libdmring.so
	$(MAKE) -C ../../services/tables/lib

clean:
	$(RM) dmring.node dmring-*.tgz

.PHONY: all clean
