// SPDX-License-Identifier: GPL-2.0-or-later
/* The files of web/, embedded in the executable */
#include "dashboard.h"

#define TYPE_SCRIPT	"text/javascript; charset=utf-8"

/* The dashboard shows text from members. If that text became markup, this policy blocks scripts. */
#define POLICY		"default-src 'self'; img-src data:; frame-ancestors 'self'"

#define EMBED(name, file)	\
	asm(".pushsection .rodata\n" #name ": .incbin \"web/" file "\"\n.byte 0\n.popsection")

EMBED(assets_index, "index.html");
EMBED(assets_style, "dashboard.css");
EMBED(assets_dashboard, "dashboard.js");
EMBED(assets_module, "dmring.js");

static const struct asset {
	const char *path;
	const char *type;
	const char *text;
} assets[] = {
	{ "/", "text/html; charset=utf-8", assets_index },
	{ "/dashboard.css", "text/css; charset=utf-8", assets_style },
	{ "/dashboard.js", TYPE_SCRIPT, assets_dashboard },
	{ "/dmring.js", TYPE_SCRIPT, assets_module },
};

static const struct asset *find(const char *path)
{
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(assets); i++)
		if (!strcmp(path, assets[i].path))
			return &assets[i];
	return NULL;
}

bool assets_exist(const char *path)
{
	return find(path);
}

void assets_respond(struct request *req, unsigned int status)
{
	const struct asset *a = find(req->path);

	request_respond(req, status, a->type, a->text, strlen(a->text));
	request_add_header(req, "Content-Security-Policy", POLICY);
	request_add_header(req, "Referrer-Policy", "no-referrer");
}
