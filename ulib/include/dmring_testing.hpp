/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring for C++17: a thin wrapper of dmring_testing.h, which has the rules */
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

/* Each message with @topic becomes a job for @service. @flags is 0 or DMRING_PREFIX. Any thread. */
inline void declare_group(const std::string &ring, const std::string &service,
			  std::string_view topic, unsigned int flags = 0)
{
	if (const int ret = dmring_declare_group(ring.c_str(), service.c_str(), topic.data(),
						 topic.size(), flags))
		throw error(ret);
}

/* Removes the groups of an in-process ring, and its waiting jobs. Any thread. */
inline void clear_groups(const std::string &ring)
{
	dmring_clear_groups(ring.c_str());
}

} // namespace dmr

#endif /* DMRING_TESTING_HPP */
