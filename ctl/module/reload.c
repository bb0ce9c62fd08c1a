// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * "ringctl module reload": an upgrade of the kernel module without a reboot
 *
 *	check -> finish the jobs -> drain -> stop the daemons -> delete the rings -> replace
 *	                              |             |                   |               |
 *	                              '-------------+-- on a failure ---+---------------+--> restore
 *
 * All checks come before the first change. After it, neither an error nor a signal skips the
 * restoration.
 */
#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <unistd.h>

#include "common/client/shutdown.h"
#include "common/health/health.h"
#include "common/health/probe.h"
#include "common/netlink/host.h"
#include "common/text/reload.h"
#include "common/util/signals.h"
#include "common/util/spawn.h"
#include "reload.h"

#define TIMEOUT_NS	120000000000LL
#define OR_FORCE	"; add \"force\" to reload anyway"

/*
 * @timeout: for each of the jobs, the drain, the unloading and the return (ns)
 * @abandons_jobs: waiting for them has failed. @options: see kernel_check()
 */
struct reload {
	__s64 timeout;
	bool force;
	bool abandons_jobs;
	struct daemons daemons;
	struct saved saved;
	struct shutdown_ring *joined;
	char *options;
};

static const struct arg_spec reload_options[] = {
	ARG("timeout", args_set_seconds, offsetof(struct reload, timeout),
	    .help = "for each of jobs, drain, unloading and return (default 2min)"),
	ARG("force", args_set_true, offsetof(struct reload, force),
	    .help = "go on if jobs remain, or a ring cannot be left or restored"),
	ARG("stop", args_set_text, offsetof(struct reload, daemons.stop), .value = "COMMAND",
	    .help = "without systemd: a shell command that stops ringd"),
	ARG("start", args_set_text, offsetof(struct reload, daemons.start), .value = "COMMAND",
	    .help = "and one that starts it in the background"),
	{ }
};

/* With "force", a holder may be one of the daemons, which replace() stops. */
static int check_unforced(const struct reload *r)
{
	int status;

	if (holders_check(kernel_device()))
		return log_err("the module is in use; nothing was changed");

	status = saved_check(&r->saved);
	for (const struct shutdown_ring *ring = r->joined; *ring->name; ring++)
		if (ring->is_needed)
			status = log_err("ring \"%s\" has no majority without this host",
					 ring->name);

	return status ? log_err("nothing was changed" OR_FORCE) : STATUS_OK;
}

static int check(struct reload *r)
{
	int status = kernel_check(&r->options);

	if (!status)
		status = daemons_find(&r->daemons);
	if (!status)
		status = saved_read(&r->saved);
	if (status)
		return status;

	r->joined = shutdown_list_rings();
	if (!r->joined)
		return STATUS_FAILED;
	return r->force ? STATUS_OK : check_unforced(r);
}

/* The drain of a ring includes its control ring, and the rings that are "like" it. */
static bool is_base(const struct ring *ring)
{
	const char *like = attr_find_str(ring->nest, DMRING_A_RING_LIKE);

	return !name_is_control(ring->name) && !(like && *like);
}

/* It takes another process, because "host drain" executes ringctl-run if there are functions. */
static int drain_ring(char *name, __s64 deadline, bool force)
{
	char path[PATH_MAX], timeout[VALUE_SIZE];
	char *self = spawn_find_program("ringctl", path);

	log_info("leaving ring \"%s\"", name);
	snprintf(timeout, sizeof(timeout), "%dms", stop_ms_left(deadline));
	return system_run((char *[]){ self, "host", "drain", name, "timeout", timeout,
				      force ? "force" : NULL, NULL }, false);
}

/* A host that the majority needs would wait in vain. */
static int drain(const struct reload *r)
{
	__s64 deadline = stop_deadline(r->timeout);
	const struct shutdown_ring *joined;
	int status = STATUS_OK;

	for (const struct ring *ring = r->saved.rings.first; ring; ring = ring->next) {
		joined = shutdown_find_ring(r->joined, ring->name);
		if (joined && !joined->is_needed && is_base(ring) && !stop_requested())
			status |= drain_ring(ring->name, deadline, r->abandons_jobs);
	}
	return status;
}

/* A handler may use any ring, so this precedes the first drain. Some rings are never drained. */
static int finish_jobs(struct reload *r)
{
	if (!host_jobs_finish(stop_deadline(r->timeout)))
		return STATUS_OK;

	if (r->force && !stop_requested()) {
		log_info("reloading without these jobs, which are lost");
		r->abandons_jobs = true;
		return STATUS_OK;
	}

	host_jobs_resume();
	return log_err("this host has unfinished jobs, and stays in service; " JOBS_REMEDY);
}

/* The daemons also stop after a failed drain, because only their restart cancels that drain. */
static int replace(const struct reload *r)
{
	int status = STATUS_OK;

	if (drain(r) && !r->force)
		status = log_err("this host cannot leave its rings cleanly" OR_FORCE);
	if (stop_requested()) {
		stop_consume();
		status = log_err("interrupted");
	}

	status |= daemons_stop(&r->daemons);
	if (!status && holders_check(kernel_device()))
		status = log_err("the module is in use; no ring was deleted");
	if (!status)
		status = saved_delete_rings(&r->saved);
	if (!status)
		status = kernel_replace(r->options, r->timeout);
	return status;
}

static int await_ready(const struct ring *ring, __s64 deadline)
{
	struct retry retry = retry_until(deadline);
	char why[ERRMSG_SIZE];

	while (probe_ready(request_dump, ring->name, why))
		if (!retry_pause(&retry, why))
			return log_err("this host is not ready: %s; see \"ringctl health\"", why);
	return STATUS_OK;
}

static int restore(const struct reload *r)
{
	int status = saved_restore(&r->saved);
	__s64 deadline;

	status |= host_jobs_resume();
	status |= daemons_start(&r->daemons);
	deadline = stop_deadline(r->timeout);
	status |= saved_restore_managed(&r->saved, deadline);

	for (const struct ring *ring = r->saved.rings.first; !status && ring; ring = ring->next)
		if (ring->managed)
			status = await_ready(ring, deadline);
	return status;
}

static int reload_locked(struct reload *r)
{
	char version[VALUE_SIZE];
	int status = check(r);

	if (!status)
		status = daemons_renew_gateways(&r->daemons);
	if (!status)
		status = finish_jobs(r);
	if (status)
		return status;

	status = replace(r);
	if (restore(r))
		return STATUS_FAILED;

	log_info("this host is back in service, with %s module %s", status ? "the" : "the reloaded",
		 system_read(MODULE_DIR "/version", version));
	return status;
}

/* The lock lasts until the process exits. */
static int lock(void)
{
	int fd = open(RELOAD_FILE, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return log_err("cannot create " RELOAD_FILE ": %m");
	if (flock(fd, LOCK_EX | LOCK_NB))
		return log_err("another \"ringctl module reload\" is running");
	return STATUS_OK;
}

static int check_caller(void)
{
	if (host_socket()) {
		log_err("DMRING_HOST selects dmring-host, which needs no module; restart the daemon instead");
		return STATUS_FAILED;
	}
	if (geteuid())
		return log_err("only root can reload the module");
	if (access(MODULE_DIR, F_OK))
		return log_err("the module is not loaded; run \"modprobe dmring\"");
	return STATUS_OK;
}

static int module_reload(struct args *w)
{
	struct reload r = { .timeout = TIMEOUT_NS };
	int status;

	if (args_parse(w, reload_options, &r))
		return STATUS_USAGE;
	if (!r.daemons.stop != !r.daemons.start)
		return args_error(w, "give both \"stop\" and \"start\", or neither");
	if (check_caller())
		return STATUS_FAILED;

	/* A lost SSH connection must not leave the host out of service. */
	signal(SIGHUP, SIG_IGN);
	stop_catch();
	if (lock())
		return STATUS_FAILED;

	status = reload_locked(&r);
	unlink(RELOAD_FILE);
	saved_free(&r.saved);
	free(r.joined);
	free(r.options);
	return status;
}

const struct verb module_verbs[] = {
	VERB("reload", "", module_reload, .options = reload_options,
	     .help = "Load the installed kernel module without a reboot: leave the rings,\n"
		     "replace the module, and restore the host. Connected programs return.",
	     .example = "ringctl module reload timeout 5min"),
	{ }
};
