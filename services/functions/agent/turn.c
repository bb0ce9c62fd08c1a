// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The turn to restart an instance that is down
 *
 * A cause that all instances share, such as a slow database, makes their health checks fail
 * together. So an agent kills such an instance only while it holds the function's turn. The turn is
 * a lease, which ends with its agent.
 */
#include "agent.h"

bool turn_take(struct batch *b, const char *function, __u32 node, unsigned int number)
{
	g_autofree char *key = g_strconcat(KEY_TURN, function, NULL);
	const struct entry *e = model_entry(b->model, "%s", key);
	const struct turn turn = { .node = node, .instance = number };

	if (e)
		return e->turn.node == node && e->turn.instance == number;

	batch_depend(b, key);
	batch_lease(b, record_encode(schema_turn, &turn), "%s", key);
	return false;
}

void turn_release(struct batch *b, __u32 node,
		  bool (*needed)(const char *function, unsigned int number))
{
	const struct entry *e = NULL;

	while ((e = model_next(b->model, KEY_TURN, e)))
		if (e->turn.node == node && !needed(e->key + strlen(KEY_TURN), e->turn.instance))
			batch_swap(b, NULL, "%s", e->key);
}
