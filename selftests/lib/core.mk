# SPDX-License-Identifier: GPL-2.0-only
#
# Rules that build the program NAME from SRCS (default: all sources in the directory), links.c and
# the protocol core. CORE= selects another copy of the core; mutants.sh uses it to inject faults.

CORE ?= ../../kmod/core
COORDINATOR ?= ../../services/ringd/core
OUT ?= .
ALL_CFLAGS := -std=gnu11 -Wall -Wextra -Wno-missing-field-initializers -MMD -MP -I$(CORE) -I$(COORDINATOR) -I../../include/uapi $(CFLAGS)

CORE_OBJS := $(patsubst $(CORE)/%.c,$(OUT)/core-%.o,$(sort $(wildcard $(CORE)/*.c)))
CORE_OBJS += $(patsubst $(CORE)/rpc/%.c,$(OUT)/rpc-%.o,$(sort $(wildcard $(CORE)/rpc/*.c)))
CORE_OBJS += $(patsubst $(CORE)/direct-links/%.c,$(OUT)/direct-%.o,$(sort $(wildcard $(CORE)/direct-links/*.c)))
SRCS ?= $(sort $(wildcard *.c))
OBJS := $(patsubst %.c,$(OUT)/%.o,$(SRCS)) $(OUT)/links.o

all: $(OUT)/$(NAME)

$(OUT)/$(NAME): $(CORE_OBJS) $(MORE_OBJS) $(OBJS)
	$(CC) $(ALL_CFLAGS) -o $@ $^

$(OUT)/core-%.o: $(CORE)/%.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/rpc-%.o: $(CORE)/rpc/%.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/direct-%.o: $(CORE)/direct-links/%.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/coordinator-%.o: $(COORDINATOR)/%.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/links.o: ../lib/links.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

$(OUT)/%.o: %.c
	$(CC) $(ALL_CFLAGS) -c -o $@ $<

clean:
	rm -f $(OUT)/*.[od] $(OUT)/$(NAME) $(OTHER)

-include $(wildcard $(OUT)/*.d)

.PHONY: all check clean
