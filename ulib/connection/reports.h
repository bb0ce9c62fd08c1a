/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the results that only the connection knows, for the statistics of services */
#ifndef DMRING_CONNECTION_REPORTS_H
#define DMRING_CONNECTION_REPORTS_H

#include "results.h"

/* The program gets @result for @call, which the ring no longer has and has not counted. */
void dmring_report_result(struct connection *c, const struct own_call *call,
			  const struct dmring_msg *result);
/* The same for a call that was sent, and whose end has not arrived. The caller must submit. */
void dmring_report_abandoned(struct connection *c, const struct own_call *call,
			     const struct dmring_msg *result);

/* Send the reports that have found no space so far. */
void dmring_report_flush(struct connection *c);
void dmring_report_discard(struct connection *c);

#endif /* DMRING_CONNECTION_REPORTS_H */
