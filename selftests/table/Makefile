# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of tables.
#   make check       run the tests that need no kernel module
#   make sanitize    run them under AddressSanitizer and ThreadSanitizer

ULIB	:= ../../ulib
TABLE	:= ../../services/tables/lib
CFLAGS	?= -O2 -g
override CFLAGS += -std=gnu11 -Wall -Wextra -Wno-unused-parameter -pthread -D_GNU_SOURCE \
		   -I../.. -I$(TABLE) -I$(ULIB)/include -I../../include/uapi -DDMRING_COMMIT='""'
LIBS	:= -lurcu-bp -lmnl
PROGS	:= process storage client

all: $(PROGS) client-faulty

$(ULIB)/libdmring.a: FORCE
	$(MAKE) -C $(ULIB)
	$(MAKE) -C $(TABLE)

$(PROGS): %: %.c rig.h $(ULIB)/libdmring.a
	$(CC) $(CFLAGS) -o $@ $(filter-out %.h,$^) $(LIBS)

client-faulty: client.c fault.h $(ULIB)/libdmring.a
	sed 's/!key_holds(s, \&op)/(& \&\& !skip_conflict(all))/; s/^\tint count;$$/& const struct dmt_reader all __attribute((unused)) = ops;/' $(TABLE)/state/apply.c | \
		$(CC) $(CFLAGS) -I$(TABLE)/state -include fault.h -o $@ -x c - -x none $(filter-out %.h,$^) $(LIBS)

SOURCES	:= $(wildcard $(addsuffix /*.[ch],$(ULIB) $(ULIB)/process $(TABLE) $(TABLE)/* ../../common/text))
%.asan: %.c rig.h $(SOURCES)
	$(CC) $(CFLAGS) -O1 -fsanitize=address,undefined -fno-sanitize=alignment -fno-sanitize-recover \
		-o $@ $(filter %.c,$^) $(LIBS)
%.tsan: %.c rig.h $(SOURCES)
	$(CC) $(CFLAGS) -O1 -fsanitize=thread -Wno-tsan -o $@ $(filter %.c,$^) $(LIBS)

check: process storage
	./process
	./storage
	./check-history --self-test

sanitize: process.asan storage.asan process.tsan storage.tsan
	for test in $^; do SANITIZED=1 TSAN_OPTIONS=suppressions=../ulib/tsan.supp ./$$test || exit; done

clean:
	$(RM) $(PROGS) client-faulty *.asan *.tsan

.PHONY: all check sanitize clean FORCE
