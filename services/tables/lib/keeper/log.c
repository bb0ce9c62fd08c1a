// SPDX-License-Identifier: LGPL-2.1-or-later
/* The messages of a keeper's disk thread */
#include <stdarg.h>
#include <stdio.h>

#include "disk.h"

void dmt_disk_log(struct dmt_disk *d, const char *fmt, ...)
{
	char text[sizeof(d->logged)];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (d->log && strcmp(text, d->logged))
		d->log(text, d->log_arg);
	strcpy(d->logged, text);
}
