/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Output: a table during the run, and JSON at the end
 */
#ifndef BENCH_REPORT_H
#define BENCH_REPORT_H

#include "bench.h"

/**
 * struct bench_result - result of a case
 * @c: the case
 * @median: time per message (ns or instructions)
 * @spread: (largest - smallest) / median of the repetitions
 */
struct bench_result {
	struct bench_case c;
	double median;
	double spread;
};

void bench_report_head(void);
/* @base: the same case on seqpacket, NULL when not measured */
void bench_report_line(const struct bench_result *r, const struct bench_result *base);

const struct bench_result *bench_same(const struct bench_result *all, int n,
				      const struct bench_case *c, const char *transport);

/* 0 or -errno */
int bench_report_json(const struct bench_result *all, int n);

/**
 * struct bench_samples - samples of one interval
 * @name: what is measured
 * @from: the event that starts the interval, or NULL if @name implies it
 * @ns: the samples
 * @n: number of samples
 */
struct bench_samples {
	const char *name;
	const char *from;
	__u64 *ns;
	unsigned int n;
};

/* Allocate space for @most samples in each of @count sets. Returns 0 or -errno. */
int bench_samples_alloc(struct bench_samples *sets, int count, size_t most);

static inline void bench_sample(struct bench_samples *s, __u64 ns)
{
	s->ns[s->n++] = ns;
}

/* Sort the samples and return the @p-th percentile (ns), or 0 if there are none. */
__u64 bench_percentile(struct bench_samples *s, unsigned int p);

/* The same in two steps, with a resolution of 0.1 % */
void bench_sort(struct bench_samples *s);
__u64 bench_permille(const struct bench_samples *s, unsigned int p);

/* Sort @n times and return the median. */
double bench_median(double *times, unsigned int n);

struct json_object;
/* Name, start event and percentiles. The caller owns the object. */
struct json_object *bench_samples_json(struct bench_samples *s);

/* Write @obj to @path, unless that is NULL, and release @obj. Returns 0 or -errno. */
int bench_write_json(const char *path, struct json_object *obj);

#endif /* BENCH_REPORT_H */
