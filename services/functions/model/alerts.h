/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Detection of lasting faults, which are stored as alerts in the table */
#ifndef FUNCTIONS_MODEL_ALERTS_H
#define FUNCTIONS_MODEL_ALERTS_H

#include "batch.h"
#include "layout.h"

#define GRACE_PERIOD_S	10		/* for a fault that may be transient */
#define ALERT_CONF_DIR	"functions.d"	/* alert name; not a valid function name */

/* Initialize with zeros. @pending: when each transient fault was first seen, by alert name */
struct alerts {
	GTree *pending;
};

/* Why functions.d cannot be applied, or NULL if all hosts agree. The caller frees the message. */
char *alerts_check_conf_dir(const struct layout *l);

/* These describe a rollback and a broken instance, or return NULL. The caller frees the message. */
char *alerts_check_update(const struct function *f);
char *alerts_check_instance(const struct instance *in);

/* Raises and clears alerts. */
void alerts_update(struct alerts *a, const struct layout *l, struct batch *b, double time);

/* Restarts all grace periods. */
void alerts_reset(struct alerts *a);

#endif /* FUNCTIONS_MODEL_ALERTS_H */
