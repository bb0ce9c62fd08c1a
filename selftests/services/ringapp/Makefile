# SPDX-License-Identifier: GPL-2.0-only

CFLAGS ?= -O2 -g
PROGS := tiny-app tiny-client
UNITS := unit/restarts unit/senders unit/trunks
TOP := ../../..
DMRING_CACHE ?= /var/cache/dmring
RINGAPP := $(TOP)/services/ringapp
include $(TOP)/tools/quiet.mk
LIBS := $(TOP)/common/libdmcommon-ev.a $(TOP)/common/libdmcommon.a $(TOP)/ulib/libdmring.a

all: $(PROGS) $(UNITS)

unit/restarts: $(RINGAPP)/dashboard/restarts.c
unit/senders: $(addprefix $(RINGAPP)/,messages/page-send.c messages/page-copies.c messages/page-command.c status/counters.c)
unit/trunks: $(addprefix $(RINGAPP)/,relay/trunk.c relay/relay.c protocol/*.c util/random.c)

$(UNITS): %: %.c $(LIBS)
	$(QUIET_CC)$(CC) -D_GNU_SOURCE -Wall -Wextra -Wno-unused-parameter -fno-strict-aliasing -pthread $(CFLAGS) \
		-ffunction-sections -Wl,--gc-sections \
		-isystem $(DMRING_CACHE)/linux-source-6.1/tools/testing/selftests \
		-I$(TOP) -I$(RINGAPP) -I$(TOP)/ulib/include -I$(TOP)/include/uapi -o $@ \
		$(filter %.c,$^) $(LIBS) \
		$(shell pkg-config --cflags --libs glib-2.0 json-c libmnl liburcu-bp libssl libcrypto) -lev -lm

# Static linking makes the frequent restarts faster.
$(PROGS): %: %.c
	$(QUIET_CC)$(CC) -D_GNU_SOURCE -Wall -Wextra -pthread $(CFLAGS) -static -o $@ $<

clean:
	$(RM) $(PROGS) $(UNITS)

.PHONY: all clean
