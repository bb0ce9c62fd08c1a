/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The limits of each service in this gateway. They are checked before a request is sent. */
#ifndef RINGAPP_FORWARD_LOAD_H
#define RINGAPP_FORWARD_LOAD_H

#include "common/ev/base.h"

struct load;

/* One client's part of the load of a service. Zero it first. */
struct load_share {
	struct load *load;	/* NULL unless it is counted */
	bool is_stream;
};

/* Counts the client and returns NULL, or else returns the limit that @service has reached. */
const char *load_enter(struct load_share *s, const char *service, bool is_stream);

/* A request has turned out to be a stream. It has run, so no limit applies. */
void load_mark_stream(struct load_share *s);

void load_leave(struct load_share *s);

#endif /* RINGAPP_FORWARD_LOAD_H */
