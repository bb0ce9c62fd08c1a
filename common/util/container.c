// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Whether the peer of a local socket is in a container
 *
 * A server without privileges cannot follow the links in /proc/PID/ns of root's processes. So this
 * file compares what every user can read.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/capability.h>

#include "container.h"
#include "ulib/host/proof.h"

#define SELF		"/proc/self"
#define PATH_SIZE	64
#define VALUE_SIZE	512
#define LINES_MAX	256	/* that are read of a file; a container can have many mounts */
#define NEXT_FDS	8	/* that are tried before all of a process are read */

/* From Linux 6.5. The headers of Debian 12 lack it. */
#ifndef SO_PEERPIDFD
#define SO_PEERPIDFD	77
#endif

/*
 * Reading /proc. @dir is the directory of a process.
 */

/*
 * Finds the first line of a file that matches the whole of @format. That has one conversion for
 * @value, and ends with %n. Without such a line, @value is empty. Returns false if the file cannot
 * be opened.
 */
static bool scan(const char *dir, const char *name, const char *format, char value[VALUE_SIZE])
{
	char path[2 * PATH_SIZE], *line = NULL;
	int i, end = 0;
	size_t size;
	FILE *file;

	*value = '\0';
	snprintf(path, sizeof(path), "%s/%s", dir, name);
	file = fopen(path, "re");
	if (!file)
		return false;

	for (i = 0; i < LINES_MAX && !end && getline(&line, &size, file) > 0; i++)
		if (sscanf(line, format, value, &end) != 1 || !end)
			*value = '\0';

	free(line);
	fclose(file);
	return true;
}

static bool has_our_value(const char *dir, const char *name, const char *format)
{
	char theirs[VALUE_SIZE], ours[VALUE_SIZE];

	return scan(dir, name, format, theirs) && scan(SELF, name, format, ours) &&
	       !strcmp(theirs, ours);
}

/* Returns 0 if the file cannot be reached. */
static ino_t inode_of(const char *dir, const char *name)
{
	char path[2 * PATH_SIZE];
	struct stat file;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	return stat(path, &file) ? 0 : file.st_ino;
}

static bool has_user(const char *dir, uid_t uid)
{
	char effective[VALUE_SIZE];

	scan(dir, "status", "Uid: %*s %511s%n", effective);
	return *effective && strtoul(effective, NULL, 10) == uid;
}

/* A process has an ID in each PID namespace, from that of /proc down to its own. */
static int pid_depth(const char *dir)
{
	char ids[VALUE_SIZE];
	int i, depth = 0;

	scan(dir, "status", "NSpid: %511[^\n]%n", ids);
	for (i = 0; ids[i]; i++)
		depth += ids[i] == '\t';
	return depth;
}

/* Each network namespace has its own files in /proc/net. */
static bool has_our_network(const char *dir)
{
	return inode_of(dir, "net/unix") == inode_of(SELF, "net/unix");
}

/*
 * Compares the device and the directory that are mounted at "/". Mount namespaces would not do,
 * because most services of systemd have their own.
 */
static bool has_our_root(const char *dir)
{
	return has_our_value(dir, "mountinfo", "%*d %*d %511s %*s /%*[ ]%n") &&
	       has_our_value(dir, "mountinfo", "%*d %*d %*s %511s /%*[ ]%n");
}

/* The map alone is no proof: a container's root can give a new user namespace the host's map. */
static bool has_our_user_namespace(const char *dir)
{
	ino_t theirs = inode_of(dir, "ns/user"), ours = inode_of(SELF, "ns/user");

	if (theirs || !ours)
		return theirs == ours;
	return has_our_value(dir, "uid_map", "%511[^\n]%n") && has_our_root(dir);
}

static bool has_net_admin(const char *dir)
{
	char effective[VALUE_SIZE];

	scan(dir, "status", "CapEff: %511s%n", effective);
	return strtoull(effective, NULL, 16) & 1 << CAP_NET_ADMIN && has_our_user_namespace(dir);
}

static bool is_nested(const char *dir)
{
	return pid_depth(dir) != pid_depth(SELF);
}

static bool is_confined_process(const char *dir, uid_t uid)
{
	bool is_apart;

	if (has_net_admin(dir))
		return false;

	/* A user's functions have their own PID namespaces, and must keep that user's rights. */
	is_apart = !has_our_network(dir) || !has_our_root(dir);
	return uid ? is_nested(dir) && is_apart : is_nested(dir) || is_apart;
}

/*
 * The peer of a Unix socket
 */

int container_peer_pidfd(int fd, int pid)
{
	int pidfd;

	if (!getsockopt(fd, SOL_SOCKET, SO_PEERPIDFD, &pidfd, &(socklen_t){ sizeof(pidfd) }))
		return pidfd;
	if (errno == ENOPROTOOPT)
		return syscall(SYS_pidfd_open, pid, 0);

	errno = ESRCH;
	return -1;
}

/* The ID of a process in /proc, which may be that of another PID namespace. 0 or -1: it has none */
static int id_in_proc(int pidfd)
{
	char name[PATH_SIZE], id[VALUE_SIZE];

	snprintf(name, sizeof(name), "fdinfo/%d", pidfd);
	scan(SELF, name, "Pid: %511s%n", id);
	return atoi(id);
}

/* Returns 0 before Linux 5.14. */
static __u64 network_of(int fd)
{
	socklen_t len = sizeof(__u64);
	__u64 cookie;

	return getsockopt(fd, SOL_SOCKET, SO_NETNS_COOKIE, &cookie, &len) ? 0 : cookie;
}

/* An accepted Unix socket belongs to the network namespace of its peer. */
static bool comes_from_our_network(int fd)
{
	int own = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool same = own >= 0 && network_of(fd) == network_of(own);

	if (own >= 0)
		close(own);
	return same;
}

static bool is_confined(int fd, int id, uid_t uid)
{
	char dir[PATH_SIZE];

	/* Before Linux 6.5, the peer may have exited and left its ID to a process of the host. */
	snprintf(dir, sizeof(dir), "/proc/%d", id);
	if (!has_user(dir, uid) || (has_our_network(dir) && !comes_from_our_network(fd)))
		return true;

	return is_confined_process(dir, uid);
}

bool container_confines_peer(int fd)
{
	struct ucred peer;
	bool confined;
	int pidfd;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }))
		return true;

	/* This process is in a container itself, and the peer is beside it or outside. */
	if (!peer.pid)
		return !peer.uid;

	/* A seccomp filter may deny pidfd_open(). */
	pidfd = container_peer_pidfd(fd, peer.pid);
	if (pidfd < 0)
		return errno == ESRCH || is_confined(fd, peer.pid, peer.uid);

	/* What was read counts only if the peer has kept its ID until the end. */
	confined = is_confined(fd, id_in_proc(pidfd), peer.uid) || id_in_proc(pidfd) <= 0;
	close(pidfd);
	return confined;
}

/*
 * The owner of a TCP socket. The kernel names no process, so /proc is searched for one.
 */

/**
 * struct search - the search for a process that has a socket open
 * @link: what the socket's link in /proc/PID/fd reads
 * @uid: the socket's user; only that user's processes count
 * @fd: the descriptor, once it is found
 * @is_blind: the descriptors of such a process are unreadable
 * @has_suspect: such a process is in a container with this network
 */
struct search {
	char link[PATH_SIZE];
	uid_t uid;
	int fd;
	bool is_blind;
	bool has_suspect;
};

/* Returns 0, -EACCES, or -ENOENT if the descriptor @fd is not the socket. */
static int check_descriptor(struct search *s, const char *dir, int fd)
{
	char path[2 * PATH_SIZE], text[PATH_SIZE] = "";

	snprintf(path, sizeof(path), "%s/fd/%d", dir, fd);
	if (readlink(path, text, sizeof(text) - 1) < 0)
		return errno == EACCES ? -EACCES : -ENOENT;
	if (strcmp(text, s->link))
		return -ENOENT;

	s->fd = fd;
	return 0;
}

/* Returns 0, -EACCES, or -ENOENT if the process has no such descriptor. */
static int find_descriptor(struct search *s, const char *dir)
{
	char path[2 * PATH_SIZE];
	struct dirent *entry;
	int err = -ENOENT;
	DIR *fds;

	snprintf(path, sizeof(path), "%s/fd", dir);
	fds = opendir(path);
	if (!fds)
		return errno == EACCES ? -EACCES : -ENOENT;

	while (err == -ENOENT && (entry = readdir(fds)))
		if (entry->d_name[0] != '.')
			err = check_descriptor(s, dir, atoi(entry->d_name));

	closedir(fds);
	return err;
}

/*
 * A client's next socket usually has the descriptor of its last one, @last, or a slightly higher
 * one. Reading all descriptors takes milliseconds if it has thousands of connections.
 */
static bool has_socket_near(struct search *s, const char *dir, int last)
{
	int i;

	for (i = 0; i < NEXT_FDS; i++)
		if (!check_descriptor(s, dir, last + i))
			return has_user(dir, s->uid);
	return false;
}

static bool has_socket(struct search *s, const char *dir)
{
	int err;

	if (!has_user(dir, s->uid))
		return false;

	err = find_descriptor(s, dir);
	if (err == -EACCES) {
		s->is_blind = true;
		s->has_suspect |= is_nested(dir) && is_confined_process(dir, s->uid) &&
				  has_our_network(dir);
	}
	return !err;
}

static int is_process(const struct dirent *entry)
{
	return atoi(entry->d_name) > 0;
}

/* Fills @dir if it returns true. Most clients are young, so the highest IDs come first. */
static bool find_process(struct search *s, char dir[PATH_SIZE])
{
	struct dirent **all = NULL;
	int i = scandir("/proc", &all, is_process, NULL);
	bool found = false;

	while (i-- > 0) {
		if (!found) {
			snprintf(dir, PATH_SIZE, "/proc/%d", atoi(all[i]->d_name));
			found = has_socket(s, dir);
		}
		free(all[i]);
	}

	free(all);
	return found;
}

bool container_confines_socket(unsigned int inode, unsigned int uid)
{
	static char dir[PATH_SIZE] = SELF;	/* the last client is likely to connect again */
	static int last_fd;
	struct search s = { .uid = uid };

	snprintf(s.link, sizeof(s.link), "socket:[%u]", inode);
	if (has_socket_near(&s, dir, last_fd) || has_socket(&s, dir) || find_process(&s, dir)) {
		last_fd = s.fd;
		return is_confined_process(dir, uid);
	}

	/* As on a Unix socket, a process that /proc does not list is confined only as root. */
	return s.is_blind ? s.has_suspect : !uid;
}

/*
 * Proofs
 */

static bool pass_credentials(int fd, int on)
{
	return !setsockopt(fd, SOL_SOCKET, SO_PASSCRED, &on, sizeof(on));
}

/* The credentials come first and fill the buffer, so no descriptor is ever installed. */
bool container_has_proof(int fd)
{
	union dmring_proof proof = { };
	struct msghdr msg = {
		.msg_iov = &(struct iovec){ &(char){ 0 }, 1 }, .msg_iovlen = 1,
		.msg_control = &proof, .msg_controllen = sizeof(proof),
	};
	bool is_valid;

	if (!pass_credentials(fd, true))
		return false;

	is_valid = recvmsg(fd, &msg, MSG_PEEK) > 0 && proof.sender.pid == getpid();
	return pass_credentials(fd, false) && is_valid;
}

long container_send_proof(int fd, const void *packet, unsigned long len)
{
	return dmring_send_with_proof(fd, packet, len);
}
