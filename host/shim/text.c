// SPDX-License-Identifier: GPL-2.0-only
/* Strings, formatted output and the log */
#include <printf.h>

#include "clock.h"
#include "common/util/sockaddr.h"
#include "text.h"
#include "ulib/host/protocol.h"

#define LOG_BURST	10
#define LOG_INTERVAL_NS	(5 * NSEC_PER_SEC)
#define LINE_SIZE	512
#define USE_DEFAULT	(-2)	/* makes glibc print a conversion as if we had no handler */

/* Prints "%+p" as a struct sockaddr_storage, and "%#p" as a struct va_format. */
static int print_pointer(FILE *out, const struct printf_info *info, const void *const *args)
{
	const void *pointer = *(const void *const *)args[0];
	const struct va_format *nested = pointer;
	struct addr address = { .len = sizeof(address.v6) };
	char text[LINE_SIZE];

	if (info->alt)
		kernel_vsnprintf(text, sizeof(text), nested->fmt, *nested->va);
	else if (info->showsign)
		addr_text(memcpy(&address, pointer, address.len), text);
	else
		return USE_DEFAULT;
	return fprintf(out, "%s", text);
}

static int takes_pointer(const struct printf_info *info, size_t count, int *types, int *sizes)
{
	if (count)
		types[0] = PA_POINTER;
	return 1;
}

int text_init(void)
{
	if (register_printf_specifier('p', print_pointer, takes_pointer))
		return log_err("cannot start: out of memory");
	return STATUS_OK;
}

/* Replaces the kernel's conversions with those of print_pointer(), padded to the same length. */
int kernel_vsnprintf(char *to, size_t size, const char *fmt, va_list args)
{
	char *at, *translated = strdupa(fmt);

	while ((at = strstr(translated, "%pISpc")))
		memcpy(at, "%++++p", strlen("%pISpc"));
	while ((at = strstr(translated, "%pV")))
		memcpy(at, "%#p", strlen("%pV"));
	return vsnprintf(to, size, translated, args);
}

int kernel_snprintf(char *to, size_t size, const char *fmt, ...)
{
	va_list args;
	int len;

	va_start(args, fmt);
	len = kernel_vsnprintf(to, size, fmt, args);
	va_end(args);
	return len;
}

int scnprintf(char *to, size_t size, const char *fmt, ...)
{
	va_list args;
	size_t len;

	va_start(args, fmt);
	len = kernel_vsnprintf(to, size, fmt, args);
	va_end(args);
	return size ? min(len, size - 1) : 0;
}

static bool may_log(void)
{
	static ktime_t interval_end;
	static u64 lines;

	if (ktime_get() >= interval_end) {
		if (lines > LOG_BURST)
			log_info("%llu messages were suppressed", lines - LOG_BURST);
		interval_end = ktime_get() + LOG_INTERVAL_NS;
		lines = 0;
	}
	return ++lines <= LOG_BURST;
}

void net_info_ratelimited(const char *fmt, ...)
{
	char line[LINE_SIZE];
	va_list args;

	if (!may_log())
		return;
	va_start(args, fmt);
	kernel_vsnprintf(line, sizeof(line), fmt, args);
	va_end(args);
	log_info("%.*s", (int)strcspn(line, "\n"), line);
}

ssize_t strscpy(char *to, const char *from, size_t size)
{
	size_t len = strnlen(from, size), copied = min(len, size - 1);

	if (!size)
		return -E2BIG;
	memcpy(to, from, copied);
	to[copied] = '\0';
	return len < size ? (ssize_t)len : -E2BIG;
}

void *memchr_inv(const void *start, int byte, size_t len)
{
	const u8 *at;

	for (at = start; len--; at++)
		if (*at != (u8)byte)
			return (void *)at;
	return NULL;
}

u32 read_number(const char *path, const char *format, u32 otherwise)
{
	char text[LINE_SIZE];
	u32 number;

	dmring_host_read_file(path, text, sizeof(text));
	return sscanf(text, format, &number) == 1 ? number : otherwise;
}
