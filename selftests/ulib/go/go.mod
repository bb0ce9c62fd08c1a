// SPDX-License-Identifier: LGPL-2.1-or-later

module dmring.invalid/resources

go 1.27

require dmring.invalid/dmring v0.0.0

replace dmring.invalid/dmring => ../../../ulib/go
