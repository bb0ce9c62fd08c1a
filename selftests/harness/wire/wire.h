/* SPDX-License-Identifier: GPL-2.0-only */
/* The parts of the network emulator. It has one thread. Times are ns of CLOCK_MONOTONIC. */
#ifndef SELFTESTS_WIRE_H
#define SELFTESTS_WIRE_H

#include <linux/virtio_net.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/util/nanoseconds.h"

#define MAX_HOSTS	254
#define NEVER		INT64_MAX

/* frame.c */

/**
 * struct frame - an Ethernet frame; free() releases it
 * @queue: its place in a shaper
 * @due: when it leaves that shaper
 * @len: the length of @data
 * @offload: the checksum and the segmentation that the sender has left to its device
 * @data: follows @offload directly, as the packet socket expects
 */
struct frame {
	STAILQ_ENTRY(frame) queue;
	int64_t due;
	size_t len;
	struct virtio_net_hdr offload;
	uint8_t data[];
};

struct frame *frame_new(const void *offload, const void *data, size_t len);
bool frame_is_tcp(const struct frame *frame);
bool frame_has_segments(const struct frame *frame);
struct frame *frame_segment(const struct frame *whole, unsigned int index);

/* shaper.c */

enum setting { DELAY_MS, JITTER_MS, LOSS_PERCENT, TCP_LOSS_PERCENT, RATE_MBIT, SETTINGS };

/**
 * struct shaper - one direction of one host's link
 * @frames: the frames in flight, oldest first
 * @setting: 0 turns an impairment off
 * @base_delay_ms: is added to the delay
 * @busy_until: when the rate limit has passed all @frames
 * @random: the state of its random numbers
 */
struct shaper {
	STAILQ_HEAD(, frame) frames;
	double setting[SETTINGS];
	double base_delay_ms;
	int64_t busy_until;
	uint64_t random;
};

void shaper_init(struct shaper *shaper, double base_delay_ms, uint64_t seed);
void shaper_put(struct shaper *shaper, struct frame *frame, int64_t now);
int64_t shaper_due(const struct shaper *shaper);
struct frame *shaper_get(struct shaper *shaper);

/* packet.c */

int packet_open(void);
struct frame *packet_receive(int *ifindex);
void packet_send(const struct frame *frame, int ifindex);
unsigned int packet_overruns(void);

/* switch.c */

/* As seen from the host */
enum direction { IN, OUT, DIRECTIONS };

void switch_init(double delay_ms);
void switch_set(unsigned int host, enum direction direction, enum setting setting, double value);
void switch_find_ports(void);
int64_t switch_run(void);

#endif /* SELFTESTS_WIRE_H */
