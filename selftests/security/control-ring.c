// SPDX-License-Identifier: GPL-2.0-only
/*
 * Who sees the details of a control ring over netlink: queries, lists and events. Other rings
 * are public.
 *
 *	ring "fleet"      \  each with a peer, and with a member that	<-- ringctl and listeners of
 *	ring "fleet.run"  /  offers a service and has a status		    root, GROUP and OTHER
 */
#include <linux/genetlink.h>
#include <netinet/in.h>

#include <libmnl/libmnl.h>

#include "../lib/calls.h"

#define PUBLIC		"fleet"
#define CONTROL		"fleet.run"
#define GROUP		2000
#define OTHER		4000
#define AS_ROOT		""
#define AS_GROUP	"setpriv --reuid 3000 --regid 3000 --groups 1,2000,5000"
#define AS_OTHER	"setpriv --reuid 4000 --regid 4000 --clear-groups"
#define NO_NET_ADMIN	"setpriv --bounding-set=-net_admin,-sys_admin"
#define HIDDEN		"details of control ring \"" CONTROL "\""

static char output[16384];	/* stdout and stderr of the last ringctl */

/* Returns the exit status. */
static int run_ctl(const char *as, const char *verb, const char *ring)
{
	char command[256];
	FILE *f;

	snprintf(command, sizeof(command), "exec %s ctl/ringctl -j %s %s 2>&1", as, verb, ring);
	f = popen(command, "r");
	output[fread(output, 1, sizeof(output) - 1, f)] = '\0';
	return WEXITSTATUS(pclose(f));
}

static void populate(const char *name, uint16_t port)
{
	const struct rig_conf conf = { .node = 1, .port = port, .gid = GROUP };
	struct dmring *r;

	ASSERT_EQ(0, rig_ring_add(name, &conf));
	ASSERT_EQ(0, rig_peer_add(name, 2, INADDR_LOOPBACK, 9));
	r = join_calls(name, .services = SERVICES("work"));
	ASSERT_EQ(0, dmring_status_set(r, 1, 0, "busy"));
}

FIXTURE(control) {
	int unused;
};

FIXTURE_SETUP(control)
{
	require_users();
	ASSERT_EQ(0, rig_new_network());
	populate(PUBLIC, 7001);
	populate(CONTROL, 7002);
}

FIXTURE_TEARDOWN(control)
{
	EXPECT_EQ(0, rig_ring_del(PUBLIC));
	EXPECT_EQ(0, rig_ring_del(CONTROL));
}

static const char *const details[] = {
	"member show", "peer show", "view show", "service show", "status",
};

static bool lists(const char *ring)
{
	char field[64];

	snprintf(field, sizeof(field), "\"ring\":\"%s\"", ring);
	return strstr(output, field);
}

TEST_F(control, queries_are_denied)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(details); i++) {
		EXPECT_EQ(1, run_ctl(AS_OTHER, details[i], CONTROL)) TH_LOG("%s", output);
		EXPECT_TRUE(strstr(output, HIDDEN) && !lists(CONTROL)) TH_LOG("%s", output);
	}
}

TEST_F(control, lists_omit_it_and_say_so)
{
	size_t i;

	ASSERT_EQ(0, rig_ring_mode(PUBLIC, 0604, 0, GROUP));
	for (i = 0; i < ARRAY_SIZE(details); i++) {
		EXPECT_EQ(0, run_ctl(AS_OTHER, details[i], ""));
		EXPECT_TRUE(lists(PUBLIC) && !lists(CONTROL) && strstr(output, HIDDEN))
			TH_LOG("%s: %s", details[i], output);
	}
}

TEST_F(control, ring_show_hides_the_proxy)
{
	char pid[32];

	snprintf(pid, sizeof(pid), "\"pid\":%d,", getpid());
	EXPECT_EQ(0, run_ctl(AS_ROOT, "ring show", CONTROL));
	EXPECT_TRUE(strstr(output, pid) && strstr(output, "\"why\":\"")) TH_LOG("%s", output);
	EXPECT_EQ(0, run_ctl(AS_OTHER, "ring show", CONTROL));
	EXPECT_TRUE(strstr(output, "\"members\":1") && strstr(output, HIDDEN)) TH_LOG("%s", output);
	EXPECT_FALSE(strstr(output, pid) || strstr(output, "\"why\":\"")) TH_LOG("%s", output);
}

TEST_F(control, needs_read_permission)
{
	ASSERT_EQ(0, rig_ring_mode(CONTROL, 0620, 0, GROUP));
	EXPECT_EQ(1, run_ctl(AS_GROUP, "status", CONTROL));
	ASSERT_EQ(0, rig_ring_mode(CONTROL, 0640, OTHER + 1, GROUP));
	EXPECT_EQ(0, run_ctl(AS_GROUP, "status", ""));
	EXPECT_TRUE(lists(CONTROL) && !strstr(output, HIDDEN)) TH_LOG("%s", output);
	/* CAP_NET_ADMIN counts only in the user namespace that owns the network namespace */
	EXPECT_EQ(0, run_ctl(AS_ROOT, "status", CONTROL));
	EXPECT_EQ(1, run_ctl(AS_OTHER " unshare -Ur", "status", CONTROL));
	EXPECT_CONTAINS(output, HIDDEN);
}

TEST_F(control, root_needs_net_admin)
{
	static const char *const containers[] = {
		"unshare -pf " NO_NET_ADMIN, "unshare -pf " NO_NET_ADMIN " unshare -Ur",
	};
	size_t i;

	EXPECT_EQ(1, run_ctl(containers[0], "send </dev/null", PUBLIC));
	EXPECT_CONTAINS(output, "\"owner root\"");
	ASSERT_EQ(0, rig_ring_mode(PUBLIC, 0600, 0, GROUP));

	for (i = 0; i < ARRAY_SIZE(containers); i++) {
		EXPECT_EQ(0, run_ctl(containers[i], "send </dev/null", PUBLIC));
		EXPECT_EQ(1, run_ctl(containers[i], "send </dev/null", CONTROL));
		EXPECT_CONTAINS(output, "closed to applications and containers");
		EXPECT_EQ(1, run_ctl(containers[i], "status", CONTROL));
		EXPECT_CONTAINS(output, HIDDEN);
	}

	ASSERT_EQ(0, rig_ring_mode(PUBLIC, 0600, OTHER, GROUP));
	EXPECT_EQ(1, run_ctl(containers[0], "send </dev/null", PUBLIC));
	EXPECT_EQ(1, run_ctl(containers[0], "ring del", PUBLIC));
}

/*
 * Events
 */

static int alert(const char *ring, const char *text)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_ALERT, DMRING_A_EVENT, ring);
	mnl_attr_put_strz(r.nlh, DMRING_A_EVENT_WHY, text);
	return rig_req_send(&r, NULL);
}

/* The attributes of the next alert of @ring, a bit for each; 0 if there is none */
static unsigned int next_alert(int fd, const char *ring)
{
	const struct nlattr *attr, *event;
	unsigned int attrs, matches;
	uint32_t buf[2048];

	while (recv(fd, buf, sizeof(buf), MSG_DONTWAIT) > 0) {
		event = mnl_nlmsg_get_payload_offset((void *)buf, GENL_HDRLEN);
		attrs = 0;
		matches = 0;
		mnl_attr_for_each_nested(attr, event) {
			attrs |= 1U << mnl_attr_get_type(attr);
			if (mnl_attr_get_type(attr) == DMRING_A_EVENT_RING)
				matches += !strcmp(mnl_attr_get_str(attr), ring);
			if (mnl_attr_get_type(attr) == DMRING_A_EVENT_WHAT)
				matches += mnl_attr_get_u8(attr) == DMRING_NTF_ALERT;
		}
		if (matches == 2)
			return attrs;
	}
	return 0;
}

#define HAS(attr)	(1U << DMRING_A_EVENT_##attr)

TEST_F(control, public_events_have_no_details)
{
	int fd = rig_listen(1 << 20);

	ASSERT_EQ(0, alert(CONTROL, "secret"));
	ASSERT_EQ(0, alert(PUBLIC, "secret"));
	EXPECT_EQ(HAS(RING) | HAS(WHAT), next_alert(fd, CONTROL));
	EXPECT_EQ(HAS(RING) | HAS(WHAT), next_alert(fd, PUBLIC));
}

/* Returns 0 or errno. */
static int join_admin_group(void *uid)
{
	int fd = uid && rig_drop(*(uid_t *)uid) ? -1 : rig_listen(1);

	return -rig_listen_to(fd, rig_group(DMRING_GENL_ADMIN_EVENTS));
}

TEST_F(control, full_events_need_net_admin)
{
	EXPECT_EQ(EPERM, rig_in_child(join_admin_group, &(uid_t){ OTHER }));
	EXPECT_EQ(0, rig_in_child(join_admin_group, NULL));
}

TEST_F(control, monitor_of_root_has_details)
{
	FILE *f = popen("echo $$; exec ctl/ringctl monitor " CONTROL, "r");
	pid_t pid;

	setbuf(f, NULL);
	ASSERT_TRUE(fgets(output, sizeof(output), f));
	pid = atoi(output);
	/* repeat the alert until the monitor has subscribed */
	EXPECT_TRUE(rig_within(6 * RIG_WAIT_MS, !alert(CONTROL, "secret") &&
			       rig_readable(fileno(f), 50) && fgets(output, sizeof(output), f) &&
			       strstr(output, "secret")));
	kill(pid, SIGTERM);
	pclose(f);
}

TEST_F(control, monitor_says_what_it_misses)
{
	FILE *f = popen("echo $$; exec " AS_OTHER " timeout 100 ctl/ringctl monitor 2>&1", "r");
	pid_t pid;

	ASSERT_EQ(1, fscanf(f, "%d", &pid));
	ASSERT_EQ('\n', fgetc(f));
	EXPECT_TRUE(fgets(output, sizeof(output), f) && strstr(output, HIDDEN));
	kill(pid, SIGTERM);
	pclose(f);
}

TEST_HARNESS_MAIN
