# SPDX-License-Identifier: GPL-2.0-or-later
#
# ringctl. It starts other programs for the commands of the optional layers; see external.c.

PACKAGES := libmnl json-c libsodium liburcu-bp
BIN := ringctl
PAGES := dmring.conf.5 dmring.7 ringctl.8
include ../tools/rules.mk

COMPLETION := $(PREFIX)/share/bash-completion/completions/ringctl
OWN_DIRS := $(addprefix $(call dest,$(PREFIX))/share/,bash-completion/completions bash-completion)

override LDLIBS += -lm

ringctl: $(OBJS) $(LIBCOMMON) $(LIBCORE)

install: install-completion
install-completion:
	install -D -m 644 ringctl.bash $(call dest,$(COMPLETION))

uninstall: uninstall-completion
uninstall-completion:
	$(RM) $(call dest,$(COMPLETION))

.PHONY: install-completion uninstall-completion
