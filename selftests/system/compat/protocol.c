// SPDX-License-Identifier: GPL-2.0-only
/* protocol RING...: prints the protocol version that this host uses on each ring */
#include <err.h>
#include <stdio.h>
#include <string.h>

#include "selftests/lib/rig.h"

int main(int argc, char **argv)
{
	for (int i = 1; i < argc; i++) {
		struct rig_member m;
		int ret = rig_join(&m, argv[i], DMRING_ATTACH_SEND_ONLY);

		if (ret)
			errx(1, "cannot attach to ring \"%s\": %s", argv[i], strerror(-ret));

		printf("%u%c", m.group->protocol, i + 1 < argc ? ' ' : '\n');
		rig_leave(&m);
	}
	return 0;
}
