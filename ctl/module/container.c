// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl container": access to this host's rings for other network namespaces */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/netlink/genl.h"
#include "common/netlink/host.h"
#include "common/proto/json-parse.h"
#include "common/util/log.h"
#include "namespaces.h"

struct selection {
	__u32 pid;
	const char *netns;
};

static const struct arg_spec selection_options[] = {
	ARG("pid", args_set_u32, offsetof(struct selection, pid), .value = "PID",
	    .help = "a process of the container"),
	ARG("netns", args_set_text, offsetof(struct selection, netns), .value = "NETNS",
	    .help = "or its network namespace: a name of \"ip netns\", or a path"),
	{ }
};

static int parse_path(struct args *w, char path[PATH_MAX])
{
	struct selection s = { 0 };

	if (args_parse(w, selection_options, &s))
		return STATUS_USAGE;
	if (!s.pid == !s.netns)
		return args_error(w, "name a running container with either \"pid\" or \"netns\"");

	if (s.pid)
		snprintf(path, PATH_MAX, "/proc/%u/ns/net", s.pid);
	else
		snprintf(path, PATH_MAX, "%s%s",
			 strchr(s.netns, '/') ? "" : NETNS_DIR "/", s.netns);
	return STATUS_OK;
}

static int change(struct args *w, __u8 cmd)
{
	char path[PATH_MAX];
	int fd, status;

	if (parse_path(w, path))
		return STATUS_USAGE;
	if (host_socket()) {
		log_err("this command is for the module; with dmring-host, mount its socket for applications into the container");
		return STATUS_FAILED;
	}

	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return log_err("cannot open the network namespace %s: %m", path);

	status = namespaces_change(cmd, fd);
	close(fd);
	return status;
}

static int container_add(struct args *w)
{
	return change(w, DMRING_CMD_CONTAINER_ADD);
}

static int container_del(struct args *w)
{
	return change(w, DMRING_CMD_CONTAINER_DEL);
}

static struct json_object *describe(const struct namespace *ns)
{
	struct json_object *object = json_object_new_object();

	field_set_number(object, "inode", ns->inode);
	if (ns->path)
		json_object_object_add(object, "netns", out_string(ns->path, strlen(ns->path)));
	return object;
}

static int container_show(struct args *w)
{
	static const struct out_field fields[] = {
		OUT("inode", NULL, 0), OUT("netns", NULL, 0), { }
	};
	struct out out = { .fields = fields };
	struct namespace *list, *ns;
	int status;

	if (args_end(w))
		return STATUS_USAGE;

	status = namespaces_read(&list);
	if (!status) {
		out_restart(&out);
		for (ns = list; ns; ns = ns->next)
			if (ns->is_container)
				json_object_array_add(out.list, describe(ns));
		status = out_end(&out);
	}

	namespaces_free(list);
	return status;
}

const struct verb container_verbs[] = {
	VERB("show", "", container_show,
	     .help = "Show the network namespaces that may use this host's rings.",
	     .example = "ringctl container show"),
	VERB("add", "", container_add, .options = selection_options,
	     .help = "Let a container with its own network use this host's rings, as far as\n"
		     "their modes allow. It also needs /dev/dmring. It cannot administer.",
	     .example = "ringctl container add pid 4711"),
	VERB("del", "", container_del, .options = selection_options,
	     .help = "End a container's access, and evict its members.",
	     .example = "ringctl container del netns shop"),
	{ }
};
