/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ring member that offers the application's service and publishes its status */
#ifndef RINGAPP_SIDECAR_OFFER_H
#define RINGAPP_SIDECAR_OFFER_H

#include "common/ev/base.h"
#include "protocol/offer-state.h"

void offer_init(void);

/* Publishes and logs the state. Only OFFER_SERVING offers the service. @detail may be NULL. */
void offer_set(enum offer_state state, unsigned int restarts, const char *detail);

/* Reports to ringd-agent if ringapp is supervised. offer_set() also does this. */
void offer_report(const char *state, const char *detail);

#endif /* RINGAPP_SIDECAR_OFFER_H */
