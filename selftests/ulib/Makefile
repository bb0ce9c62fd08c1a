# SPDX-License-Identifier: LGPL-2.1-or-later
#
# Tests of libdmring that need no kernel module.
#   make check       run them
#   make sanitize    run them under the address and the thread sanitizer
#   make valgrind    run them under memcheck (leaks and stray accesses)

ULIB	:= ../../ulib
DMRING_CACHE ?= /var/cache/dmring
KSELFTEST ?= $(DMRING_CACHE)/linux-source-6.1/tools/testing/selftests
CFLAGS	?= -O2 -g
CXXFLAGS ?= -O2 -g
COMMON	:= -Wall -Wextra -pthread -I../.. -I$(ULIB)/include -I../../include/uapi -DDMRING_COMMIT='""'
LIBS	:= -lurcu-bp
HEADERS	:= ../lib/ktap.h join.h $(ULIB)/include/dmring.h ../../include/uapi/linux/dmring.h \
	   ../lib/status-cases.h ../lib/kself.h
SRCS	:= $(wildcard $(ULIB)/*.c $(ULIB)/process/*.c)
SANFLAGS := -std=gnu11 -D_GNU_SOURCE -O1 -g -pthread -I../.. -I$(ULIB)/include \
	    -I../../include/uapi -isystem $(KSELFTEST) -DDMRING_COMMIT='""'

SANPROGS := process_scope process_threads process_loops process_topics status-process
MEMSRCS	:= $(filter-out %/mapping.c,$(SRCS))
PROGS	:= process_scope process_threads process_loops process_topics why signals stream_memory \
	   cplusplus wrapper

all: $(PROGS)

$(ULIB)/libdmring.a $(ULIB)/libdmring.so: FORCE
	$(MAKE) -C $(ULIB) $(notdir $@)

process_scope process_threads process_loops process_topics why signals: %: %.c $(HEADERS) \
		$(ULIB)/libdmring.a
	$(CC) $(COMMON) $(CFLAGS) -o $@ $< $(ULIB)/libdmring.a $(LIBS)

signals: LIBS += -lmnl

stream_memory: stream_memory.c $(MEMSRCS) $(HEADERS)
	$(CC) -std=gnu11 -D_GNU_SOURCE $(COMMON) $(CFLAGS) -o $@ $< $(MEMSRCS) $(LIBS)

stream_memory.asan: stream_memory.c $(MEMSRCS) $(HEADERS)
	$(CC) $(SANFLAGS) -fsanitize=address,undefined -o $@ $< $(MEMSRCS) $(LIBS)

cplusplus wrapper: %: %.cc $(HEADERS) $(ULIB)/include/dmring.hpp $(ULIB)/libdmring.so
	$(CXX) -std=c++17 $(COMMON) $(CXXFLAGS) -o $@ $< -L$(ULIB) -ldmring \
		-Wl,-rpath,'$$ORIGIN/$(ULIB)'

check: all
	./process_scope
	./process_threads
	./process_loops
	./process_topics
	./why
	./signals
	./stream_memory
	./cplusplus
	./wrapper
	./pages
	$(MAKE) -s -C $(ULIB)/python
	LD_LIBRARY_PATH=$(ULIB) ./bindings.py
	LD_LIBRARY_PATH=$(ULIB) ./python_tables.py

$(addsuffix .asan,$(SANPROGS)): %.asan: %.c $(SRCS) $(HEADERS)
	$(CC) $(SANFLAGS) -fsanitize=address,undefined \
		-fno-sanitize=alignment -o $@ $< $(SRCS) $(LIBS)

$(addsuffix .tsan,$(SANPROGS)): %.tsan: %.c $(SRCS) $(HEADERS)
	$(CC) $(SANFLAGS) -fsanitize=thread -Wno-tsan -o $@ $< $(SRCS) $(LIBS)

sanitize: $(addsuffix .asan,$(SANPROGS) stream_memory) \
	  $(addsuffix .tsan,$(SANPROGS))
	./process_scope.asan
	./process_threads.asan 2000
	./process_loops.asan
	./process_topics.asan
	./status-process.asan
	./stream_memory.asan
	TSAN_OPTIONS="suppressions=tsan.supp" ./process_scope.tsan
	TSAN_OPTIONS="suppressions=tsan.supp" ./process_threads.tsan 2000
	TSAN_OPTIONS="suppressions=tsan.supp" ./process_loops.tsan
	TSAN_OPTIONS="suppressions=tsan.supp" ./process_topics.tsan
	TSAN_OPTIONS="suppressions=tsan.supp" ./status-process.tsan

MEMCHECK := valgrind -q --leak-check=full --child-silent-after-fork=yes \
	    --show-leak-kinds=definite,indirect \
	    --errors-for-leak-kinds=definite,indirect --error-exitcode=9

valgrind: process_scope process_threads
	$(MEMCHECK) ./process_scope
	$(MEMCHECK) ./process_threads 500

clean:
	rm -f $(PROGS) *.asan *.tsan

FORCE:
.PHONY: all check sanitize valgrind clean FORCE
