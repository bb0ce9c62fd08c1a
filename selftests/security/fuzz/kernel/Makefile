# SPDX-License-Identifier: GPL-2.0-only
#
# The module's fuzzer, the replay of its corpus, and the fail-nth sweep. All run in a guest.

PROGS := replay fail-nth
OTHER_FILES := fuzzer symbols.inc
include ../../../lib/programs.mk
vpath %.c sweep
override CPPFLAGS += -I.
WARNINGS += -Wno-missing-field-initializers

INTERPRETER := run.o program.o step.o steps-netlink.o steps-view.o steps-file.o steps-mapped.o \
	family.o fault.o hosts.o

replay: $(INTERPRETER)
fail-nth: cases.o snapshot.o $(INTERPRETER)

# Only the link needs clang. The objects are not instrumented: the coverage is the module's.
fuzzer: fuzzer.o mutate.o kcov.o $(INTERPRETER) $(LIBRIG) $(TOP)/ulib/libdmring-core.a
	$(QUIET_LD)clang -fsanitize=fuzzer $(LDFLAGS) -o $@ $^ $(LDLIBS)

# All enumerators, ioctls and flags
symbols.inc: $(addprefix $(TOP)/include/uapi/linux/,dmring.h dmring_netlink.h) Makefile
	$(QUIET_GEN)sed -nE 's/^\tDMRING_(\w+),.*/SYMBOL(\1)/p; s/^#define DMRING_(\w+)\s+(_IO|\(1U).*/SYMBOL(\1)/p' \
		$(filter %.h,$^) >$@
program.o: symbols.inc
