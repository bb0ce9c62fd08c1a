/* SPDX-License-Identifier: GPL-2.0-only */
/* The interface between driver.cc and caches.cc */
#ifndef CONFORMANCE_CACHES_HH
#define CONFORMANCE_CACHES_HH

#include <functional>

#include "json.hh"

/* Returns false if @command is not one of caches. @ring returns the connection of @command */
bool perform_on_cache(const json &command, json &result,
		      const std::function<std::shared_ptr<dmr::ring>()> &ring);

#endif /* CONFORMANCE_CACHES_HH */
