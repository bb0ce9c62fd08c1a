// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Error messages in a buffer
 */
#include <stdarg.h>
#include <stdio.h>

#include "log.h"

int errmsg_set(char *why, int error, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(why, ERRMSG_SIZE, fmt, args);
	va_end(args);
	return error;
}
