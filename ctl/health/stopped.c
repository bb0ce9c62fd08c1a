// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": members on this host that a signal has stopped */
#include <stdio.h>
#include <string.h>

#include <linux/dmring_netlink.h>

#include "common/netlink/format.h"
#include "common/netlink/genl.h"
#include "health.h"

/* In another PID namespace, the ID can be that of another process. So the name must match too. */
static bool is_stopped(pid_t pid, const char *comm)
{
	char path[32], line[128] = "", expected[64];
	bool has_line;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/stat", pid);
	file = fopen(path, "re");
	if (!file)
		return false;

	has_line = fgets(line, sizeof(line), file);
	fclose(file);

	snprintf(expected, sizeof(expected), "%d (%s) T ", pid, comm);
	return has_line && !strncmp(line, expected, strlen(expected));
}

pid_t find_stopped_member(const char *ring, __u32 id)
{
	struct out out = { .fields = fields_member };
	struct json_object *member;
	pid_t pid = 0;
	size_t i;

	if (request_dump(DMRING_CMD_MEMBER_GET, DMRING_A_MEMBER, ring, out_add, out_restart, &out))
		out_restart(&out);

	for (i = 0; out.list && (member = json_object_array_get_idx(out.list, i)); i++)
		if (field_number(member, "id") == id &&
		    is_stopped(field_number(member, "pid"), field_text(member, "comm")))
			pid = field_number(member, "pid");

	json_object_put(out.list);
	return pid;
}
