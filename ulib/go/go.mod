// SPDX-License-Identifier: LGPL-2.1-or-later

// The module is published nowhere. No host can have a name in the domain "invalid" (RFC 2606).
module dmring.invalid/dmring

go 1.27
