# SPDX-License-Identifier: GPL-2.0-only

CFLAGS ?= -O2 -g
PROGS := tiny-app tiny-client tiny-idle
TOP := ../..
RINGAPP := $(TOP)/services/ringapp

all: $(PROGS) senders

senders: senders.c $(RINGAPP)/messages/batch.c $(RINGAPP)/messages/page-command.c \
	$(RINGAPP)/base/counters.c \
	$(TOP)/common/libdmcommon-ev.a $(TOP)/common/libdmcommon.a $(TOP)/ulib/libdmring.a
	$(CC) -D_GNU_SOURCE -Wall -Wextra -Wno-unused-parameter -fno-strict-aliasing -pthread $(CFLAGS) \
		-ffunction-sections -Wl,--gc-sections \
		-I$(TOP) -I$(RINGAPP) -I$(TOP)/ulib/include -I$(TOP)/include/uapi -o $@ $^ \
		$(shell pkg-config --cflags --libs glib-2.0 json-c libmnl liburcu-bp) -lev -lm

# Static linking makes the frequent restarts faster.
$(PROGS): %: %.c
	$(CC) -D_GNU_SOURCE -Wall -Wextra -pthread $(CFLAGS) -static -o $@ $<

clean:
	$(RM) $(PROGS) senders

.PHONY: all clean
