# SPDX-License-Identifier: GPL-2.0-or-later
#
# ringctl-table, the program behind "ringctl table". It also needs the header of xxHash.

PACKAGES := libmnl json-c libsodium sqlite3 liburcu-bp
BIN := ringctl-table
PAGES := dmring-table.7 ringctl-table.8
include ../../../tools/rules.mk

ringctl-table: $(OBJS) $(LIBCOMMON) $(LIBDMRING)
