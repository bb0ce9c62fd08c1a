/* SPDX-License-Identifier: GPL-2.0-only */
/* A mock of the timer of common/util/linger.h, which libFuzzer needs to detect hangs */
#ifndef SELFTESTS_FUZZ_MOCK_ALARM_H
#define SELFTESTS_FUZZ_MOCK_ALARM_H

#include <sys/time.h>

int __real_setitimer(int which, const struct itimerval *to, struct itimerval *old);

/* Only libFuzzer's interval has whole seconds. */
int __wrap_setitimer(int which, const struct itimerval *to, struct itimerval *old)
{
	return to->it_interval.tv_sec ? __real_setitimer(which, to, old) : 0;
}

#endif /* SELFTESTS_FUZZ_MOCK_ALARM_H */
