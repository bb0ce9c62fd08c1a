/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encryption of the checksums in event IDs, for the holders of tickets. No I/O. */
#ifndef RINGAPP_MESSAGES_EVENT_MASK_H
#define RINGAPP_MESSAGES_EVENT_MASK_H

#include "backlog.h"

/* Encrypts or decrypts. All gateways with the same "ticket-key" get the same result. */
struct event_id event_mask(struct event_id id);

/* A new copy of the entry's text, with the encrypted ID */
GBytes *event_mask_entry(const struct backlog_entry *e);

#endif /* RINGAPP_MESSAGES_EVENT_MASK_H */
