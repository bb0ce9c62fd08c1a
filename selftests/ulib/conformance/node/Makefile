# SPDX-License-Identifier: GPL-2.0-only
#
# The driver is a script. Only the package's addon needs a build.

all clean:
	$(MAKE) -C ../../../../ulib/node $@

.PHONY: all clean
