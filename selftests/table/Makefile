# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of tables.
#   make check       those that need no kernel module
#   make sanitize    the same under the address and the thread sanitizer

ULIB	:= ../../ulib
CFLAGS	?= -O2 -g
override CFLAGS += -std=gnu11 -Wall -Wextra -Wno-unused-parameter -pthread -D_GNU_SOURCE \
		   -I$(ULIB) -I$(ULIB)/include -I../../include/uapi -DDMRING_COMMIT='""'
LIBS	:= -lurcu-bp -lmnl
PROGS	:= process

all: $(PROGS)

$(ULIB)/libdmring.a: FORCE
	$(MAKE) -C $(ULIB) libdmring.a

$(PROGS): %: %.c $(ULIB)/libdmring.a
	$(CC) $(CFLAGS) -o $@ $^ $(LIBS)

process.asan: SANITIZE := -fsanitize=address,undefined -fno-sanitize=alignment -fno-sanitize-recover
process.tsan: SANITIZE := -fsanitize=thread -Wno-tsan
process.asan process.tsan: process.c $(wildcard $(ULIB)/*.[ch])
	$(CC) $(CFLAGS) -O1 $(SANITIZE) -o $@ $(filter %.c,$^) $(LIBS)

check: process
	./process

sanitize: process.asan process.tsan
	./process.asan
	TSAN_OPTIONS=suppressions=../ulib/tsan.supp ./process.tsan

clean:
	$(RM) $(PROGS) *.asan *.tsan

.PHONY: all check sanitize clean FORCE
