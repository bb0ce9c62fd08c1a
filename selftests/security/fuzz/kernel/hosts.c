// SPDX-License-Identifier: GPL-2.0-only
/* Network namespaces and credentials of programs */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <grp.h>
#include <net/if.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>

#include "selftests/lib/rig-hosts.h"
#include "selftests/lib/rig.h"
#include "run.h"

#define USER_MIB	128
#define DEVICE_INDEX	100

#define MUST(call) do {							\
	if ((call) < 0)							\
		err(EXIT_FAILURE, "cannot set up the hosts: %s", #call);	\
} while (0)

static int netns[HOSTS];		/* descriptors; 0 for none */
static int control[HOSTS_WIRED];	/* sockets for device ioctls */
static int userns;
static unsigned int current_host = HOSTS;
static enum user current_user;
static bool confined;

uint32_t hosts_address(unsigned int host)
{
	return 10 << 24 | (host + 1);
}

static int open_namespace(pid_t pid, const char *kind)
{
	char path[64];
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/ns/%s", pid, kind);
	MUST(fd = open(path, O_RDONLY | O_CLOEXEC));
	return fd;
}

static int new_netns(void)
{
	MUST(unshare(CLONE_NEWNET));
	return open_namespace(getpid(), "net");
}

/* The saved IDs stay 0, so that the process can return to root. */
static void set_ids(uid_t id)
{
	MUST(setresuid(0, 0, 0));
	MUST(setresgid(id, id, 0));
	MUST(setresuid(id, id, 0));
}

void hosts_become(enum user user)
{
	if (confined || user == current_user)
		return;
	set_ids(user == USER_NAMESPACE ? USER_OWNER : user);
	current_user = user;
}

enum user hosts_user(void)
{
	return current_user;
}

void hosts_enter(unsigned int host)
{
	enum user user = current_user;

	if (confined || host == current_host)
		return;
	hosts_become(USER_ROOT);
	if (netns[host])
		MUST(setns(netns[host], CLONE_NEWNET));
	else
		netns[host] = new_netns();
	current_host = host;
	hosts_become(user);
}

int hosts_namespace(unsigned int host)
{
	return netns[host];
}

void hosts_confine(void)
{
	hosts_become(USER_ROOT);
	hosts_enter(HOST_OF_USER);
	MUST(setns(userns, CLONE_NEWUSER));
	set_ids(0);
	current_user = USER_NAMESPACE;
	confined = true;
}

void hosts_drop_temporary(void)
{
	if (!netns[HOST_TEMPORARY])
		return;
	hosts_enter(0);
	close(netns[HOST_TEMPORARY]);
	netns[HOST_TEMPORARY] = 0;
}

/* Errors are ignored: a program may lack the privilege, or change a device from two processes. */
static void set_device(unsigned int host, const char *name, bool up)
{
	struct ifreq req = { .ifr_ifindex = DEVICE_INDEX };

	ioctl(control[host], SIOCGIFNAME, &req);
	if (strcmp(req.ifr_name, name)) {
		req.ifr_flags = 0;
		ioctl(control[host], SIOCSIFFLAGS, &req);
		strcpy(req.ifr_newname, name);
		ioctl(control[host], SIOCSIFNAME, &req);
		strcpy(req.ifr_name, name);
	}
	req.ifr_flags = up ? IFF_UP : 0;
	ioctl(control[host], SIOCSIFFLAGS, &req);
}

void hosts_unplug(unsigned int host, bool rename)
{
	set_device(host, rename ? "eth1" : "eth0", false);
}

void hosts_plug(unsigned int host)
{
	set_device(host, "eth0", true);
}

static int unshare_and_stop(void *unused)
{
	return rig_drop(USER_OWNER) || unshare(CLONE_NEWUSER | CLONE_NEWNET) || raise(SIGSTOP);
}

static void create_host_of_user(void)
{
	pid_t pid = rig_child(unshare_and_stop, NULL);
	char map[32];

	snprintf(map, sizeof(map), "0 %d 2", USER_OWNER);
	if (!rig_map_ids(pid, map, map))
		errx(EXIT_FAILURE, "cannot create a user namespace as user %d", USER_OWNER);
	userns = open_namespace(pid, "user");
	netns[HOST_OF_USER] = open_namespace(pid, "net");
	rig_kill(pid, SIGKILL);
}

/* The bridge has its own namespace, whose descriptor stays open. */
static void create_bridge(void)
{
	new_netns();
	current_host = HOSTS;
	if (rig_bridge_add(netns, HOSTS_WIRED, DEVICE_INDEX))
		errx(EXIT_FAILURE, "cannot create the bridge between the hosts");
}

static void configure(unsigned int host)
{
	struct sockaddr_in addr = { AF_INET, .sin_addr.s_addr = htonl(hosts_address(host)) };
	struct ifreq lo = { .ifr_name = "lo", .ifr_flags = IFF_UP }, eth = { .ifr_name = "eth0" };

	hosts_enter(host);
	MUST(control[host] = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
	MUST(ioctl(control[host], SIOCSIFFLAGS, &lo));
	memcpy(&eth.ifr_addr, &addr, sizeof(addr));
	MUST(ioctl(control[host], SIOCSIFADDR, &eth));
	hosts_plug(host);
}

/* Otherwise a program could fill the guest's memory with one large log. */
static void limit_memory(void)
{
	struct __user_cap_header_struct head = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct caps[_LINUX_CAPABILITY_U32S_3];

	MUST(rig_set_parameter("user_memory_mib", USER_MIB) ? 0 : -1);
	MUST(syscall(SYS_capget, &head, caps));
	caps[0].effective &= ~CAP_TO_MASK(CAP_IPC_LOCK);
	caps[0].permitted &= ~CAP_TO_MASK(CAP_IPC_LOCK);
	MUST(syscall(SYS_capset, &head, caps));
}

void hosts_init(void)
{
	unsigned int host;

	MUST(setgroups(0, NULL));
	create_host_of_user();
	for (host = 0; host < HOSTS_WIRED; host++)
		hosts_enter(host);
	create_bridge();
	for (host = 0; host < HOSTS_WIRED; host++)
		configure(host);
	limit_memory();
}
