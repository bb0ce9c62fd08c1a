/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: process scope: the servers of each service. All functions need calls_lock. */
#ifndef LIBDMRING_PROCESS_SERVICES_H
#define LIBDMRING_PROCESS_SERVICES_H

#include "process.h"

/**
 * struct call - a request in flight; calls_lock
 * @of_client: node in the client's pending list
 * @of_server: node in the server's serving list
 * @request: holds a reference; its ref is the capability
 */
struct call {
	struct cds_list_head of_client;
	struct cds_list_head of_server;
	struct process_member *client;
	struct process_member *server;
	struct unicast *request;
};

/* A member in an offer's list of servers */
struct server {
	struct cds_list_head node;
	struct process_member *m;
};

/**
 * struct offer - a service; calls_lock
 * @node: in the ring's offers
 * @hash_node: in the ring's by_name
 * @servers: never empty; in round-robin order, next server first
 * @handle: the service number
 * @name: the service name
 */
struct offer {
	struct cds_list_head node;
	struct cds_hlist_node hash_node;
	struct cds_list_head servers;
	__u32 handle;
	char name[DMRING_NAME_SIZE];
};

struct offer *dmring_process_find_offer(struct process_ring *ring, const char *name);
struct offer *dmring_process_find_offer_by_handle(struct process_ring *ring, __u32 handle);
void dmring_process_withdraw_all(struct process_member *m);
bool dmring_process_has_other(const struct offer *o, const struct process_member *m);
bool dmring_process_is_for_self(const struct offer *o, const struct process_member *m, __u32 flags);
struct process_member *dmring_process_choose_server(struct offer *o, const struct unicast *u);
struct process_member *dmring_process_choose_worker(struct offer *o, const struct unicast *job);
bool dmring_process_take_space_all(struct process_member *m, struct offer *o, __u64 bytes);

#endif /* LIBDMRING_PROCESS_SERVICES_H */
