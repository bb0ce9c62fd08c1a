// SPDX-License-Identifier: GPL-2.0-or-later
/* The screen, the keys and the signals of "ringctl top" */
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "top.h"

/* The alternate screen, without a cursor and without wrapping */
#define ENTER		"\033[?1049h\033[?25l\033[?7l"
#define LEAVE		"\033[m\033[?7h\033[?25h\033[?1049l"
#define HOME		"\033[H"
#define DEFAULT_ROWS	24
#define DEFAULT_COLUMNS	80
#define SLICE_MS	100	/* a signal just before poll() is seen after this time */
#define GRACE_SLICES	10	/* for a blocked terminal, after a signal */
#define WRITE_SIZE	256	/* a terminal that is writable takes so many bytes at once */

static atomic_bool must_quit, must_suspend, must_redraw, was_stopped;	/* set by signals */
static struct termios saved;
static bool has_keys;	/* stdin is in raw mode, and @saved has its earlier mode */

bool terminal_is_usable(void)
{
	const char *name = getenv("TERM");

	return isatty(STDOUT_FILENO) && !(name && !strcmp(name, "dumb"));
}

static void note_signal(int signo)
{
	if (signo == SIGWINCH)
		must_redraw = true;
	else if (signo == SIGTSTP)
		must_suspend = true;
	else if (signo == SIGCONT)
		was_stopped = true;
	else
		must_quit = true;
}

/* Without SA_RESTART, so that a signal ends a blocked write. */
static void catch_signals(void)
{
	static const int signals[] = {
		SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT, SIGWINCH, 0
	};
	const struct sigaction action = { .sa_handler = note_signal };

	for (const int *signo = signals; *signo; signo++)
		sigaction(*signo, &action, NULL);
}

/* Waits while the terminal is blocked, but not for long after a signal. */
static void write_all(const char *text, size_t len)
{
	struct pollfd out = { .fd = STDOUT_FILENO, .events = POLLOUT };
	int slices = 0;
	ssize_t n;

	while (len && slices < GRACE_SLICES) {
		if (poll(&out, 1, SLICE_MS) <= 0) {
			slices += must_quit || must_suspend;
			continue;
		}

		n = write(STDOUT_FILENO, text, len < WRITE_SIZE ? len : WRITE_SIZE);
		if (n < 0 && errno != EINTR && errno != EAGAIN) {
			must_quit = true;
			return;
		}
		text += n > 0 ? n : 0;
		len -= n > 0 ? n : 0;
	}
}

static void take_terminal(void)
{
	struct termios raw = saved;

	raw.c_lflag &= ~(ICANON | ECHO);
	raw.c_cc[VMIN] = 1;
	raw.c_cc[VTIME] = 0;
	if (has_keys)
		tcsetattr(STDIN_FILENO, TCSANOW, &raw);
	write_all(ENTER, strlen(ENTER));
}

void terminal_enter(void)
{
	/* In the background, this stops the process. Until then, the shell has its own mode. */
	while (tcdrain(STDOUT_FILENO) && errno == EINTR && !must_quit)
		;

	catch_signals();
	has_keys = !tcgetattr(STDIN_FILENO, &saved);
	take_terminal();
}

void terminal_leave(void)
{
	write_all(LEAVE, strlen(LEAVE));
	if (has_keys)
		tcsetattr(STDIN_FILENO, TCSANOW, &saved);
}

void terminal_suspend(void)
{
	terminal_leave();
	must_suspend = false;
	signal(SIGTSTP, SIG_DFL);
	raise(SIGTSTP);

	terminal_enter();
	was_stopped = false;
}

static void read_keys(void)
{
	char keys[64];
	ssize_t n = read(STDIN_FILENO, keys, sizeof(keys));

	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n <= 0 || memchr(keys, 'q', n) || memchr(keys, 'Q', n))
		must_quit = true;
	must_redraw = true;
}

enum terminal_event terminal_wait(int fd)
{
	struct pollfd at[] = {
		{ .fd = has_keys ? STDIN_FILENO : -1, .events = POLLIN },
		{ .fd = fd, .events = POLLIN },
	};

	if (!must_quit && poll(at, 2, SLICE_MS) > 0 && at[0].revents)
		read_keys();
	if (must_quit)
		return TERMINAL_QUIT;
	if (must_suspend)
		return TERMINAL_SUSPEND;

	/* After SIGSTOP, the shell may have reset the terminal. */
	if (was_stopped) {
		was_stopped = false;
		must_redraw = true;
		take_terminal();
	}
	if (!must_redraw)
		return TERMINAL_NONE;
	must_redraw = false;
	return TERMINAL_REDRAW;
}

void terminal_draw(struct json_object *report)
{
	struct winsize size = { 0 };
	char *text = NULL;
	size_t len;
	FILE *to = open_memstream(&text, &len);

	if (!to)
		return;

	ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
	fputs(HOME, to);
	text_print(to, report, size.ws_row ?: DEFAULT_ROWS, size.ws_col ?: DEFAULT_COLUMNS);
	if (!fclose(to))
		write_all(text, len);
	free(text);
}
