# SPDX-License-Identifier: GPL-2.0-only
#
# The tests of the supervisor's logic, and the worker that the tests in guests run as a function

PROGS := logic
OTHER_FILES := worker wall-clock.so
LIBRARIES := services/functions/libfunctions.a services/tables/lib/libdmring-table.a \
	common/libdmcommon-ev.a common/libdmcommon.a
include ../../lib/programs.mk
override CPPFLAGS += -I$(TOP)/services/functions $(shell $(PKG_CONFIG) --cflags glib-2.0 json-c)
override LDLIBS += $(shell $(PKG_CONFIG) --libs glib-2.0 json-c) -lev -lm

all: worker wall-clock.so
logic: addresses.o format.o mock.o offers.o relocate.o users.o

worker: worker.o
	$(QUIET_LD)$(CC) -pthread $(CFLAGS) $(LDFLAGS) -static -o $@ $<
