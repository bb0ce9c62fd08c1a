/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: checks of arguments. Each returns 0, or -errno with an error message. */
#ifndef DMRING_ARGUMENTS_H
#define DMRING_ARGUMENTS_H

#include "internal.h"

/* Copy and check the arguments of a new handle, which may also have @more_flags. */
int dmring_read_opts(struct dmring_opts *to, const struct dmring_opts *from, const char *name,
		     __u32 more_flags);

/* A request or a reply has @len bytes, which is more than DMRING_DIRECT_MAX. */
int dmring_check_large(const struct dmring *r, size_t len);

/* This function and the next two start a public one, as dmring_api_enter() does. */
static inline int dmring_check_calls(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	if (!ret && !(r->flags & DMRING_CALLS))
		ret = dmring_fail(-EOPNOTSUPP, "to use requests, attach with DMRING_CALLS");
	return ret;
}

static inline int dmring_check_payload(struct dmring *r, size_t len)
{
	int ret = dmring_check_calls(r);

	return !ret && len > DMRING_DIRECT_MAX ? dmring_check_large(r, len) : ret;
}

int dmring_check_request(struct dmring *r, const char *service, size_t len, __u64 cookie,
			 unsigned int flags);

/* Return the error of a @text that has failed dmring_check_text(). */
int dmring_invalid_text(const char *what, const char *text, size_t size) __attribute((cold));

/* @size includes the terminating NUL. */
static inline int dmring_check_text(const char *what, const char *text, size_t size)
{
	size_t len = 0;

	while ((unsigned char)text[len] >= ' ' && text[len] != 0x7f)
		len++;
	return !text[len] && len < size ? 0 : dmring_invalid_text(what, text, size);
}

static inline int dmring_check_service(const char *service)
{
	if (!service || !service[0])
		return dmring_fail(-EINVAL, "the service name is empty");
	return dmring_check_text("service name", service, DMRING_SERVICE_MAX + 1);
}

/* @name has @len bytes, which is DMRING_NAME_SIZE or more. */
void dmring_abbreviate(char to[DMRING_NAME_SIZE], const char *name, size_t len);

/* Store the ring's name for the checked @service in @to, which must be filled with zeros. */
static inline void dmring_put_service(char to[DMRING_NAME_SIZE], const char *service)
{
	size_t len = strlen(service);

	if (len < DMRING_NAME_SIZE)
		memcpy(to, service, len);
	else
		dmring_abbreviate(to, service, len);
}

/*
 * Lower layers know only the abbreviation of @service. Put the full name in its place in this
 * thread's error message, if it fits. Returns @err. @service need not be valid.
 */
int dmring_name_in_full(int err, const char *service) __attribute((cold));

/* Fill in @q from arguments that are checked. */
void dmring_init_request(struct dmring_in_request *q, const char *service, __u64 cookie,
			 unsigned int flags, int timeout_ms);
/* Return the error of the failed call @a, with its message. */
int dmring_call_error(const char *service, const struct dmring_response *a);

#endif /* DMRING_ARGUMENTS_H */
