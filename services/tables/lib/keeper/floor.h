/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: the floor, a small file beside a keeper's file
 *
 * It stays when the other file is deleted or put back from a backup. The keeper then knows that it
 * has lost data, and which versions were used. It is overwritten in place, even on a full disk.
 */
#ifndef LIBDMRING_TABLE_KEEPER_FLOOR_H
#define LIBDMRING_TABLE_KEEPER_FLOOR_H

#include "../rules/duty.h"
#include "file.h"

#define DMT_FLOOR_SUFFIX	".floor"

/* Both return 0, or -errno with a message in f->why. */
int dmt_floor_read(struct dmt_file *f, struct dmt_floor *floor);
/* Without @sync, it outlasts the keeper, but perhaps not a power failure. */
int dmt_floor_write(struct dmt_file *f, const struct dmt_floor *floor, bool sync);

#endif /* LIBDMRING_TABLE_KEEPER_FLOOR_H */
