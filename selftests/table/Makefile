# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of tables.
#   make check       run the tests that need no kernel module
#   make sanitize    run them under AddressSanitizer and ThreadSanitizer

ULIB	:= ../../ulib
CFLAGS	?= -O2 -g
override CFLAGS += -std=gnu11 -Wall -Wextra -Wno-unused-parameter -pthread -D_GNU_SOURCE \
		   -I$(ULIB) -I$(ULIB)/table -I$(ULIB)/include -I../../include/uapi -DDMRING_COMMIT='""'
LIBS	:= -lurcu-bp -lmnl
PROGS	:= process client

all: $(PROGS) client-faulty

$(ULIB)/libdmring.a: FORCE
	$(MAKE) -C $(ULIB) libdmring.a

$(PROGS): %: %.c $(ULIB)/libdmring.a
	$(CC) $(CFLAGS) -o $@ $^ $(LIBS)

client-faulty: client.c fault.h $(ULIB)/libdmring.a
	sed 's/!key_holds(s, \&op)/(& \&\& !skip_conflict(all))/; s/^\tint count;$$/& const struct dmt_reader all __attribute((unused)) = ops;/' $(ULIB)/table/replica/apply.c | \
		$(CC) $(CFLAGS) -I$(ULIB)/table/replica -include fault.h -o $@ -x c - -x none $(filter-out %.h,$^) $(LIBS)

process.asan: SANITIZE := -fsanitize=address,undefined -fno-sanitize=alignment -fno-sanitize-recover
process.tsan: SANITIZE := -fsanitize=thread -Wno-tsan
process.asan process.tsan: process.c $(wildcard $(ULIB)/*.[ch] $(ULIB)/process/*.[ch] $(ULIB)/table/*.[ch] \
	$(ULIB)/table/*/*.[ch] \
	../../common/text/*.[ch])
	$(CC) $(CFLAGS) -O1 $(SANITIZE) -o $@ $(filter %.c,$^) $(LIBS)

check: process
	./process
	./check-history --self-test

sanitize: process.asan process.tsan
	./process.asan
	TSAN_OPTIONS=suppressions=../ulib/tsan.supp ./process.tsan

clean:
	$(RM) $(PROGS) client-faulty *.asan *.tsan

.PHONY: all check sanitize clean FORCE
