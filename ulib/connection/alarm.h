/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: how the ring wakes the background thread of a connection */
#ifndef DMRING_CONNECTION_ALARM_H
#define DMRING_CONNECTION_ALARM_H

#include "connection.h"

/* Call these while the thread is not running. Without an alarm, it looks every LOOK_MS. */
void dmring_conn_open_alarm(struct connection *c);
void dmring_conn_close_alarm(struct connection *c);
/* Without the lock: connect a new @member to the alarm, if its ring supports that. */
void dmring_conn_connect_alarm(struct connection *c, struct dmring *member);

/* Does an alert or the loss of the present member wake the thread? */
bool dmring_conn_has_alarm(const struct connection *c);
/* Without the lock: sleep until one of those, a wake-up, or the time @until (ns; 0 for never). */
void dmring_conn_await_alarm(struct connection *c, struct dmring_member *k, __u64 until);
/* End that sleep, after setting the waiter's is_woken; async-signal-safe */
void dmring_conn_sound_alarm(struct connection *c);

#endif /* DMRING_CONNECTION_ALARM_H */
