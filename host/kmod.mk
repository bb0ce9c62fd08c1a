# SPDX-License-Identifier: GPL-2.0-only
#
# How kmod/ and the shim are compiled for a process. The includer sets TOP, the top of the tree, and
# SHIM_INCLUDE, a folder for generated headers. Objects of kmod/ depend on $(EMPTY_HEADERS).

# Kbuild has the list of the module's objects, dmring-y.
src := $(TOP)/kmod
include $(src)/Kbuild

# The kernel's headers are empty, except those that user space has too.
EMPTY_HEADERS := $(addprefix $(SHIM_INCLUDE)/,$(shell \
	sed -n 's/^#include <\(\(linux\|net\|crypto\|trace\)\/.*\)>/\1/p' $(src)/*.c $(src)/*/*.[ch] | \
	sort -u | grep -Ev '^linux/(dmring.*|errno|ioctl|netlink|socket|types)\.h'))

# The kernel's dialect of C
SHIM_CFLAGS := -std=gnu11 -fno-strict-aliasing -fno-strict-overflow -fno-delete-null-pointer-checks \
	-Wno-unused-parameter -Wno-missing-field-initializers -D__SANE_USERSPACE_TYPES__
# The module's own build checks these sources, with the kernel's choice of warnings.
KMOD_CFLAGS := -include $(TOP)/host/shim/kmod.h -I$(SHIM_INCLUDE) -I$(src) -Wno-sign-compare \
	-Wno-pointer-sign -Wno-type-limits -Wno-uninitialized -Werror=implicit-function-declaration
KMOD_CFLAGS += -include $(src)/core/unaligned.h
# At the end of a list, the loop variable points to no entry, and need not be aligned.
KMOD_CFLAGS += -fno-sanitize=alignment
# libdmring has functions with the same names.
KMOD_CFLAGS += -fvisibility=hidden

$(EMPTY_HEADERS):
	@mkdir -p $(@D) && touch $@
