# SPDX-License-Identifier: GPL-2.0-only
#
# Rules that build the program NAME from SRCS (default: all sources in the directory), the protocol
# core, and its link driver and log for user space. CORE= selects another copy of the core;
# mutants.sh uses it to inject faults.

CORE ?= ../../../kmod/core
COORDINATOR ?= ../../../services/ringd/core
OUT ?= .
ALL_CFLAGS := -std=gnu2x -Wall -Wextra -Wno-missing-field-initializers -MMD -MP $(MORE_CFLAGS) \
	-I$(CORE) -I$(COORDINATOR) -I../../../include/uapi $(CFLAGS)

CORE_SRCS := $(sort $(wildcard $(CORE)/*.c $(CORE)/*/*.c))
CORE_OBJS := $(patsubst %.c,$(OUT)/core-%.o,$(notdir $(CORE_SRCS))) $(OUT)/lib-links.o $(OUT)/lib-mock-log.o
SRCS ?= $(sort $(wildcard *.c))
OBJS := $(patsubst %.c,$(OUT)/%.o,$(SRCS))

all: $(OUT)/$(NAME)

$(OUT)/$(NAME): $(CORE_OBJS) $(MORE_OBJS) $(OBJS)
	$(CC) $(ALL_CFLAGS) -o $@ $^

# $(call compile,PREFIX,FOLDER): the objects PREFIX*.o are built from the sources in FOLDER
define compile
$(OUT)/$1%.o: $2%.c
	$$(CC) $$(ALL_CFLAGS) -c -o $$@ $$<
endef
$(foreach folder,$(sort $(dir $(CORE_SRCS))),$(eval $(call compile,core-,$(folder))))
$(eval $(call compile,coordinator-,$(COORDINATOR)/))
$(eval $(call compile,lib-,../../lib/))
$(eval $(call compile,,))

clean:
	rm -f $(OUT)/*.[od] $(OUT)/$(NAME)

-include $(wildcard $(OUT)/*.d)

.PHONY: all check clean
