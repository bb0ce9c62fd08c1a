/* SPDX-License-Identifier: GPL-2.0-only */
/* The variants of a fixture whose tests run in both scopes */
#ifndef SELFTESTS_SCOPES_SCOPES_H
#define SELFTESTS_SCOPES_SCOPES_H

#include "../lib/fixture.h"

/* The fixture's set-up must first copy variant->scope to test_scope. */
#define FIXTURE_SCOPES(name)							\
	FIXTURE_VARIANT(name) {							\
		uint32_t scope;							\
		uint32_t ring_flags;						\
	};									\
	FIXTURE_VARIANT_ADD(name, process) { .scope = DMRING_PROCESS };		\
	FIXTURE_VARIANT_ADD(name, machine) { .scope = DMRING_KERNEL }

#endif /* SELFTESTS_SCOPES_SCOPES_H */
