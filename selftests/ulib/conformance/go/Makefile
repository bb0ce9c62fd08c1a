# SPDX-License-Identifier: GPL-2.0-only
#
# The driver for Go, with the race detector. The go command knows what is out of date.

driver:
	../../../../tools/go build -race -o $@ .

clean:
	$(RM) driver

.PHONY: driver clean
