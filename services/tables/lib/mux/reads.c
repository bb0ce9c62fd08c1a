// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The waits of reads for a replica that lags
 *
 * A round serves all reads that had arrived when it began. It goes on if its own read is cancelled:
 * under load, the time that the oldest read has left would always be too short.
 */
#include <stdlib.h>

#include "mux.h"

struct read {
	struct dmt_job job;
	__u64 number;
};

int dmt_mux_catch_up(struct dmring_table_mux *mux, __u64 read)
{
	__u64 arrived;
	int ret;

	if (read <= mux->reads_served)
		return 0;

	arrived = __atomic_load_n(&mux->reads, __ATOMIC_SEQ_CST);
	ret = dmring_table_catch_up(mux->table, NULL, 0, -1);
	if (!ret)
		mux->reads_served = arrived;
	return ret;
}

static __s64 run_catch_up(struct dmt_job *job)
{
	return dmt_mux_catch_up(job->mux, caa_container_of(job, struct read, job)->number);
}

static void end_locked(struct dmt_job *job)
{
	free(caa_container_of(job, struct read, job));
}

int dmring_table_mux_catch_up(struct dmring_table_mux *mux, __u64 id)
{
	static const struct dmt_job_kind kind = {
		DMT_LANE_READ, DMT_DETACH, DMT_BEHIND_TEXT, run_catch_up, end_locked,
	};
	struct read *r = malloc(sizeof(*r));

	if (!r)
		return dmt_mux_no_memory();

	r->number = dmt_mux_new_read(mux);
	return dmt_job_start(mux, &r->job, &kind, id);
}
