# SPDX-License-Identifier: GPL-2.0-or-later
#
# ringctl. It starts other programs for the commands of the optional layers; see external.c.

PACKAGES := libmnl json-c libsodium liburcu-bp
BIN := ringctl
PAGES := dmring.conf.5 dmring.7 ringctl.8
include ../tools/rules.mk

COMPLETION := $(PREFIX)/share/bash-completion/completions/ringctl
OWN_DIRS := $(PREFIX)/share/bash-completion
# Version 1.0 installed ringctl in sbin, which comes first in root's PATH.
INSTALLED += $(COMPLETION) $(SBINDIR)/ringctl

ringctl: $(OBJS) $(LIBCOMMON) $(LIBCORE)

install: install-completion
install-completion:
	install -D -m 644 ringctl.bash $(DESTDIR)$(COMPLETION)
	$(RM) $(DESTDIR)$(SBINDIR)/ringctl

.PHONY: install-completion
