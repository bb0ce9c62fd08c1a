# SPDX-License-Identifier: GPL-2.0-only

TOP := ../..
PACKAGES := glib-2.0 json-c libmnl liburcu-bp
CFLAGS ?= -O2 -g
override CFLAGS += -D_GNU_SOURCE -Wall -Wextra -Wno-unused-parameter -pthread

all: logic worker

logic: logic.c addresses.c format.c mock.c offers.c relocate.c \
	addresses.h format.h mock.h offers.h relocate.h \
	$(TOP)/services/functions/libfunctions.a $(TOP)/common/libdmcommon-ev.a \
	$(TOP)/common/libdmcommon.a $(TOP)/ulib/libdmring.a
	$(CC) $(CFLAGS) -I$(TOP) -I$(TOP)/services/functions -I$(TOP)/ulib/include \
		-I$(TOP)/include/uapi -o $@ $(filter-out %.h,$^) \
		$(shell pkg-config --cflags --libs $(PACKAGES)) -lev -lm

worker: worker.c
	$(CC) $(CFLAGS) -static -o $@ $<

clean:
	$(RM) logic worker

.PHONY: all clean
