# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of tables. "make check" and "make sanitize" run those that need no kernel module.

TABLE := services/tables/lib
PROGS := mux process reads locks storage expiry parts client reader
OTHER_FILES := client-faulty hardware.so
LIBRARIES := $(TABLE)/libdmring-table.a
UNDER_TEST := ulib/*.c ulib/api/*.c ulib/kernel/*.c ulib/process/*.c \
	$(TABLE)/*.c $(TABLE)/*/*.c
CHECKS := mux process reads locks storage expiry parts 'check-history --self-test'
include ../../lib/programs.mk
override CPPFLAGS += -I$(TOP)/$(TABLE)

expiry: override LDFLAGS += -Wl,--wrap=dmt_expire,--wrap=dmt_client_connect
reads: override LDFLAGS += -Wl,--wrap=dmt_replica_deliver,--wrap=dmt_store_publish
parts: override LDFLAGS += -Wl,--wrap=dmt_link_queue,--wrap=dmt_write_join

all: hardware.so
hardware.so: override CFLAGS += -D_FILE_OFFSET_BITS=64

# A client with a planted fault, which check-history must find
all: client-faulty
client-faulty: client.o apply-faulty.o $(addprefix $(TOP)/,$(LIBRARIES) ulib/libdmring-core.a)
	$(QUIET_LD)$(CC) -pthread $(CFLAGS) $(SANITIZER) $(LDFLAGS) -o $@ $^ $(LDLIBS)

apply-faulty.o: $(TOP)/$(TABLE)/state/apply.c fault.h
	$(QUIET_CC)sed 's/!key_holds(s, \&op)/(& \&\& !skip_conflict(all))/; s/^\tint count;$$/& const struct dmt_reader all __attribute((unused)) = ops;/' $< | \
		$(COMPILE) -I$(<D) -include fault.h -x c -
