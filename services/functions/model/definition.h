/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parsing and storing of a function's definition, from a command line or from functions.d */
#ifndef FUNCTIONS_MODEL_DEFINITION_H
#define FUNCTIONS_MODEL_DEFINITION_H

#include "common/cli/args.h"
#include "batch.h"

/*
 * A parsed definition. It owns @name and the JSON objects of both records.
 * @address: @revision.address, parsed
 */
struct definition {
	char *name;
	struct function_spec function;
	struct revision revision;
	struct prefix address;
};

/* The options of a definition for help and completion, built from the field descriptors */
const struct arg_spec *definition_options(void);

/* Parses "FUNCTION [OPTIONS] -- COMMAND...". Returns NULL after reporting a usage error. */
struct definition *definition_parse(struct args *w);
void definition_free(void *definition);

/* The format of a message, with a node ID and a host name */
#define AGENT_TOO_OLD \
	"the agent of host %u (%s) is too old; upgrade dmring there, and restart ringd-functions"

/* Returns NULL if all agents support the options of the offer, or else a message to be freed. */
char *definition_check_agents(const struct definition *d, const struct model *m);

/* Creates or replaces the function. A stopped function starts again. */
void definition_store(const struct definition *d, struct batch *b);

/* Stops the existing function @name, and keeps its definition. */
void definition_stop(const char *name, struct batch *b);

/*
 * Starts a rolling update of the existing function @name to a copy of its target revision.
 * @generation must be new and not 0: it gives the copy its own hash.
 */
void definition_restart(const char *name, __u64 generation, struct batch *b);

#endif /* FUNCTIONS_MODEL_DEFINITION_H */
