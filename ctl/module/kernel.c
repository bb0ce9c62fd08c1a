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

/*
 * A connection closes the device when its ring is deleted, and opens it for a moment at each
 * attempt to return. So this retries often, and for as long as the users become fewer.
 */
static int unload(void)
{
	char text[VALUE_SIZE];
	int users, fewest = INT_MAX;
	__s64 deadline = -1;

	while (syscall(SYS_delete_module, "dmring", O_NONBLOCK)) {
		if (errno != EWOULDBLOCK)
			return -errno;

		users = atoi(system_read(MODULE_DIR "/refcnt", text));
		if (users < fewest) {
			fewest = users;
			deadline = stop_deadline(IDLE_NS);
		}
		if (!stop_ms_left(deadline))
			return -EWOULDBLOCK;
		usleep(RETRY_US);
	}
	return 0;
}

static dev_t device_number(void)
{
	struct stat st;

	return stat(DEVICE, &st) ? 0 : st.st_rdev;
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

static int unload_and_load(const char **options)
{
	dev_t device = device_number();
	int err = unload();

	if (err == -EWOULDBLOCK) {
		holders_log(device);
		log_err("cannot unload the module: it is in use; stop those processes, and repeat the command");
		return STATUS_FAILED;
	}
	if (err)
		return log_err("cannot unload the module: %s", strerror(-err));

	if (load_installed(options))
		return STATUS_FAILED;
	if (device_number() != device)
		log_info(DEVICE " has a new device number; restart the containers that use it");
	return STATUS_OK;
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

int kernel_replace(const char *options)
{
	char (*values)[VALUE_SIZE];
	glob_t files = { 0 };
	int status;
	size_t i;

	glob(MODULE_DIR "/parameters/*", 0, NULL, &files);
	values = must_alloc((files.gl_pathc + 1) * sizeof(*values));
	for (i = 0; i < files.gl_pathc; i++)
		system_read(files.gl_pathv[i], values[i]);

	status = unload_and_load(&options);
	for (i = 0; i < files.gl_pathc; i++)
		status |= restore_parameter(files.gl_pathv[i], values[i], options);

	free(values);
	globfree(&files);
	return status;
}
