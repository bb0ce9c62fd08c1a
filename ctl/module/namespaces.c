// SPDX-License-Identifier: GPL-2.0-or-later
/* The machine's other network namespaces, and their access to this host's rings */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <linux/dmring_netlink.h>

#include "common/netlink/attr.h"
#include "common/netlink/genl.h"
#include "common/util/alloc.h"
#include "namespaces.h"

static struct namespace *find_or_append(struct namespace **list, __u32 inode)
{
	while (*list && (*list)->inode != inode)
		list = &(*list)->next;

	if (!*list) {
		*list = must_alloc(sizeof(**list));
		**list = (struct namespace){ .inode = inode, .fd = -1 };
	}
	return *list;
}

/* The file may be gone, belong to another user, or be a name without a namespace. */
static int add_file(struct namespace **list, const char *path, const struct stat *own)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct namespace *ns = NULL;
	struct stat st;

	if (fd < 0)
		return errno == EMFILE ? log_err("cannot open %s: %m", path) : STATUS_OK;

	if (!fstat(fd, &st) && st.st_dev == own->st_dev && st.st_ino != own->st_ino)
		ns = find_or_append(list, st.st_ino);
	if (!ns || ns->path) {
		close(fd);
		return STATUS_OK;
	}

	ns->fd = fd;
	ns->path = strcpy(must_alloc(strlen(path) + 1), path);
	return STATUS_OK;
}

static int add_files(struct namespace **list)
{
	int status = STATUS_OK;
	glob_t found = { 0 };
	struct stat own;

	if (stat(NETNS_OWN, &own))
		return log_err("cannot read " NETNS_OWN ": %m");

	glob(NETNS_DIR "/*", 0, NULL, &found);
	glob("/proc/[0-9]*/ns/net", GLOB_APPEND | GLOB_NOSORT, NULL, &found);
	for (size_t i = 0; !status && i < found.gl_pathc; i++)
		status = add_file(list, found.gl_pathv[i], &own);

	globfree(&found);
	return status;
}

static void mark_container(const struct nlattr *nest, void *list)
{
	find_or_append(list, attr_find_u32(nest, DMRING_A_CONTAINER_INODE))->is_container = true;
}

int namespaces_read(struct namespace **list)
{
	char buf[NL_REQUEST_SIZE];

	*list = NULL;
	if (add_files(list))
		return STATUS_FAILED;

	return nl_do(nl_begin(buf, DMRING_CMD_CONTAINER_GET, NLM_F_DUMP), mark_container, list);
}

void namespaces_free(struct namespace *list)
{
	struct namespace *next;

	for (; list; list = next) {
		next = list->next;
		if (list->path)
			close(list->fd);
		free(list->path);
		free(list);
	}
}

int namespaces_change(__u8 cmd, int fd)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = nl_begin(buf, cmd, 0);
	struct nlattr *nest = mnl_attr_nest_start(nlh, DMRING_A_CONTAINER);

	mnl_attr_put_u32(nlh, DMRING_A_CONTAINER_FD, fd);
	mnl_attr_nest_end(nlh, nest);
	return nl_do(nlh, NULL, NULL);
}
