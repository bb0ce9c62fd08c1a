# SPDX-License-Identifier: GPL-2.0-only
#
# The helpers that all C tests link. They are not sanitized, because programs with and without
# sanitizers share them.

PROGS :=
OTHER_FILES := librig.a
override SANITIZE :=
include programs.mk

all: librig.a

librig.a: $(patsubst %.c,%.o,$(wildcard rig-*.c)) fixture.o traffic.o
	$(RM) $@
	$(QUIET_AR)$(AR) qcs $@ $^
