# SPDX-License-Identifier: GPL-2.0-only
#
# The driver for Go. The race detector is too slow for an emulated guest, so the module gets a
# driver without it. The go command knows what is out of date.

all: driver driver-race

driver driver-race:
	../../../../tools/go build $(if $(filter %-race,$@),-race) -o $@ .

clean:
	$(RM) driver driver-race

.PHONY: all driver driver-race clean
