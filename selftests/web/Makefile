# SPDX-License-Identifier: GPL-2.0-only

CFLAGS ?= -O2 -g

# Static: it is started again and again
tiny-app: tiny-app.c
	$(CC) -D_GNU_SOURCE -Wall -Wextra -pthread $(CFLAGS) -static -o $@ $<

clean:
	$(RM) tiny-app

.PHONY: clean
