# SPDX-License-Identifier: GPL-2.0-or-later
#
# Short build output: one line for each file. "make V=1" prints the commands, and "make -s" nothing.
# A recipe that creates a file starts with one of the prefixes: $(QUIET_CC)$(CC) -c ...

QUIET_DIR := $(dir $(lastword $(MAKEFILE_LIST)))
include $(QUIET_DIR)paths.mk

ifneq ($(V),1)
.SILENT:
MAKEFLAGS += --no-print-directory

# The first word of MAKEFLAGS holds the options of one letter.
ifeq ($(findstring s,$(firstword -$(MAKEFLAGS))),)
QUIET_TOP := $(abspath $(QUIET_DIR)..)
quiet = printf '  %-7s %s\n' $1 $(call quote,$(subst $(QUIET_TOP)/,,$(abspath $@)));
endif
endif

QUIET_CC = $(call quiet,CC)
QUIET_LD = $(call quiet,LD)
QUIET_AR = $(call quiet,AR)
QUIET_GEN = $(call quiet,GEN)
