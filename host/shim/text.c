// SPDX-License-Identifier: GPL-2.0-only
/* Strings, formatted output and the log */
#include <arpa/inet.h>

#include "clock.h"
#include "text.h"

#define LOG_BURST	10
#define LOG_INTERVAL_NS	(5 * NSEC_PER_SEC)
#define SPEC_SIZE	16	/* bytes of the longest conversion, such as "%-08.*llx" */

/* Output in progress. As with snprintf(), @len also counts what did not fit. */
struct output {
	char *text;
	size_t size;
	size_t len;
};

static void format(struct output *out, const char *fmt, va_list *args);

/* Appends with the C library's formats. */
static void put(struct output *out, const char *fmt, ...)
{
	size_t at = min(out->len, out->size);
	va_list args;

	va_start(args, fmt);
	out->len += vsnprintf(at < out->size ? out->text + at : NULL, out->size - at, fmt, args);
	va_end(args);
}

static void put_address(struct output *out, const struct sockaddr *address)
{
	const struct sockaddr_in6 *v6 = (const void *)address;
	const struct sockaddr_in *v4 = (const void *)address;
	char text[INET6_ADDRSTRLEN];

	if (address->sa_family == AF_INET)
		put(out, "%s:%u", inet_ntop(AF_INET, &v4->sin_addr, text, sizeof(text)),
		    ntohs(v4->sin_port));
	else if (address->sa_family == AF_INET6)
		put(out, "[%s]:%u", inet_ntop(AF_INET6, &v6->sin6_addr, text, sizeof(text)),
		    ntohs(v6->sin6_port));
	else
		put(out, "(einval)");
}

static void put_nested(struct output *out, const struct va_format *nested)
{
	va_list args;

	va_copy(args, *nested->va);
	format(out, nested->fmt, &args);
	va_end(args);
}

/* Appends the standard conversion @spec, which ends with @type and has at most one '*'. */
static void put_standard(struct output *out, const char *spec, char type, va_list *args)
{
	bool has_star = strchr(spec, '*');
	int star = has_star ? va_arg(*args, int) : 0;

#define PUT(arg_type)	(has_star ? put(out, spec, star, va_arg(*args, arg_type)) : \
				    put(out, spec, va_arg(*args, arg_type)))
	if (type == '%')
		put(out, "%%");
	else if (type == 's' || type == 'p')
		PUT(const void *);
	else if (strstr(spec, "ll"))
		PUT(long long);
	else if (strpbrk(spec, "lzt"))
		PUT(long);
	else
		PUT(int);
}

/* Appends the conversion at the start of @fmt, and returns its length. */
static size_t put_conversion(struct output *out, const char *fmt, va_list *args)
{
	size_t len = 2 + strspn(fmt + 1, "0123456789-+ #.*hlzt");
	char spec[SPEC_SIZE];

	if (str_has_prefix(fmt, "%pISpc")) {
		put_address(out, va_arg(*args, const struct sockaddr *));
		return strlen("%pISpc");
	}
	if (str_has_prefix(fmt, "%pV")) {
		put_nested(out, va_arg(*args, const struct va_format *));
		return strlen("%pV");
	}
	if (len >= sizeof(spec) || !fmt[len - 1] || !strchr("%cdiopsuxX", fmt[len - 1]))
		panic("unsupported format \"%s\"", fmt);
	strscpy(spec, fmt, len + 1);
	put_standard(out, spec, fmt[len - 1], args);
	return len;
}

static void format(struct output *out, const char *fmt, va_list *args)
{
	for (;;) {
		int literal = strcspn(fmt, "%");

		put(out, "%.*s", literal, fmt);
		fmt += literal;
		if (!*fmt)
			return;
		fmt += put_conversion(out, fmt, args);
	}
}

int kernel_vsnprintf(char *to, size_t size, const char *fmt, va_list args)
{
	struct output out = { .text = to, .size = size };
	va_list copy;

	va_copy(copy, args);
	format(&out, fmt, &copy);
	va_end(copy);
	return out.len;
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
	char line[512];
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
	FILE *file = fopen(path, "re");
	u32 number;

	if (!file || fscanf(file, format, &number) != 1)
		number = otherwise;
	if (file)
		fclose(file);
	return number;
}
