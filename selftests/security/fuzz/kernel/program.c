// SPDX-License-Identifier: GPL-2.0-only
/* The text form of programs */
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <linux/dmring_netlink.h>

#include "program.h"

#define LINE_MAX_BYTES	1024
#define ERRNO_MAX	133
#define X16		"xxxxxxxxxxxxxxxx"
#define X64		X16 X16 X16 X16

static const char *const keys[KEYS] = {
	[KEY_CMD] = "cmd", [KEY_CALL] = "call", [KEY_DUMP] = "dump", [KEY_HOST] = "host",
	[KEY_HOSTS] = "hosts", [KEY_USER] = "user", [KEY_MEMBER] = "member", [KEY_RING] = "ring",
	[KEY_NAME] = "name", [KEY_SCOPE] = "scope", [KEY_ORDER] = "order", [KEY_JOIN] = "join",
	[KEY_MINORITY] = "minority", [KEY_FLAGS] = "flags", [KEY_IN] = "in", [KEY_OUT] = "out",
	[KEY_SIZE] = "size", [KEY_COUNT] = "count", [KEY_MS] = "ms", [KEY_MEMORY] = "memory",
	[KEY_AREA] = "area", [KEY_OFFSET] = "offset", [KEY_VALUE] = "value", [KEY_HOW] = "how",
	[KEY_FAIL] = "fail", [KEY_ERROR] = "error",
};

const struct symbol program_symbols[] = {
#define SYMBOL(name)	{ #name, DMRING_##name },
#include "symbols.inc"
	{ }
};

const char *program_name(uint64_t index)
{
	static const char *const names[PROGRAM_NAMES] = {
		"a", "b", "shop/", "eth0", "eth1", "lo", "", "a.run", "a b", "\x01", "\xe2\x82",
		"\xc3\xa9\xe2\x82\xac\xf0\x9d\x84\x9e", X16 "xxxxxxxxxxxxxxx", X16 X16, X64,
		X64 X64 X64 X64, "shop", "/shop", "shop*", "*", DMRING_SERVICE_HOST "1",
		DMRING_SERVICE_HOST "2", DMRING_SERVICE_FUNCTIONS, "@0123456789abcdef",
	};

	return names[index % PROGRAM_NAMES];
}

const char *program_symbol(const char *prefix, uint64_t value)
{
	const struct symbol *s;

	for (s = program_symbols; s->name; s++)
		if (s->value == value && !strncmp(s->name, prefix, strlen(prefix)))
			return s->name + strlen(prefix);
	return NULL;
}

static bool find_symbol(const char *prefix, const char *word, uint64_t *value)
{
	size_t skip = strlen(prefix);
	const struct symbol *s;

	for (s = program_symbols; s->name; s++) {
		if (!strncmp(s->name, prefix, skip) && !strcmp(s->name + skip, word)) {
			*value = s->value;
			return true;
		}
	}
	return false;
}

static bool parse_term(const char *prefix, const char *word, uint64_t *value)
{
	char *end;

	*value = strtoull(word, &end, 0);
	if (!*end || find_symbol(prefix, word, value))
		return true;
	for (*value = 1; *value <= ERRNO_MAX; ++*value)
		if (!strcmp(strerrorname_np(*value) ?: "", word))
			return true;
	return false;
}

/* Terms joined by "|" */
static bool parse_number(const char *prefix, char *text, uint64_t *value)
{
	uint64_t term;
	char *word;

	for (*value = 0; (word = strsep(&text, "|")); *value |= term)
		if (!parse_term(prefix, word, &term))
			return false;
	return true;
}

static const char *prefix_of(int key)
{
	return key == KEY_CMD ? "CMD_" : key == KEY_CALL ? "IOC_" : "";
}

static bool parse_patch(struct step *s, char *at, char *text)
{
	struct patch *patch = &s->patch[s->patches];
	uint64_t number;

	if (s->patches == STEP_PATCHES || !parse_number("A_", at, &number))
		return false;
	s->patches++;
	patch->at = number;
	return parse_number("", text, &patch->value);
}

static bool parse_argument(struct step *s, char *text)
{
	char *name = strsep(&text, "=");
	uint64_t value;
	int key;

	if (!text)
		return false;
	if (name[0] == '@')
		return parse_patch(s, name + 1, text);
	for (key = 0; key < KEYS && strcmp(keys[key], name); key++)
		;
	if (key == KEYS || !parse_number(prefix_of(key), text, &value))
		return false;
	s->arg[key] = value;
	return key == KEY_FAIL || key == KEY_ERROR || s->type->keys & BIT(key);
}

static bool parse_step(struct program *p, char *line, const struct step_type *types)
{
	struct step *s = &p->step[p->steps];
	char *rest, *word = strtok_r(line, " \t", &rest);

	if (!word)
		return true;
	while (types->name && strcmp(types->name, word))
		types++;
	if (!types->name || p->steps == PROGRAM_STEPS)
		return false;
	*s = (struct step){ .type = types };
	p->steps++;
	while ((word = strtok_r(NULL, " \t", &rest)))
		if (!parse_argument(s, word))
			return false;
	return true;
}

int program_parse(struct program *p, const char **text, const struct step_type *types)
{
	char line[LINE_MAX_BYTES];
	const char *at = *text;
	int len;

	p->name[0] = '\0';
	p->steps = 0;
	for (; *at && *at != '\n'; at += len + !!at[len]) {
		len = strcspn(at, *at == '#' ? "\n" : ";\n");
		snprintf(line, sizeof(line), "%.*s", len, at);
		if (*at == '#' && !p->name[0])
			sscanf(line, "# %79[^\n]", p->name);
		if (*at != '#' && !parse_step(p, line, types)) {
			fprintf(stderr, "invalid step, or too many steps: \"%.*s\"\n", len, at);
			return -EINVAL;
		}
	}
	*text = at + strspn(at, "\n");
	return 0;
}

static int print_argument(char *to, int key, uint32_t value)
{
	const char *name = *prefix_of(key) ? program_symbol(prefix_of(key), value) : NULL;

	if (name)
		return sprintf(to, " %s=%s", keys[key], name);
	return sprintf(to, " %s=%u", keys[key], value);
}

/* The longest step is shorter than LINE_MAX_BYTES. */
static size_t print_step(const struct step *s, char *line)
{
	char *to = stpcpy(line, s->type->name);
	unsigned int i;

	for (i = 0; i < KEYS; i++)
		if (s->arg[i])
			to += print_argument(to, i, s->arg[i]);
	for (i = 0; i < s->patches; i++)
		to += sprintf(to, " @%u=%llu", s->patch[i].at,
			      (unsigned long long)s->patch[i].value);
	return stpcpy(to, "\n") - line;
}

size_t program_print(const struct step *steps, unsigned int count, char *text, size_t size)
{
	char line[LINE_MAX_BYTES], *to = text;
	unsigned int i;

	for (i = 0; i < count && to - text + print_step(&steps[i], line) < size; i++)
		to = stpcpy(to, line);
	return to - text;
}
