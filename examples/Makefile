# SPDX-License-Identifier: GPL-2.0-or-later
#
# Example programs. They build against this tree. Outside the tree, or with TREE=, they build
# against the installed library.

PKG_CONFIG ?= pkg-config
TREE ?= $(patsubst %/ulib/include/dmring.h,%,$(wildcard ../ulib/include/dmring.h))

CFLAGS ?= -O2 -g
override CFLAGS += -std=gnu2x -Wall -Wextra -pthread
CXXFLAGS ?= -O2 -g
override CXXFLAGS += -std=c++23 -Wall -Wextra -pthread

PROGS := hello member bare echo workqueue cache board lock ratelimit loadavg
CXXPROGS := chat

ifneq ($(TREE),)
include $(TREE)/tools/quiet.mk
LIB := $(TREE)/ulib/libdmring.a
override CPPFLAGS += -I$(TREE)/ulib/include -I$(TREE)/include/uapi
override LDLIBS += $(LIB) $(shell $(PKG_CONFIG) --libs liburcu-bp libmnl) -pthread
else
override CPPFLAGS += $(shell $(PKG_CONFIG) --cflags dmring)
override LDLIBS += $(shell $(PKG_CONFIG) --libs dmring)
endif

all: $(PROGS) $(CXXPROGS)

$(PROGS): %: %.c $(LIB)
	$(QUIET_CC)$(CC) $(CFLAGS) $(CPPFLAGS) $(LDFLAGS) -o $@ $< $(LDLIBS)

$(CXXPROGS): %: %.cc $(LIB)
	$(QUIET_CC)$(CXX) $(CXXFLAGS) $(CPPFLAGS) $(LDFLAGS) -o $@ $< $(LDLIBS)

ifneq ($(TREE),)
$(LIB):
	$(MAKE) -C $(TREE)/ulib

lock ratelimit: $(TREE)/ulib/libdmring-table.a
$(TREE)/ulib/libdmring-table.a: | $(LIB)
	$(MAKE) -C $(TREE)/services/tables/lib
endif

clean:
	$(RM) $(PROGS) $(CXXPROGS)

.PHONY: all clean
