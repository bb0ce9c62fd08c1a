# SPDX-License-Identifier: GPL-2.0-only
#
# The driver is a script. Only the package's addon needs a build. So does that of the package's own
# tests, which is built here because it also needs Node.js.

all clean:
	$(MAKE) -C ../../../../ulib/node $@
	$(MAKE) -C ../../node $@

.PHONY: all clean
