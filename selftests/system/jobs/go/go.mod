// SPDX-License-Identifier: GPL-2.0-only

module dmring.invalid/jobs

go 1.27

require dmring.invalid/dmring v0.0.0

replace dmring.invalid/dmring => ../../../../ulib/go
