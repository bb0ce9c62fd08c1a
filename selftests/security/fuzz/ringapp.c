// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: ringapp's options, its monitor, and what it reads from the kernel
 *
 *	ringapp ==+== socket pair ==> monitor --> mock system
 *	   |      '-- hostile requests               |
 *	   '-------------> mock netlink and /proc <--'
 *
 * The first line of the input is the command line. If it is valid, each other line is an operation:
 * a letter of ops[], its arguments, and the replies of mock-netlink.h. A text ends with "|". The
 * monitor runs in this process, whenever ringapp waits for it.
 *
 * Covers: services/ringapp/options/options.c services/ringapp/monitor/[cmrs]*.c
 * Covers: services/ringapp/monitor/program.c services/ringapp/status/status.c
 * Covers: services/ringapp/auth/[ps]*.c
 * Covers: services/ringapp/socket/claim.c services/ringapp/dashboard/[irv]*.c
 * Covers: common/health/crash-loop.c
 * Links: services/ringapp/options/[ps]*.c services/ringapp/util/random.c
 * Links: services/ringapp/status/[ct]*.c services/ringapp/status/served.c
 * Links: services/ringapp/protocol/service-name.c services/ringapp/dashboard/display.c
 * Links: common/health/[a-z]*.c common/proto/json-parse.c common/proto/ringd-status.c
 * Links: common/proto/ringd-client.c common/ev/json-util.c common/cli/[a-z]*.c
 * Links: ulib/delegate.c
 * Links: common/netlink/[a-z]*.c common/util/[a-z]*.c common/text/[a-z]*.c
 */
#include <arpa/inet.h>

#include "common/netlink/attr.h"
#include "common/proto/json-parse.h"
#include "auth/auth.h"
#include "dashboard/dashboard.h"
#include "monitor/monitor.h"
#include "protocol/ring.h"
#include "socket/listen.h"
#include "status/status.h"
#include "mock-netlink.h"
#include "ringapp-system.h"

#define WORDS		32
#define STEPS		16	/* operations for one input */
#define LOCAL_PORT	0x4c4c	/* "LL" */
#define PEER_PORT	0x5050	/* "PP" */

/*
 * Operations of the monitor. Their arguments are the start of "replies".
 */

static char *text(void)
{
	return fuzz_text(&replies, '|', NULL);
}

/* "0" and the following bytes are small numbers, and "#" precedes any other. */
static int number(void)
{
	uint8_t first = fuzz_byte(&replies);

	return first == '#' ? (int)fuzz_number(&replies, 4) : first - '0';
}

/* Arguments: which of the next calls fails, and its errno */
static void op_fail(void)
{
	mock.countdown = number() & 7;
	mock.error = number() & 0x7f ?: EIO;
}

/* The root monitor only reads from the kernel's rings. */
static void check_command(const struct nlmsghdr *nlh)
{
	static const char allowed[] = {
		DMRING_CMD_RING_GET, DMRING_CMD_PEER_GET, DMRING_CMD_MEMBER_GET,
		DMRING_CMD_VIEW_GET, DMRING_CMD_SERVICE_GET, DMRING_CMD_STATUS_GET,
		DMRING_CMD_SERVICE_STATS_GET,
	};
	const struct genlmsghdr *head = mnl_nlmsg_get_payload(nlh);

	if (nlh->nlmsg_flags & NLM_F_REQUEST && nlh->nlmsg_type != GENL_ID_CTRL)
		FUZZ_ASSERT(memchr(allowed, head->cmd, sizeof(allowed)));
}

/* A dump consists of whole objects, and only of the rings on the command line. */
static void check_dump(int fd)
{
	size_t size = lseek(fd, 0, SEEK_END), sum = 0;
	g_autofree void *data = g_malloc0(size + MNL_ATTR_HDRLEN);
	const struct nlattr *attr, *ring;

	FUZZ_ASSERT(pread(fd, data, size, 0) == size);
	mnl_attr_for_each_payload(data, size) {
		ring = attr_find(attr, REQUEST_ATTR_RING);
		FUZZ_ASSERT(ring && !mnl_attr_validate(ring, MNL_TYPE_NUL_STRING));
		FUZZ_ASSERT(is_served(mnl_attr_get_str(ring)));
		sum += MNL_ALIGN(attr->nla_len);
	}
	FUZZ_ASSERT(sum == size);
}

static void check_reply(const struct monitor_msg *request)
{
	bool returns_fd = request->op == MONITOR_DUMP || request->op == MONITOR_CONNECT ||
			  request->op == MONITOR_OPEN_LOG || request->op == MONITOR_SURVEY;
	struct monitor_msg reply;
	int fd;

	FUZZ_ASSERT(monitor_msg_receive(world.channel[0], &reply, &fd));
	FUZZ_ASSERT(reply.op == request->op && reply.value <= 0);
	FUZZ_ASSERT(request->op <= MONITOR_SURVEY || reply.value);
	FUZZ_ASSERT((fd >= 0) == (returns_fd && !reply.value));
	if (fd >= 0 && request->op == MONITOR_DUMP)
		check_dump(fd);
	if (fd >= 0)
		close(fd);
}

/* After a packet of the wrong size, the monitor exits without a reply. That closes its files. */
static void check_exit(void)
{
	uint64_t before = open_fds(), opened;
	struct monitor_msg reply;
	int fd;

	FUZZ_ASSERT(!monitor_msg_receive(world.channel[0], &reply, &fd) && errno == EAGAIN);
	opened = open_fds() & ~before;
	for (fd = 0; fd < FDS; fd++)
		if (opened >> fd & 1)
			close(fd);
}

/* Each letter of @fds is a descriptor: "d" for the device, or else another file. */
static void send_packet(void *data, size_t len, const char *fds)
{
	size_t count = strnlen(fds, 3);
	union {
		struct cmsghdr head;
		char bytes[CMSG_SPACE(3 * sizeof(int))];
	} control = { { CMSG_LEN(count * sizeof(int)), SOL_SOCKET, SCM_RIGHTS } };
	struct msghdr packet = {
		.msg_iov = &(struct iovec){ data, len }, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = count ? control.head.cmsg_len : 0,
	};

	for (size_t i = 0; i < count; i++)
		((int *)CMSG_DATA(&control.head))[i] = fds[i] == 'd' ? world.device : world.other;
	FUZZ_ASSERT(sendmsg(world.channel[0], &packet, 0) == len);
}

/*
 * A hostile request. Arguments: op, value, excess bytes, descriptors, and the bytes from "name" on.
 * The first two are binary, so that libFuzzer can copy the constants that the monitor compares.
 */
static void op_packet(void)
{
	struct monitor_msg msg[2] = { { .op = (__s8)fuzz_byte(&replies) } };
	size_t size, len, at = offsetof(struct monitor_msg, attach.name);
	g_autofree char *fds = NULL, *bytes = NULL;

	msg->value = fuzz_number(&replies, sizeof(msg->value));
	size = (sizeof(*msg) + number()) % sizeof(msg);
	fds = text();
	bytes = fuzz_text(&replies, '|', &len);
	memcpy((char *)msg + at, bytes, MIN(len, sizeof(msg) - at));
	observe = check_command;
	send_packet(msg, size, fds);
	if (size == sizeof(*msg))
		check_reply(msg);
	else
		check_exit();
}

/* Mutation rarely hits the one value just beyond a table, so this tries all. Argument: the op */
static void op_values(void)
{
	struct monitor_msg msg = { .op = number() };

	observe = check_command;
	for (msg.value = -1; msg.value <= NSIG; msg.value++) {
		send_packet(&msg, sizeof(msg), "");
		check_reply(&msg);
	}
}

static void close_result(int fd)
{
	FUZZ_ASSERT(fd < 0 || !close(fd));
}

/* Argument: the ring */
static void op_attach(void)
{
	g_autofree char *ring = text();
	struct dmring_ioc_attach args = { };
	bool may_fail = mock.countdown;
	int err;

	g_strlcpy(args.name, ring, sizeof(args.name));
	err = world.delegate->attach(world.device, &args);
	FUZZ_ASSERT(may_fail || err == (is_served(args.name) ? 0 : -EPERM));
}

static bool privileged;		/* the monitor has privileges */

static void use_monitor(bool with_privileges)
{
	privileged = with_privileges;
	monitor_use(world.channel[0], world.exits[0], privileged);
}

static void op_open(void)
{
	close_result(monitor_connect());
	if (!privileged)
		return;
	monitor_unlink(&ringapp_opts.http);
	monitor_unlink(&ringapp_opts.redis);
}

static void on_program_exit(int status)
{
	FUZZ_ASSERT(mock.running && status == SIGKILL);
	mock.running = false;
}

/* Argument: a signal */
static void op_start(void)
{
	FUZZ_ASSERT(monitor_start_program(on_program_exit) || mock.running);
	monitor_signal_program(number());
}

/* Argument: 1 if the monitor has privileges */
static void op_privileged(void)
{
	use_monitor(number() & 1);
}

static void op_exit(void)
{
	mock.exited = true;
	run_monitor();
	use_monitor(privileged);
	if (mock.running)
		ev_invoke(EV_DEFAULT, world.watcher, EV_READ);
	FUZZ_ASSERT(!mock.running);
}

/* No name lets a process pose as the program. Arguments: a user, and that name */
static void op_runs_as(void)
{
	uid_t uid = number();
	g_autofree char *name = text();

	mock.text = name;
	FUZZ_ASSERT(monitor_program_runs_as(uid) == (uid == PROGRAM_PID));
}

/*
 * Operations on the ring's status
 */

/* Members choose some of the strings, and some fields would help to impersonate a host. */
static void check_public(struct json_object *value)
{
	static const char *const private[] = { "incarnation", "auth", "have", "carried", NULL };

	if (json_object_is_type(value, json_type_string)) {
		const char *at = json_object_get_string(value);

		FUZZ_ASSERT(g_utf8_validate(at, json_object_get_string_len(value), NULL));
		for (; *at; at = g_utf8_next_char(at))
			FUZZ_ASSERT(!g_unichar_iscntrl(g_utf8_get_char(at)));
	} else if (json_object_is_type(value, json_type_array)) {
		for (size_t i = 0; i < json_object_array_length(value); i++)
			check_public(json_object_array_get_idx(value, i));
	} else if (json_object_is_type(value, json_type_object)) {
		json_object_object_foreach(value, name, member) {
			FUZZ_ASSERT(!g_strv_contains(private, name));
			if (strcmp(name, "ring"))
				check_public(member);
		}
	}
}

/* Argument: 1 hides the owner's fields, 2 those of administrators */
static void op_snapshot(void)
{
	unsigned int hidden = (number() & 3) * OUT_OWNER;
	struct json_object *all = status_snapshot(hidden), *o;
	char subject[DMRING_NAME_SIZE];

	check_public(all);
	for (size_t i = 0; (o = field_item(all, "rings", i)); i++) {
		FUZZ_ASSERT(!strcmp(field_text(o, "name"), ringapp_opts.ring));
		o = field(o, "stats", json_type_object);
		FUZZ_ASSERT(!(hidden & OUT_OWNER) || !field(o, "messages", json_type_int));
	}
	for (size_t i = 0; (o = field_item(all, "members", i)); i++)
		FUZZ_ASSERT(!(hidden & OUT_ADMIN) || !field(o, "backlog", json_type_int));
	for (size_t i = 0; (o = field_item(all, "services", i)); i++)
		FUZZ_ASSERT(service_subject(field_text(o, "service"), subject));
	json_object_put(all);
}

/*
 * Members choose statuses, and any user can answer for a host. Arguments: the seconds that have
 * passed, and JSON with a snapshot as "all" and the other members of struct facts
 */
static void op_verdict(void)
{
	int seconds = number() & 0x3ff;
	g_autofree char *json = text();
	struct json_object *in = json_parse(json, strlen(json), JSON_ALLOW_BYTES, NULL);
	struct json_object *all = field(in, "all", json_type_object), *health, *o;
	const struct facts facts = {
		.ringd = field(in, "ringd", json_type_object),
		.ringd_error = field_flag(in, "error") ? "no answer" : NULL,
		.functions = json_object_object_get(in, "functions"),
		.names = json_object_object_get(in, "names"),
		.calls = field(in, "calls", json_type_object),
		.survey = field(in, "survey", json_type_object),
	};

	world.now += seconds;
	health = verdict_of(all, &facts);
	FUZZ_ASSERT(!strcmp(field_text(health, "health"), "healthy") ==
		    (!field_item(health, "problems", 0) && !field_item(health, "unknown", 0)));
	check_public(field(health, "problems", json_type_array));
	check_public(field(health, "hosts", json_type_array));
	for (size_t i = 0; (o = field_item(health, "services", i)); i++)
		FUZZ_ASSERT(field_number(o, "errors") <= field_number(o, "requests"));
	json_object_put(health);
	json_object_put(in);
}

/* Arguments: 0 for a name without a server, 1 for a page's, 2 for an application's; a status */
static void op_traffic(void)
{
	int kind = number() % 3;
	unsigned int status = number() & 0x3ff;
	g_autofree char *service = text();
	__u64 before;

	service[MIN(strlen(service), DMRING_NAME_SIZE - 1)] = '\0';
	before = traffic_recent(service).requests;
	if (kind)
		served_note(service, kind == 2);
	traffic_record(service, status, 0.01);
	FUZZ_ASSERT(kind != 2 || !service_is_plain(service) ||
		    traffic_recent(service).requests == before + 1);
}

static void op_host(void)
{
	struct json_object *host = status_of_host();

	check_public(host);
	json_object_put(host);
}

static void op_services(void)
{
	g_auto(GStrv) names = status_service_names();

	for (char **name = names; *name; name++)
		FUZZ_ASSERT(service_is_plain(*name) && (!name[1] || strcmp(name[0], name[1]) < 0));
}

/* Only the kernel's replies can make a service an application. Argument: the service */
static void op_application(void)
{
	g_autofree char *service = text();
	bool has_replies = replies.size;

	FUZZ_ASSERT(!status_has_application(service) || has_replies);
}

/* The replies are events, ";", and a dump. Argument: the seconds that have passed */
static void op_refresh(void)
{
	const struct ring_access *access;
	struct json_object *event;

	world.now += number() & 1;
	if (ev_is_active(world.subscription))
		ev_invoke(EV_DEFAULT, world.subscription, EV_READ);
	status_refresh();
	access = status_access(ringapp_opts.ring);
	FUZZ_ASSERT(!access || !strcmp(access->name, ringapp_opts.ring));
	check_public(world.events);
	FUZZ_ASSERT(json_object_array_length(world.events) <= 100);
	for (size_t i = 0; (event = json_object_array_get_idx(world.events, i)); i++)
		FUZZ_ASSERT(!strcmp(field_text(event, "event"), "events-lost") ||
			    !strcmp(field_text(event, "ring"), ringapp_opts.ring));
}

/*
 * Operations on sockets
 */

static struct inet_diag_msg reported[2];	/* the kernel's last two sockets, newest first */

/* "u" is a Unix socket. The addresses from "a" to "c" are those of loopback. */
static struct addr address(uint8_t letter, in_port_t port)
{
	static const char *const known[] = {
		"127.0.0.1", "::1", "::ffff:127.0.0.1", "192.0.2.1", "192.0.2.2", "fe80::1",
	};
	const char *ip = known[(uint8_t)(letter - 'a') % G_N_ELEMENTS(known)];
	struct addr at = { .any.sa_family = AF_UNIX, .len = sizeof(sa_family_t) };
	struct in6_addr v6;
	struct in_addr v4;

	if (letter == 'u')
		return at;
	if (inet_pton(AF_INET, ip, &v4))
		addr_set_v4(&at, v4);
	else if (inet_pton(AF_INET6, ip, &v6))
		addr_set_v6(&at, v6, IN6_IS_ADDR_LINKLOCAL(&v6));
	addr_set_port(&at, port);
	return at;
}

static void note_socket(const struct nlmsghdr *nlh)
{
	if (nlh->nlmsg_flags & NLM_F_REQUEST || nlh->nlmsg_type < NLMSG_MIN_TYPE ||
	    mnl_nlmsg_get_payload_len(nlh) < sizeof(*reported))
		return;
	reported[1] = reported[0];
	memcpy(reported, mnl_nlmsg_get_payload(nlh), sizeof(*reported));
}

/* Arguments: the two addresses, and the user at the other end of a Unix socket */
static void open_connection(void)
{
	mock.local = address(fuzz_byte(&replies), LOCAL_PORT);
	mock.peer = address(fuzz_byte(&replies), PEER_PORT);
	mock.peer_uid = number();
	memset(reported, 0xff, sizeof(reported));
	observe = note_socket;
}

/* A client is the user that the kernel has named for its open connection, and nobody else. */
static void op_client(void)
{
	const struct inet_diag_msg *found = reported;
	struct peer_user user = { };

	open_connection();
	peer_identify(&user, world.other, true);
	if (user.kind == PEER_LOCAL && mock.local.any.sa_family == AF_UNIX)
		FUZZ_ASSERT(user.uid == mock.peer_uid);
	else if (user.kind == PEER_LOCAL)
		FUZZ_ASSERT(user.uid == found->idiag_uid && found->idiag_inode &&
			    found->id.idiag_dport == LOCAL_PORT);
	FUZZ_ASSERT(user.kind != PEER_LOCAL || user.uid != 65534);
	FUZZ_ASSERT(user.kind != PEER_REMOTE || !addr_is_loopback(&mock.peer));
	if (user.groups)
		FUZZ_ASSERT(peer_is_in_group(&user, GROUP) && !peer_is_in_group(&user, GROUP + 1));
	peer_forget(&user);
}

/* Root is trusted, so the owner must never be 0 by default. Last argument: the connection's age */
static void op_server(void)
{
	uid_t uid = 0;
	int err;

	open_connection();
	world.now++;
	err = socket_owner_of_peer(world.other, world.now - number(), &uid);
	FUZZ_ASSERT(err <= 0);
	if (!err && mock.local.any.sa_family == AF_UNIX)
		FUZZ_ASSERT(uid == mock.peer_uid);
	else if (!err && uid != reported[0].idiag_uid)
		FUZZ_ASSERT(uid == reported[1].idiag_uid);
}

/* Other users can neither cause nor hide a conflict. Arguments: 1 for a rival, and their sockets */
static void op_claim(void)
{
	bool may_fail = mock.countdown;
	g_autofree char *others = NULL;
	struct ev_io claim = { };
	int status;

	mock.has_rival = number() & 1;
	others = text();
	mock.text = others;
	status = claim_take(&claim, &ringapp_opts.http, "http://gateway");
	FUZZ_ASSERT(may_fail || !!status == (mock.has_rival && strcmp(ringapp_opts.ring, "rival")));
	if (!status)
		ev_invoke(EV_DEFAULT, world.watcher, EV_READ);
	claim_drop(&claim);
	mock.claim[0] = '\0';
}

static void (*const ops[FUZZ_OPS])(void) = {
	[FUZZ_OP('a')] = op_attach,
	[FUZZ_OP('b')] = op_start,
	[FUZZ_OP('c')] = op_client,
	[FUZZ_OP('d')] = op_server,
	[FUZZ_OP('e')] = op_refresh,
	[FUZZ_OP('f')] = op_fail,
	[FUZZ_OP('h')] = op_host,
	[FUZZ_OP('i')] = op_application,
	[FUZZ_OP('l')] = op_claim,
	[FUZZ_OP('m')] = op_packet,
	[FUZZ_OP('n')] = op_services,
	[FUZZ_OP('o')] = op_open,
	[FUZZ_OP('p')] = op_privileged,
	[FUZZ_OP('s')] = op_snapshot,
	[FUZZ_OP('t')] = op_traffic,
	[FUZZ_OP('u')] = op_runs_as,
	[FUZZ_OP('v')] = op_values,
	[FUZZ_OP('w')] = op_verdict,
	[FUZZ_OP('x')] = op_exit,
};

/*
 * The input
 */

static struct fuzz_input next_line(struct fuzz_input *in)
{
	struct fuzz_input line = { in->data, 0 };

	while (in->size && fuzz_byte(in) != '\n')
		line.size++;
	return line;
}

/* No operation leaves a descriptor open, except for the monitor's own members. */
static void run_ops(struct fuzz_input *in)
{
	int fds = __builtin_popcountll(open_fds()) - world.held;

	world.now += 2;
	use_monitor(true);
	for (int steps = STEPS; in->size && steps; steps--) {
		void (*op)(void);

		replies = next_line(in);
		op = ops[FUZZ_OP(fuzz_byte(&replies))];
		mock.text = "";
		observe = NULL;
		if (op)
			op();
	}
	if (mock.running)
		op_exit();
	FUZZ_ASSERT(__builtin_popcountll(open_fds()) - world.held == fds);
	json_object_array_del_idx(world.events, 0, json_object_array_length(world.events));
}

static bool is_local(const struct endpoint *at)
{
	return !at->addr.len || addr_is_loopback(&at->addr);
}

/* A gateway is open to other hosts or users only if the command line says so. */
static void check_options(const struct ringapp_opts *o)
{
	FUZZ_ASSERT(*o->ring && strlen(o->ring) < DMRING_NAME_SIZE && !strchr(o->ring, '/'));
	FUZZ_ASSERT(((is_local(&o->http) || o->sites_only) && is_local(&o->redis)) || o->token ||
		    o->open);
	for (size_t i = 0; i < o->forward_count; i++)
		FUZZ_ASSERT(!o->token_file && (is_local(&o->forwards[i].at) || o->open));
	FUZZ_ASSERT(!o->ticket_file || (o->token && !o->open && strlen(o->ticket_key) >= 32));
	FUZZ_ASSERT(!o->private_gateway || (o->command && (o->token || o->open)));
	FUZZ_ASSERT(o->token ? *o->token : !o->supervised && !o->token_file);
	for (const char *at = o->token; at && *at; at++)
		FUZZ_ASSERT(g_ascii_isgraph(*at));
	FUZZ_ASSERT(o->service ? o->at && service_may_speak_http(o->service) :
				 !o->at && (o->http.name || o->redis.name || o->forward_count));
	FUZZ_ASSERT(!o->health || (*o->health == '/' && !strpbrk(o->health, " \r\n")));
	FUZZ_ASSERT(!o->command || o->command[0]);
	FUZZ_ASSERT(o->timeout > 0 && o->timeout <= 86400 && o->connections && o->headers >= 4096);
}

void table_health_refresh(void) { }
void table_health_add(struct json_object *report, struct json_object *ring) { }

static void free_options(void)
{
	g_free(ringapp_opts.token);
	g_free(ringapp_opts.ticket_key);
	g_strfreev(ringapp_opts.origins);
	g_strfreev(ringapp_opts.tables);
	g_strfreev(ringapp_opts.open_ports);
	g_clear_pointer(&ringapp_opts.proxies, g_array_unref);
	for (size_t i = 0; ringapp_opts.sites && i < ringapp_opts.sites->len; i++)
		g_free(g_array_index(ringapp_opts.sites, struct site, i).host);
	g_clear_pointer(&ringapp_opts.sites, g_array_unref);
	ringapp_opts = (struct ringapp_opts){ 0 };
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size }, line = next_line(&in);
	char *words[WORDS], *argv[WORDS + 1] = { };
	int count, status;

	mock = (typeof(mock)){ .active = true };
	for (count = 0; line.size && count < WORDS; count++) {
		words[count] = fuzz_text(&line, ' ', NULL);
		argv[count] = words[count];
	}
	status = ringapp_opts_parse(count, argv);
	FUZZ_ASSERT(!status || mock.messages);
	if (!status) {
		check_options(&ringapp_opts);
		run_ops(&in);
	}
	free_options();
	while (count)
		free(words[--count]);
	mock.active = false;
	return 0;
}

/* Each snapshot refers to the same list of events, which run_ops() must empty. */
static void find_events(void)
{
	static const char ring[] = "mA(Asr ))";
	struct json_object *all;

	replies = (struct fuzz_input){ (const uint8_t *)ring, strlen(ring) };
	ringapp_opts.ring = "r";
	FUZZ_ASSERT(!status_init());
	world.subscription = world.watcher;
	all = status_snapshot(0);
	world.events = field(all, "events", json_type_array);
	FUZZ_ASSERT(world.events);
	json_object_put(all);
	free_options();
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	struct stat st;

	world.device = open("/dev/zero", O_RDONLY);
	world.other = open("/dev/null", O_RDONLY);
	FUZZ_ASSERT(world.other >= 0 && !fstat(world.device, &st) && EV_DEFAULT);
	world.device_number = st.st_rdev;
	FUZZ_ASSERT(!socketpair(AF_UNIX, SOCK_SEQPACKET, 0, world.channel));
	FUZZ_ASSERT(!pipe2(world.exits, O_NONBLOCK));
	log_set_hook(count_message);
	find_events();
	/* Without a command, this only sets the callback. */
	use_monitor(true);
	FUZZ_ASSERT(monitor_start_program(on_program_exit) == -EPERM);
	return 0;
}
