// SPDX-License-Identifier: GPL-2.0-only
/* A learning Ethernet switch. A frame passes a shaper of its sender, and one of its receiver. */
#include <err.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "wire.h"

#define RECEIVE_BATCH	64

/**
 * struct port - the link of one host. Its settings outlive its device.
 * @ifindex: its latest device, or 0
 * @address: the source address of its latest frame
 * @shaper: by direction
 */
static struct port {
	int ifindex;
	uint8_t address[ETH_ALEN];
	struct shaper shaper[DIRECTIONS];
} ports[MAX_HOSTS], *ports_end = ports;

void switch_init(double delay_ms)
{
	for (int i = 0; i < MAX_HOSTS; i++) {
		shaper_init(&ports[i].shaper[IN], 0, DIRECTIONS * i + IN);
		shaper_init(&ports[i].shaper[OUT], delay_ms, DIRECTIONS * i + OUT);
	}
}

/* @host is 1 to MAX_HOSTS. Frames in flight keep their times. */
void switch_set(unsigned int host, enum direction direction, enum setting setting, double value)
{
	ports[host - 1].shaper[direction].setting[setting] = value;
}

/* Makes each device that is named pN the port of host N. */
void switch_find_ports(void)
{
	struct if_nameindex *devices = if_nameindex();
	unsigned int host;

	if (!devices)
		err(1, "cannot list the network devices");

	for (struct if_nameindex *device = devices; device->if_index; device++) {
		if (sscanf(device->if_name, "p%3u", &host) != 1 || !host || host > MAX_HOSTS)
			continue;

		ports[host - 1].ifindex = device->if_index;
		ports_end = MAX(ports_end, ports + host);
	}
	if_freenameindex(devices);
}

static struct port *port_of_device(int ifindex)
{
	for (struct port *port = ports; port < ports_end; port++)
		if (port->ifindex == ifindex)
			return port;
	return NULL;
}

static struct port *port_of_address(const uint8_t *address)
{
	for (struct port *port = ports; port < ports_end; port++)
		if (!memcmp(port->address, address, ETH_ALEN))
			return port;
	return NULL;
}

static void receive(struct frame *frame, int ifindex, int64_t now)
{
	struct port *port = port_of_device(ifindex);

	if (!port || frame->len < ETH_HLEN) {
		free(frame);
		return;
	}

	memcpy(port->address, frame->data + ETH_ALEN, ETH_ALEN);
	shaper_put(&port->shaper[OUT], frame, now);
}

/* Floods a frame whose destination is a group, or is unknown. */
static void forward(struct frame *frame, const struct port *from)
{
	struct port *to = port_of_address(frame->data);

	if (to) {
		shaper_put(&to->shaper[IN], frame, frame->due);
		return;
	}

	for (to = ports; to < ports_end; to++) {
		struct frame *copy;

		if (to == from || !to->ifindex)
			continue;

		copy = frame_new(&frame->offload, frame->data, frame->len);
		shaper_put(&to->shaper[IN], copy, frame->due);
	}
	free(frame);
}

static void transmit(struct frame *frame, const struct port *to)
{
	packet_send(frame, to->ifindex);
	free(frame);
}

/* Passes the frames that are due to @pass. Returns when the next one is due. */
static int64_t drain(enum direction direction, int64_t now,
		     void (*pass)(struct frame *frame, const struct port *port))
{
	int64_t next = NEVER;

	for (struct port *port = ports; port < ports_end; port++) {
		struct shaper *shaper = &port->shaper[direction];

		while (shaper_due(shaper) <= now)
			pass(shaper_get(shaper), port);
		next = MIN(next, shaper_due(shaper));
	}
	return next;
}

/* Moves frames. Returns when the next one is due, or NEVER. */
int64_t switch_run(void)
{
	int64_t now, next_out, next_in;

	for (int i = 0; i < RECEIVE_BATCH; i++) {
		int ifindex;
		struct frame *frame = packet_receive(&ifindex);

		if (!frame)
			break;
		receive(frame, ifindex, ns_now(CLOCK_MONOTONIC));
	}

	now = ns_now(CLOCK_MONOTONIC);
	next_out = drain(OUT, now, forward);
	next_in = drain(IN, now, transmit);
	return MIN(next_out, next_in);
}
