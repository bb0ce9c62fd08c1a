// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl module reload": replacing the loaded module */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/util/signals.h"
#include "health/health.h"
#include "reload.h"

#define MODPROBE	"/sbin/modprobe"
#define INSMOD		"/sbin/insmod"
#define RETRY_US	2000
#define IDLE_NS		3000000000LL	/* for the next user of the module to close it */

/* The kernel checks a module's signature and version before it finds the name in use. */
static int check_accepted(char *file)
{
	int status = STATUS_OK;
	char *text;
	bool ok;

	text = capture_output((char *[]){ INSMOD, file, NULL }, &ok);
	if (!ok && !strstr(text, strerror(EEXIST)))
		status = log_err("the kernel rejects the installed module: %s", text);

	free(text);
	return status;
}

/* modprobe's last line is "insmod FILE OPTIONS". */
int kernel_check(char **options)
{
	static const char * const argv[] = {
		MODPROBE, "--show-depends", "--ignore-install", "dmring", NULL
	};
	char file[PATH_MAX];
	bool ok;

	*options = capture_output((char *const *)argv, &ok);
	if (!ok || sscanf(strrchr(*options, '\n') ?: *options, " insmod %4095s", file) != 1)
		return log_err("no module is installed for this kernel; see \"dkms status\": %s",
			       *options);

	return check_accepted(file);
}

dev_t kernel_device(void)
{
	struct stat st;

	return stat(DEVICE, &st) ? 0 : st.st_rdev;
}

/* The gate is itself a user, so it has to open just before the attempt. */
static int try_unload(int *gate)
{
	if (*gate >= 0)
		close(*gate);
	*gate = -1;

	if (!syscall(SYS_delete_module, "dmring", O_NONBLOCK))
		return 0;
	if (errno != EWOULDBLOCK)
		return -errno;

	*gate = gate_close();
	return -EWOULDBLOCK;
}

static int count_users(int gate)
{
	char text[VALUE_SIZE];

	return atoi(system_read(MODULE_DIR "/refcnt", text)) - (gate >= 0);
}

/* Retries for as long as the users become fewer. Returns 0 or a negative errno. */
static int unload_when_unused(int *gate)
{
	int users, fewest = INT_MAX, err;
	__s64 deadline = -1;

	do {
		users = count_users(*gate);
		err = users > 0 ? -EWOULDBLOCK : try_unload(gate);
		if (users < fewest) {
			fewest = users;
			deadline = stop_deadline(IDLE_NS);
		}
		usleep(RETRY_US);
	} while (err == -EWOULDBLOCK && stop_ms_left(deadline));
	return err;
}

static bool may_wait_longer(dev_t device, __s64 deadline)
{
	if (stop_ms_left(deadline) && !stop_requested())
		return !holders_check_progress(device);

	holders_log(device);
	return false;
}

static int unload_behind_gate(dev_t device, __s64 timeout)
{
	__s64 deadline = stop_deadline(timeout);
	int gate = -1, err;

	/* A gateway's monitor closes its descriptor only when the gateway has opened a new one. */
	err = unload_when_unused(&gate);
	if (err == -EWOULDBLOCK && gate < 0)
		gate = gate_close();

	while (err == -EWOULDBLOCK) {
		err = unload_when_unused(&gate);
		if (err == -EWOULDBLOCK && !may_wait_longer(device, deadline))
			break;
	}
	if (gate >= 0)
		close(gate);

	if (err == -EWOULDBLOCK)
		return log_err("cannot unload the module: it is in use");
	return err ? log_err("cannot unload the module: %s", strerror(-err)) : STATUS_OK;
}

/* No check can try modprobe's options before the old module is gone. *@options: those in effect */
static int load_installed(const char **options)
{
	if (!RUN(MODPROBE, "--", "dmring"))
		return STATUS_OK;

	if (RUN(MODPROBE, "--config=/dev/null", "dmring")) {
		log_err("cannot load the module; see \"dmesg\", and install a module that works");
		return STATUS_FAILED;
	}

	*options = "";
	log_err("the module rejects its options in /etc/modprobe.d, and runs without them; see \"dmesg\"");
	return STATUS_FAILED;
}

static int unload_and_load(const char **options, __s64 timeout)
{
	dev_t device = kernel_device();
	int status = unload_behind_gate(device, timeout);

	if (!status)
		status = load_installed(options);
	status |= gate_restore_node();

	if (!status && kernel_device() != device)
		log_info(DEVICE " has a new device number; restart the containers that use it");
	return status;
}

/* The installed module may lack the parameter. */
static int restore_parameter(const char *path, const char *value, const char *options)
{
	int fd, status = STATUS_OK;

	if (strstr(options, strrchr(path, '/') + 1) || access(path, F_OK))
		return STATUS_OK;

	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || write(fd, value, strlen(value)) < 0)
		status = log_err("cannot set %s to %s again: %m", path, value);
	if (fd >= 0)
		close(fd);
	return status;
}

int kernel_replace(const char *options, __s64 timeout)
{
	char (*values)[VALUE_SIZE];
	glob_t files = { 0 };
	int status;
	size_t i;

	glob(MODULE_DIR "/parameters/*", 0, NULL, &files);
	values = must_alloc((files.gl_pathc + 1) * sizeof(*values));
	for (i = 0; i < files.gl_pathc; i++)
		system_read(files.gl_pathv[i], values[i]);

	status = unload_and_load(&options, timeout);
	for (i = 0; i < files.gl_pathc; i++)
		status |= restore_parameter(files.gl_pathv[i], values[i], options);

	free(values);
	globfree(&files);
	return status;
}
