/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cancellation of a request whose server is not known yet */
#ifndef RINGAPP_FORWARD_CANCEL_H
#define RINGAPP_FORWARD_CANCEL_H

#include <linux/types.h>

/* Tells all servers of the HTTP application @service, if that is possible without waiting. */
void cancel_everywhere(const char *service, __u64 exchange);

#endif /* RINGAPP_FORWARD_CANCEL_H */
