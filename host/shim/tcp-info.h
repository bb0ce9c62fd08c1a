/* SPDX-License-Identifier: GPL-2.0-only */
/* The statistics of a TCP socket. The C library's struct tcp_info lacks the newer members. */
#ifndef HOST_SHIM_TCP_INFO_H
#define HOST_SHIM_TCP_INFO_H

#include <linux/types.h>

struct kernel_tcp_info {
	__u32 tcpi_rtt;
	__u32 tcpi_min_rtt;
	__u32 tcpi_data_segs_out;
	__u32 tcpi_total_retrans;
	__u32 tcpi_notsent_bytes;
	__u32 tcpi_unacked;
	__u32 tcpi_snd_mss;
	__u64 tcpi_bytes_acked;
};

/* A figure that the running kernel does not report is 0. */
void tcp_info_read(int fd, struct kernel_tcp_info *info);

#endif /* HOST_SHIM_TCP_INFO_H */
