// SPDX-License-Identifier: GPL-2.0-only
/*
 * State files: stored state is loaded again. A file that is damaged, truncated, of another ring or
 * of a later version is rejected and kept. A full disk leaves the previous file intact.
 */
#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include <sodium.h>

#include "common/util/log.h"
#include "services/ringd/state/state.h"
#include "../../lib/kself.h"

static char dir[] = "/tmp/dmring-state.XXXXXX";
static char errbuf[ERRMSG_SIZE];
static struct state_dir state;
static char state_path[sizeof(dir) + sizeof("/fleet.state")];

static struct persistent_state sample_state(u32 promised)
{
	struct persistent_state m = { .id = 7, .cluster_id = 9, .node = 2, .promised = promised };

	m.view = (struct dmring_view){
		.number = 5, .quorum = true, .count = 3, .self = 1, .node = { 1, 2, 3 },
		.inc = { 11, 22, 33 },
	};
	return m;
}

static size_t get(const char *name, char *text, size_t size)
{
	int fd = openat(state.fd, name, O_RDONLY);
	ssize_t len = read(fd, text, size);

	close(fd);
	return len > 0 ? len : 0;
}

static void put(const char *name, const char *text, size_t len)
{
	int fd = openat(state.fd, name, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	CHECK(write(fd, text, len) == (ssize_t)len);
	close(fd);
}

static bool is_rejected(const char *expected)
{
	struct persistent_state m;

	errbuf[0] = '\0';
	if (state_load(&state, "fleet", &m, NULL, errbuf) && strstr(errbuf, expected) &&
	    strstr(errbuf, state_path))
		return true;
	printf("# \"%s\" expected, got: %s\n", expected, errbuf);
	return false;
}

TEST(stored_state_is_loaded_again)
{
	struct persistent_state m = sample_state(3), again;
	char text[1024] = "";

	CHECK(state_load(&state, "fleet", &again, NULL, errbuf) == -ENOENT);
	CHECK(!state_store(&state, "fleet", &m, NULL, errbuf));
	CHECK(!state_load(&state, "fleet", &again, NULL, errbuf));
	CHECK(again.id == 7 && again.promised == 3 && again.view.inc[2] == 33);
	CHECK(get("fleet.state", text, sizeof(text)) && !memcmp(text, "dmring-state 1 ", 15));
	CHECK(again.view.self == 1 && !again.voters.count && !again.obsolete);
	m.voters = (struct voters){ 3, { 1, 2, 7 } };
	m.obsolete = 1ULL << 63;
	CHECK(!state_store(&state, "fleet", &m, NULL, errbuf));
	CHECK(!state_load(&state, "fleet", &again, NULL, errbuf) && again.obsolete == m.obsolete);
	CHECK(get("fleet.state", text, sizeof(text)) && !memcmp(text, "dmring-state 2 ", 15));
	CHECK(voters_same(&again.voters, &m.voters));
	CHECK(strstr(text, "\nfill-voter 1\nfill-voter 2\nfill-voter 7\n"));
}

TEST(a_damaged_truncated_or_foreign_file_is_rejected)
{
	struct persistent_state other = sample_state(3);
	char text[4096];
	size_t len, i;

	other.voters = (struct voters){ 3, { 1, 2, 7 } };
	other.obsolete = 1ULL << 63;
	CHECK(!state_store(&state, "fleet", &other, NULL, errbuf));
	len = get("fleet.state", text, sizeof(text));
	CHECK(len > 100);
	for (i = 0; i < len; i++) {
		put("fleet.state", text, i);
		CHECK(is_rejected(strchr(text, '\n') - text < (long)i ? "is truncated" :
				  "is not a ringd state file"));
	}
	for (i = 0; i < len; i++) {
		text[i] ^= 1;
		put("fleet.state", text, len);
		CHECK(is_rejected(""));
		text[i] ^= 1;
	}
	put("fleet.state", text, len);
	put("other.state", text, len);
	CHECK(state_load(&state, "other", &other, NULL, errbuf) == -EINVAL);
	CHECK(strstr(errbuf, "other.state belongs to another ring, \"fleet\""));
	text[strlen("dmring-state ")] = '3';
	put("fleet.state", text, len);
	CHECK(is_rejected("format version 3"));
}

/* A file size limit of a few bytes simulates a full disk. */
TEST(a_full_disk_leaves_the_previous_file_intact)
{
	struct rlimit few = { .rlim_cur = 10, .rlim_max = RLIM_INFINITY }, all = few;
	struct persistent_state m = sample_state(3), again;

	CHECK(!state_store(&state, "fleet", &m, NULL, errbuf));
	m.promised = 4;
	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &few);
	CHECK(state_store(&state, "fleet", &m, NULL, errbuf) == -EFBIG);
	all.rlim_cur = RLIM_INFINITY;
	setrlimit(RLIMIT_FSIZE, &all);
	CHECK(strstr(errbuf, "cannot write ") && strstr(errbuf, state_path));
	CHECK(!state_load(&state, "fleet", &again, NULL, errbuf) && again.promised == 3);
	CHECK(faccessat(state.fd, "fleet.new", F_OK, 0));
	CHECK(!state_store(&state, "fleet", &m, NULL, errbuf));
	CHECK(!state_load(&state, "fleet", &again, NULL, errbuf));
	CHECK(again.promised == 4);
}

TEST(the_addresses_of_other_hosts_are_saved)
{
	static struct hosts hosts, again;
	struct persistent_state m = sample_state(3);
	int i;

	addr_set_v4(&hosts_get(&hosts, 1)->contact.at, (struct in_addr){ htonl(INADDR_LOOPBACK) });
	addr_set_v6(&hosts_get(&hosts, 3)->contact.at, in6addr_loopback, 0);
	hosts_get(&hosts, 4);
	for (i = 0; i < 2; i++)
		addr_set_port(&hosts.of[i].contact.at, htons(7700 + i));
	CHECK(!state_store(&state, "fleet", &m, &hosts, errbuf));
	CHECK(!state_load(&state, "fleet", &m, NULL, errbuf));
	CHECK(!state_load(&state, "fleet", &m, &again, errbuf) && again.count == 2);
	for (i = 0; i < 2; i++)
		CHECK(addr_same(&again.of[i].contact.at, &hosts.of[i].contact.at));
}

static int await_write(void)
{
	eventfd_t count;
	int err;

	while ((err = state_end_store(&state, "fleet", errbuf)) == -EINPROGRESS)
		eventfd_read(state.ended, &count);
	return err;
}

TEST(a_deletion_follows_the_write)
{
	struct persistent_state m = sample_state(3);

	state.ended = eventfd(0, 0);
	CHECK(state_begin_store(&state, "fleet", &m, NULL, errbuf) == -EINPROGRESS);
	state_forget(&state, "fleet");
	CHECK(!await_write() && state_load(&state, "fleet", &m, NULL, errbuf) == -ENOENT);
}

TEST(a_deletion_runs_in_the_background)
{
	struct persistent_state m = sample_state(3);
	eventfd_t count;

	state.ended = eventfd(0, EFD_NONBLOCK);
	CHECK(!state_store(&state, "fleet", &m, NULL, errbuf));
	state_forget(&state, "fleet");
	state_await_writes(&state);

	CHECK(!eventfd_read(state.ended, &count));
	CHECK(state_load(&state, "fleet", &m, NULL, errbuf) == -ENOENT);
}

TEST(a_second_ringd_cannot_use_the_same_directory)
{
	struct state_dir second;

	CHECK(state_open(&second, dir, errbuf) == -EBUSY);
	CHECK(strstr(errbuf, "is in use by another ringd"));
}

int main(int argc, char **argv)
{
	int status;

	if (sodium_init() < 0 || !mkdtemp(dir) || state_open(&state, dir, errbuf))
		return EXIT_FAILURE;
	snprintf(state_path, sizeof(state_path), "%s/fleet.state", dir);
	status = test_harness_run(argc, argv);
	unlinkat(state.fd, "fleet.state", 0);
	unlinkat(state.fd, "other.state", 0);
	rmdir(dir);
	return status;
}
