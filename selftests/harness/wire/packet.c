// SPDX-License-Identifier: GPL-2.0-only
/*
 * One packet socket for all devices of the network namespace
 *
 * It receives through a mapped ring. A socket buffer would hold only three large frames, because
 * the root of a user namespace cannot exceed net.core.rmem_max.
 */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "wire.h"

#define SLOT_BYTES	(65 << 10)
#define BLOCK_BYTES	(1024 << 10)
#define BLOCKS		128
#define SLOTS_PER_BLOCK	(BLOCK_BYTES / SLOT_BYTES)
#define SLOTS		(BLOCKS * SLOTS_PER_BLOCK)

static int sock;
static uint8_t *ring;
static unsigned int next_slot;

static void set_option(int name, const void *value, size_t size)
{
	if (setsockopt(sock, SOL_PACKET, name, value, size))
		err(1, "cannot set option %d of the packet socket", name);
}

/* Returns the socket, for poll(). */
int packet_open(void)
{
	const struct tpacket_req layout = { BLOCK_BYTES, BLOCKS, SLOT_BYTES, SLOTS };
	const int on = 1, version = TPACKET_V2;

	sock = socket(AF_PACKET, SOCK_RAW, htons(ETH_P_ALL));
	if (sock < 0)
		err(1, "cannot open a packet socket; use selftests/harness/native/run");

	set_option(PACKET_IGNORE_OUTGOING, &on, sizeof(on));
	set_option(PACKET_VNET_HDR, &on, sizeof(on));
	set_option(PACKET_VERSION, &version, sizeof(version));
	set_option(PACKET_RX_RING, &layout, sizeof(layout));

	ring = mmap(NULL, BLOCKS * BLOCK_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, sock, 0);
	if (ring == MAP_FAILED)
		err(1, "cannot map the receive ring");

	return sock;
}

/* Returns a new frame and stores its device in @ifindex, or returns NULL if none is waiting. */
struct frame *packet_receive(int *ifindex)
{
	uint8_t *block = ring + next_slot / SLOTS_PER_BLOCK * BLOCK_BYTES;
	uint8_t *slot = block + next_slot % SLOTS_PER_BLOCK * SLOT_BYTES, *data;
	struct tpacket2_hdr *header = (void *)slot;
	struct sockaddr_ll *from = (void *)(slot + TPACKET_ALIGN(sizeof(*header)));
	struct frame *frame;

	/* Pairs with the write barrier in the kernel's tpacket_rcv(). */
	if (!(__atomic_load_n(&header->tp_status, __ATOMIC_ACQUIRE) & TP_STATUS_USER))
		return NULL;

	data = slot + header->tp_mac;
	frame = frame_new(data - sizeof(frame->offload), data, header->tp_snaplen);
	*ifindex = from->sll_ifindex;

	/* Pairs with the read barrier in the kernel's __packet_get_status(). */
	__atomic_store_n(&header->tp_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
	next_slot = (next_slot + 1) % SLOTS;
	return frame;
}

void packet_send(const struct frame *frame, int ifindex)
{
	struct sockaddr_ll to = { .sll_family = AF_PACKET, .sll_ifindex = ifindex };
	size_t len = sizeof(frame->offload) + frame->len;

	memcpy(&to.sll_protocol, frame->data + 2 * ETH_ALEN, sizeof(to.sll_protocol));
	if (sendto(sock, &frame->offload, len, 0, (void *)&to, sizeof(to)) >= 0)
		return;

	/* Tests delete a port, take it down or lower its MTU. A real switch drops the frame too. */
	if (errno != ENXIO && errno != ENETDOWN && errno != ENOBUFS && errno != EMSGSIZE)
		err(1, "cannot send %zu bytes on device %d", frame->len, ifindex);
}

/* Returns how many frames were lost because the receive ring was full. */
unsigned int packet_overruns(void)
{
	struct tpacket_stats stats;
	socklen_t size = sizeof(stats);

	if (getsockopt(sock, SOL_PACKET, PACKET_STATISTICS, &stats, &size))
		err(1, "cannot read the statistics of the packet socket");

	return stats.tp_drops;
}
