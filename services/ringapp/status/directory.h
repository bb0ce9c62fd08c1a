/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the ring's services have declared about themselves. The answers may be a second old. */
#ifndef RINGAPP_STATUS_DIRECTORY_H
#define RINGAPP_STATUS_DIRECTORY_H

#include <stdbool.h>

/* Is @service an HTTP application, or has it been one? */
bool directory_is_application(const char *service);

/* Does a server of @service have the option "any-origin"? */
bool directory_allows_any_origin(const char *service);

#endif /* RINGAPP_STATUS_DIRECTORY_H */
