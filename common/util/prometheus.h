/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The Prometheus text format */
#ifndef COMMON_UTIL_PROMETHEUS_H
#define COMMON_UTIL_PROMETHEUS_H

#include <stdarg.h>
#include <stdio.h>

/* Prints the help and the type of a metric. The type follows from the end of @name. */
void prometheus_describe(FILE *to, const char *name, const char *help);

/*
 * Prints a sample. @common and then @labels have pairs of a label's name and value, followed by
 * NULL; @common itself may be NULL. A value may have any bytes; see make_printable(). The caller
 * must merge the series whose values differ only in unprintable bytes.
 */
void prometheus_sample(FILE *to, const char *name, double value, const char *const *common,
		       va_list labels);

#endif /* COMMON_UTIL_PROMETHEUS_H */
