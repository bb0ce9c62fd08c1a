# SPDX-License-Identifier: GPL-2.0-only
#
# The tests that process scope and the module have in common; see cases.c

PROGS := cases
CHECKS := 'cases .process.'
UNDER_TEST := ulib/*.c ulib/api/*.c ulib/kernel/*.c ulib/process/*.c
include ../../lib/programs.mk

cases: messages.o calls.o topics.o status.o
