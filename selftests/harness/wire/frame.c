// SPDX-License-Identifier: GPL-2.0-only
/*
 * Ethernet frames, and TCP segmentation
 *
 * A veth device passes up to 64 KiB of TCP as one frame. That keeps the emulator fast. Loss and
 * rate limits must act on the packets of a real link, so they need the frame's segments.
 */
#include <err.h>
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "wire.h"

struct frame *frame_new(const void *offload, const void *data, size_t len)
{
	struct frame *frame = malloc(sizeof(*frame) + len);

	if (!frame)
		err(1, "cannot allocate a frame");

	frame->len = len;
	memcpy(&frame->offload, offload, sizeof(frame->offload));
	memcpy(frame->data, data, len);
	return frame;
}

bool frame_is_tcp(const struct frame *frame)
{
	const struct ether_header *ether = (const void *)frame->data;
	const uint8_t *ip = frame->data + ETH_HLEN;

	if (frame->len < ETH_HLEN + sizeof(struct iphdr))
		return false;
	if (ether->ether_type == htons(ETHERTYPE_IPV6))
		return ip[offsetof(struct ip6_hdr, ip6_nxt)] == IPPROTO_TCP;

	return ether->ether_type == htons(ETHERTYPE_IP) &&
	       ip[offsetof(struct iphdr, protocol)] == IPPROTO_TCP;
}

bool frame_has_segments(const struct frame *frame)
{
	unsigned int type = frame->offload.gso_type & ~VIRTIO_NET_HDR_GSO_ECN;

	if (!(frame->offload.flags & VIRTIO_NET_HDR_F_NEEDS_CSUM))
		return false;

	return type == VIRTIO_NET_HDR_GSO_TCPV4 || type == VIRTIO_NET_HDR_GSO_TCPV6;
}

/* Subtracts @value from a one's complement sum in network byte order. */
static uint16_t sum_subtract(uint16_t sum, uint16_t value)
{
	uint32_t result = ntohs(sum) + (uint16_t)~value;

	return htons((result & 0xffff) + (result >> 16));
}

static void shorten_ip(struct frame *frame, size_t by)
{
	struct ip6_hdr *v6 = (void *)(frame->data + ETH_HLEN);
	struct iphdr *v4 = (void *)(frame->data + ETH_HLEN);

	if (v4->version == 6) {
		v6->ip6_plen = htons(ntohs(v6->ip6_plen) - by);
		return;
	}

	v4->tot_len = htons(ntohs(v4->tot_len) - by);
	v4->check = ~sum_subtract(~v4->check, by);
}

static struct tcphdr *tcp_header(const struct frame *frame)
{
	return (void *)(frame->data + frame->offload.csum_start);
}

static void shorten_tcp(struct frame *frame, size_t before, size_t after)
{
	struct tcphdr *tcp = tcp_header(frame);

	tcp->th_seq = htonl(ntohl(tcp->th_seq) + before);
	if (after)
		tcp->th_flags &= ~(TH_FIN | TH_PUSH);

	/* With checksum offload, this field holds the sum of the pseudo-header. */
	tcp->th_sum = sum_subtract(tcp->th_sum, before + after);
}

/* Returns a new frame with segment @index of @whole, or NULL after the last segment. */
struct frame *frame_segment(const struct frame *whole, unsigned int index)
{
	size_t headers = whole->offload.csum_start + 4 * tcp_header(whole)->th_off;
	size_t before = index * whole->offload.gso_size, payload = whole->len - headers, len;
	struct frame *segment;

	if (before >= payload)
		return NULL;

	len = MIN(whole->offload.gso_size, payload - before);
	segment = frame_new(&whole->offload, whole->data, headers + len);
	memcpy(segment->data + headers, whole->data + headers + before, len);
	segment->offload.gso_type = VIRTIO_NET_HDR_GSO_NONE;
	segment->offload.gso_size = 0;
	segment->offload.hdr_len = 0;

	shorten_ip(segment, payload - len);
	shorten_tcp(segment, before, payload - before - len);
	return segment;
}
