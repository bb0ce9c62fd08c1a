/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ports that ringd derives from a host's port. All ports are in network byte order. */
#ifndef COMMON_PROTO_RINGD_PORTS_H
#define COMMON_PROTO_RINGD_PORTS_H

#include <netinet/in.h>
#include <stdint.h>

#define RINGD_TUNNEL_PREFIX	"dmr-"	/* of the names of WireGuard devices */
#define RINGD_ANNOUNCE_PORT	61770	/* in host byte order */

static inline in_port_t ringd_shift_port(in_port_t port, int step)
{
	int from = ntohs(port);

	return htons(from + step > UINT16_MAX ? from - step : from + step);
}

/* The UDP port of the WireGuard device */
static inline in_port_t ringd_tunnel_port(in_port_t port)
{
	return ringd_shift_port(port, 10000);
}

/* The port of the control ring for functions */
static inline in_port_t ringd_control_port(in_port_t port)
{
	return ringd_shift_port(port, 1000);
}

#endif /* COMMON_PROTO_RINGD_PORTS_H */
