/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring for C++17: a thin wrapper of dmring_testing.h, which describes the faults */
#ifndef DMRING_TESTING_HPP
#define DMRING_TESTING_HPP

#include <dmring.hpp>
#include <dmring_testing.h>

namespace dmr {

enum class fault {
	gap = DMRING_FAULT_GAP,
	lost_message = DMRING_FAULT_LOST_MESSAGE,
	no_quorum = DMRING_FAULT_NO_QUORUM,
	recovery = DMRING_FAULT_RECOVERY,
};

/* Throws ENOENT if nothing is connected to an in-process ring with that name. Any thread. */
inline void inject(const std::string &ring, fault what)
{
	if (const int ret = dmring_inject(ring.c_str(), static_cast<int>(what)))
		throw error(ret);
}

} // namespace dmr

#endif /* DMRING_TESTING_HPP */
