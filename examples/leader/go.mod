// SPDX-License-Identifier: GPL-2.0-or-later

module dmring.invalid/leader

go 1.27

require dmring.invalid/dmring v0.0.0

replace dmring.invalid/dmring => ../../ulib/go
