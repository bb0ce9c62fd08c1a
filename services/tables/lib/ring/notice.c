// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The status that tells "ringctl health" on all hosts about the backup of a superseded table
 *
 * The status of a session has no room for a path, so a notice has a ring member of its own.
 */
#include "common/text/table-status.h"
#include "link.h"

#define ELLIPSIS	"..."

/* A long path loses its beginning. A status cannot hold control characters. */
static void format(char text[DMRING_STATUS_SIZE], const char *path)
{
	size_t room = DMRING_STATUS_SIZE - sizeof(DMT_STATUS_LOST);
	char *to = stpcpy(text, DMT_STATUS_LOST);

	if (strlen(path) > room) {
		to = stpcpy(to, ELLIPSIS);
		path += strlen(path) - (room - strlen(ELLIPSIS));
	}

	for (; *path; path++)
		*to++ = (__u8)*path < ' ' || *path == 0x7f ? '?' : *path;
	*to = '\0';
}

int dmt_notice_show(struct dmring **notice, const struct dmt_link *l, const char *path,
		    unsigned int number, int error)
{
	char text[DMRING_STATUS_SIZE];
	int ret;

	if (!*notice) {
		ret = dmt_link_attach(l, notice, DMRING_SEND_ONLY | DMRING_UNWILLING);
		if (ret)
			return ret;
	}

	format(text, path);
	ret = dmring_status_set(*notice, -error, number, text);
	if (ret)
		dmt_notice_withdraw(notice);
	return ret;
}

void dmt_notice_withdraw(struct dmring **notice)
{
	if (*notice)
		dmring_detach(*notice);
	*notice = NULL;
}
