// SPDX-License-Identifier: GPL-2.0-or-later
/* The checks of a request for a survey */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/socket.h>

#include "common/proto/json-parse.h"
#include "ctl-socket.h"

#define OWNER_BITS	0700
#define GROUP_BITS	0070
#define OTHER_BITS	0007
#define READ_BITS	0444

static unsigned int list_bit(const char *name)
{
	for (int i = 0; name && i < SURVEY_LISTS; i++)
		if (!strcmp(name, ringd_survey_lists[i]))
			return 1U << i;
	return 0;
}

unsigned int ctl_survey_lists(struct json_object *request)
{
	struct json_object *names = field(request, "lists", json_type_array);
	unsigned int lists = 0, bit;

	if (!names)
		return json_object_object_get(request, "lists") ? 0 : SURVEY_ALL;

	for (size_t i = 0; i < json_object_array_length(names); i++) {
		bit = list_bit(json_object_get_string(json_object_array_get_idx(names, i)));
		if (!bit)
			return 0;
		lists |= bit;
	}
	return lists;
}

/* The bits of the ring's mode that apply to the peer of @fd, who is not the owner; 0 if unknown */
static mode_t class_of(int fd, gid_t group)
{
	static gid_t groups[NGROUPS_MAX];
	struct ucred cred;
	socklen_t len = sizeof(cred), groups_len = sizeof(groups);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &groups_len))
		return 0;

	for (size_t i = 0; i < groups_len / sizeof(*groups); i++)
		if (groups[i] == group)
			return GROUP_BITS;
	return cred.gid == group ? GROUP_BITS : OTHER_BITS;
}

int ctl_survey_role(struct kernel *k, const char *ring, const struct client *c)
{
	struct kernel_ring r;
	mode_t granted;
	int err;

	if (c->is_admin)
		return SURVEY_ADMIN;
	err = kernel_ring_get(k, ring, &r);
	if (err)
		return err;

	granted = r.mode & (c->uid == r.uid ? OWNER_BITS : class_of(c->fd, r.gid));
	if (!(granted & READ_BITS))
		return -EACCES;
	return c->uid == r.uid ? SURVEY_OWNER : SURVEY_READER;
}
