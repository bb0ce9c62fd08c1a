/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules for service names, and ringapp's internal names */
#ifndef RINGAPP_PROTOCOL_SERVICE_NAME_H
#define RINGAPP_PROTOCOL_SERVICE_NAME_H

#include <stdbool.h>

#include "common/proto/service-names.h"

/* A page announces a name this long before it offers the name. */
#define PAGE_NOTICE_S	0.2

#define STICKY_PREFIX	"dmring-instance-"

/* May a user choose this name? A "/" or a leading "@" marks the internal names below. */
bool service_is_plain(const char *service);

/* Is it also short enough for an HTTP application? */
bool service_may_speak_http(const char *service);

/* "shop/": the name under which the servers of "shop" accept HTTP */
void service_of_http(char to[DMRING_NAME_SIZE], const char *service);

/* "/shop": the notice that a page offers "shop". @service must be short enough for HTTP. */
void service_of_page(char to[DMRING_NAME_SIZE], const char *service);

/* "shop/@": the notice that "shop" has the option "any-origin" */
void service_of_any_origin(char to[DMRING_NAME_SIZE], const char *service);

/* "shop/@" and the INSTANCE_DIGITS digits of @instance: one server with the option "sticky" */
void service_of_instance(char to[DMRING_NAME_SIZE], const char *service, const char *instance);

/* The name of the cookie that holds those digits. The caller frees it. */
char *service_sticky_cookie(const char *service);

/* "@" and a random ID: the name that addresses one process */
void service_of_process(char to[DMRING_NAME_SIZE], __u64 id);
bool service_is_process(const char *service);

#endif /* RINGAPP_PROTOCOL_SERVICE_NAME_H */
