// SPDX-License-Identifier: GPL-2.0-only
/* TCP_INFO. It is apart from sock.c, because <linux/tcp.h> conflicts with <netinet/tcp.h>. */
#include <netinet/in.h>
#include <linux/tcp.h>

#include "tcp-info.h"

void tcp_info_read(int fd, struct kernel_tcp_info *info)
{
	struct tcp_info all = { };

	getsockopt(fd, IPPROTO_TCP, TCP_INFO, &all, &(socklen_t){ sizeof(all) });

	info->tcpi_rtt = all.tcpi_rtt;
	info->tcpi_min_rtt = all.tcpi_min_rtt;
	info->tcpi_data_segs_out = all.tcpi_data_segs_out;
	info->tcpi_total_retrans = all.tcpi_total_retrans;
	info->tcpi_notsent_bytes = all.tcpi_notsent_bytes;
	info->tcpi_unacked = all.tcpi_unacked;
	info->tcpi_snd_mss = all.tcpi_snd_mss;
	info->tcpi_bytes_acked = all.tcpi_bytes_acked;
}
