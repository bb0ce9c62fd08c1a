# SPDX-License-Identifier: GPL-2.0-only

TOP := ../../../..
include $(TOP)/tools/quiet.mk

PKG_CONFIG ?= pkg-config
PACKAGES := json-c glib-2.0
CXXFLAGS ?= -O0 -g1

OBJECTS := $(patsubst %.cc,%.o,$(wildcard *.cc))

driver: $(OBJECTS)
	$(QUIET_LD)$(CXX) -pthread $(LDFLAGS) -o $@ $^ -L$(TOP)/ulib -ldmring -ldmring-table \
		$(shell $(PKG_CONFIG) --libs $(PACKAGES))

%.o: %.cc $(wildcard *.hh $(TOP)/ulib/include/*)
	$(QUIET_CC)$(CXX) -std=c++23 -Wall -Wextra -pthread $(CXXFLAGS) -I$(TOP)/include/uapi \
		-I$(TOP)/ulib/include $(shell $(PKG_CONFIG) --cflags $(PACKAGES)) -c -o $@ $<

clean:
	$(RM) driver $(OBJECTS)

.PHONY: clean
