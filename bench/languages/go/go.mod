// SPDX-License-Identifier: GPL-2.0-or-later

// The linters use this file, and so need no download. The build uses nats.mod.
module dmring.invalid/bench

go 1.27

require dmring.invalid/dmring v0.0.0

replace dmring.invalid/dmring => ../../../ulib/go
