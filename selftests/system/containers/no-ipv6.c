// SPDX-License-Identifier: GPL-2.0-only
/* For LD_PRELOAD: socket(2) of a kernel that was booted with ipv6.disable=1 */
#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int socket(int family, int type, int protocol)
{
	if (family != AF_INET6)
		return syscall(SYS_socket, family, type, protocol);

	errno = EAFNOSUPPORT;
	return -1;
}
