# SPDX-License-Identifier: GPL-2.0-only

TOP := ../../../..
include $(TOP)/tools/quiet.mk

PKG_CONFIG ?= pkg-config
PACKAGES := json-c glib-2.0
CXXFLAGS ?= -O0 -g1

driver: driver.cc json.hh $(TOP)/ulib/include/dmring.hpp $(TOP)/ulib/include/dmring.h
	$(QUIET_LD)$(CXX) -std=c++23 -Wall -Wextra -pthread $(CXXFLAGS) -I$(TOP)/include/uapi \
		-I$(TOP)/ulib/include $(LDFLAGS) -o $@ $< -L$(TOP)/ulib -ldmring \
		$(shell $(PKG_CONFIG) --cflags --libs $(PACKAGES))

clean:
	$(RM) driver

.PHONY: clean
