// SPDX-License-Identifier: GPL-2.0-or-later
/* The Prometheus text format */
#include <stdbool.h>
#include <string.h>

#include "prometheus.h"
#include "utf8.h"

static bool ends_with(const char *text, const char *suffix)
{
	size_t len = strlen(text);

	return len >= strlen(suffix) && !strcmp(text + len - strlen(suffix), suffix);
}

void prometheus_describe(FILE *to, const char *name, const char *help)
{
	const char *type = ends_with(name, "_total") ? "counter" : "gauge";

	if (ends_with(name, "_wait_seconds") || ends_with(name, "_latency_seconds"))
		type = "histogram";
	fprintf(to, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void print_label(FILE *to, bool is_first, const char *name, const char *value)
{
	fprintf(to, "%c%s=\"", is_first ? '{' : ',', name);
	for (const char *at = make_printable(strdupa(value)); *at; at++) {
		if (*at == '"' || *at == '\\')
			putc_unlocked('\\', to);
		putc_unlocked(*at, to);
	}
	putc_unlocked('"', to);
}

void prometheus_sample(FILE *to, const char *name, double value, const char *const *common,
		       va_list labels)
{
	unsigned int count = 0;

	fputs(name, to);
	for (; common && *common; common += 2)
		print_label(to, !count++, common[0], common[1]);
	while ((name = va_arg(labels, const char *)))
		print_label(to, !count++, name, va_arg(labels, const char *));

	fprintf(to, "%s %.16g\n", count ? "}" : "", value);
}
