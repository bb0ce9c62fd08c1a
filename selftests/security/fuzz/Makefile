# SPDX-License-Identifier: GPL-2.0-only
#
# The build of the fuzz targets. ./run starts it at the top of the tree. Each C file here is a
# target; see fuzz.h. Each source of the product is compiled once for all targets.

HERE := selftests/security/fuzz
OUT := build/fuzz
TARGETS := $(notdir $(basename $(wildcard $(HERE)/*.c)))
PACKAGES := libmnl json-c libsodium liburcu-bp sqlite3 glib-2.0 libssl libcrypto zlib

CC := clang
SANITIZE := -fsanitize=address,undefined -fno-sanitize-recover=all
CFLAGS := -std=gnu2x -gline-tables-only -fno-strict-aliasing \
	-Wall -Wno-pointer-type-mismatch -Wno-c2x-extensions
# A build that only replays inputs needs no optimization and no coverage, and takes a third as long.
ifndef REPLAY
SANITIZE += -fsanitize=fuzzer -fprofile-instr-generate
CFLAGS += -O1 -fcoverage-mapping -fcoverage-compilation-dir=.
endif
CFLAGS += $(SANITIZE)
CPPFLAGS := -D_GNU_SOURCE -DDMRING_COMMIT='"fuzz"' -MMD -MP $(shell pkg-config --cflags $(PACKAGES)) \
	-I. -Iinclude/uapi -Iulib/include -Ikmod/core
LDLIBS := -fsanitize=fuzzer -Wl,--as-needed $(shell pkg-config --libs $(PACKAGES)) -lev -lm -pthread

sources = $(sort $(wildcard $(filter %.c,$(shell sed -nE 's/^ \* (Covers|Links)://p' $(HERE)/$1.c))))
# Most sources can reach the library's error messages, and its rules for service names.
LIBRARY := ulib/error.c ulib/service-name.c
objects = $(patsubst %.c,$(OUT)/obj/%.o,$(sort $(call sources,$1) $(LIBRARY)))
# A service includes its own headers relative to its folder.
service = $(if $(filter services/%,$1),-Iservices/$(word 2,$(subst /, ,$1)))

all: $(TARGETS)

# The target "host" needs the whole module, compiled for the shim.
TOP := .
SHIM_INCLUDE := $(OUT)/shim/include
include host/kmod.mk
$(OUT)/host/fuzzer: $(dmring-y:%=$(OUT)/shim/%)
$(OUT)/obj/host/%.o $(OUT)/obj/$(HERE)/host.o: CFLAGS += $(SHIM_CFLAGS) -Ihost
$(OUT)/shim/%.o: kmod/%.c | $(EMPTY_HEADERS)
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(SHIM_CFLAGS) $(KMOD_CFLAGS) $(filter-out -Ikmod/core,$(CPPFLAGS)) -c -o $@ $<

$(TARGETS): %: $(OUT)/%/fuzzer

# The archive lets the linker pick what it needs. A function __wrap_F of the target replaces F.
.SECONDEXPANSION:
$(OUT)/%/fuzzer: $(OUT)/obj/$(HERE)/%.o $$(call objects,$$*)
	@mkdir -p $(@D)
	$(RM) $@.a && $(AR) qcsT $@.a $(filter-out $<,$^)
	$(CC) $(SANITIZE) -o $@ $< $@.a $$(nm -j $< | sed -n 's/^__wrap_/-Wl,--wrap=/p') $(LDLIBS)

$(OUT)/obj/selftests/%.o: CPPFLAGS += $(addprefix -I,$(wildcard services/*))
# liburcu misaligns its own readers, and its inline functions access them.
$(addprefix $(OUT)/obj/services/tables/lib/,read.o catch-up.o): CFLAGS += -fno-sanitize=alignment
$(OUT)/obj/%.o: %.c
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(call service,$*) $(CPPFLAGS) -c -o $@ $<

-include $(shell find $(OUT)/obj $(OUT)/shim -name '*.d' 2>/dev/null)

.SECONDARY:
.PHONY: all $(TARGETS)
