# SPDX-License-Identifier: GPL-2.0-only
#
# Unit tests of common/

LIBRARIES := common/libdmcommon.a
include ../../lib/programs.mk
