// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of parsing dmring.conf and of identifying this host in it. The local addresses and the
 * name servers are mocks.
 */
#include <ifaddrs.h>
#include <netdb.h>
#include <stdarg.h>
#include <sys/mman.h>

#include <arpa/inet.h>

#include <libmnl/libmnl.h>

#include "common/conf/config.h"
#include "common/netlink/attr.h"
#include "common/util/files.h"
#include "../../lib/kself.h"

#define MANY	8
#define LOCAL	"ring r scope machine "

/* This machine's addresses, "" at the end */
static char here[MANY][INET6_ADDRSTRLEN];

/* The mock name server. A name without addresses has no answer yet. */
static struct {
	const char *name;
	const char *addrs[3];
} names[MANY];

static struct addrinfo answers[3];
static struct addr answered[3];

static void set_addr(struct addr *to, const char *text)
{
	struct in6_addr v6;
	struct in_addr v4;

	if (inet_pton(AF_INET, text, &v4) == 1)
		addr_set_v4(to, v4);
	else if (inet_pton(AF_INET6, text, &v6) == 1)
		addr_set_v6(to, v6, 0);
	else
		CHECK(!"an address");
}

int getifaddrs(struct ifaddrs **to)
{
	static struct ifaddrs list[MANY];
	static struct addr addrs[MANY];
	int i;

	*to = NULL;
	for (i = MANY - 1; i >= 0; i--) {
		if (!here[i][0])
			continue;
		set_addr(&addrs[i], here[i]);
		list[i] = (struct ifaddrs){
			.ifa_next = *to, .ifa_name = "eth0", .ifa_addr = &addrs[i].any,
		};
		*to = &list[i];
	}
	return 0;
}

void freeifaddrs(struct ifaddrs *list)
{
}

void freeaddrinfo(struct addrinfo *list)
{
}

int resolve_host(struct resolve **r, const char *host, struct addrinfo **to)
{
	static int lookup;
	int i, j;

	*r = NULL;
	for (i = 0; i < MANY && names[i].name && strcmp(names[i].name, host); i++)
		;
	if (i == MANY || !names[i].name)
		return EAI_NONAME;
	if (!names[i].addrs[0]) {
		*r = names[i].name[0] == 'l' ? (void *)&lookup : NULL;
		return *r ? EAI_INPROGRESS : EAI_AGAIN;
	}
	*to = answers;
	for (j = 0; j < 3 && names[i].addrs[j]; j++) {
		set_addr(&answered[j], names[i].addrs[j]);
		answers[j] = (struct addrinfo){ .ai_family = answered[j].any.sa_family,
						.ai_addr = &answered[j].any };
		if (j)
			answers[j - 1].ai_next = &answers[j];
	}
	return 0;
}

int resolve_host_nowait(struct resolve **r, const char *host, struct addrinfo **to)
{
	return resolve_host(r, host, to);
}

void resolve_cancel(struct resolve **r)
{
	*r = NULL;
}

/*
 * The result as text
 */

static char text[4096];

__printf(1, 2) static void put(const char *fmt, ...)
{
	size_t len = strlen(text);
	va_list args;

	va_start(args, fmt);
	vsnprintf(text + len, sizeof(text) - len, fmt, args);
	va_end(args);
}

static void put_host(const char *what, const struct conf_host *h)
{
	char addr[INET6_ADDRSTRLEN] = "", port[8] = "";

	put(" %s", what);
	if (h->node)
		put(" %u", h->node);
	if (!h->at.len) {
		put(" %u: %s", h->line, h->why);
		return;
	}
	getnameinfo(&h->at.any, h->at.len, addr, sizeof(addr), port, sizeof(port),
		    NI_NUMERICHOST | NI_NUMERICSERV);
	put(" %s %s", addr, port);
}

static const char *describe(const struct conf *f)
{
	const struct conf_ring *ring;
	const struct conf_host *h;

	text[0] = '\0';
	for (ring = f->first; ring; ring = ring->next) {
		put("%s%s:", ring == f->first ? "" : "\n", ring->name);
		put_host("self", &ring->self);
		for (h = ring->peers; h; h = h->next)
			put_host("peer", h);
		for (h = ring->joins; h; h = h->next)
			put_host("join", h);
	}
	return text;
}

static char path[] = "/tmp/dmring-fleet.XXXXXX";

static void save(const char *lines)
{
	FILE *file = fopen(path, "w");

	CHECK(file && fputs(lines, file) >= 0 && !fclose(file));
}

/* Parses and resolves @lines, and compares the result. */
static void finds(const char *lines, const char *want)
{
	struct conf f = { 0 };

	save(lines);
	CHECK(!conf_read(path, &f));
	CHECK(conf_resolve(&f));
	EXPECT_STREQ(want, describe(&f));
	CHECK(!conf_resolve(&f));
	EXPECT_STREQ(want, describe(&f));
	conf_free(&f);
}

static void machine(const char *a, const char *b)
{
	memset(here, 0, sizeof(here));
	memset(names, 0, sizeof(names));
	strcpy(here[0], "127.0.0.1");
	strcpy(here[1], "::1");
	strcpy(here[2], a);
	strcpy(here[3], b);
}

#define RING	"ring r scope network insecure "
#define PEERS	"peer r node 1 addr 10.0.0.1:7700\npeer r node 2 addr [fd00::2]:7701\n" \
		"peer r node 3 addr 10.0.0.3:7702\n"

TEST(a_host_identifies_itself_by_its_address)
{
	machine("10.0.0.3", "");
	finds(RING "\n" PEERS, "r: self 3 10.0.0.3 7702 peer 1 10.0.0.1 7700 peer 2 fd00::2 7701");
	machine("10.0.0.9", "fd00::2");
	finds(PEERS RING, "r: self 2 fd00::2 7701 peer 1 10.0.0.1 7700 peer 3 10.0.0.3 7702");
	finds(RING "node 3\n" PEERS,
	      "r: self 3 10.0.0.3 7702 peer 1 10.0.0.1 7700 peer 2 fd00::2 7701");
	finds(RING "listen 0.0.0.0:7709\n" PEERS,
	      "r: self 2 0.0.0.0 7709 peer 1 10.0.0.1 7700 peer 3 10.0.0.3 7702");
	finds(RING "node 4 listen 10.0.0.4:1\n" PEERS,
	      "r: self 4 10.0.0.4 1 peer 1 10.0.0.1 7700 peer 2 fd00::2 7701 peer 3 10.0.0.3 7702");
}

TEST(a_host_identifies_itself_by_a_name_that_resolves_to_127_0_1_1)
{
	static const char file[] = RING "\npeer r node 1 addr host-a:7700\n"
				   "peer r node 2 addr host-b:7701\n";

	machine("10.0.0.1", "10.1.0.1");
	names[0].name = "host-a";
	names[1].name = "host-b";
	names[0].addrs[0] = "10.0.0.1";
	names[1].addrs[0] = "10.0.0.2";
	finds(file, "r: self 1 10.0.0.1 7700 peer 2 10.0.0.2 7701");
	/* as /etc/hosts of Debian has it, and nss-myhostname */
	names[0].addrs[0] = "127.0.1.1";
	finds(file, "r: self 1 0.0.0.0 7700 peer 2 10.0.0.2 7701");
	names[0].addrs[0] = "10.0.0.1";
	names[0].addrs[1] = "10.1.0.1";
	finds(file, "r: self 1 0.0.0.0 7700 peer 2 10.0.0.2 7701");
	names[1].addrs[0] = "fd00::2";
	finds(file, "r: self 1 :: 7700 peer 2 fd00::2 7701");
}

TEST(an_unlisted_host_is_reported)
{
	machine("10.0.0.9", "fd00::9");
	finds(RING "\n" PEERS,
	      "r: self 1: no peer of ring \"r\" has an address of this host (peers: 10.0.0.1:7700, [fd00::2]:7701, 10.0.0.3:7702; this host: 10.0.0.9, fd00::9)"
	      " peer 1 10.0.0.1 7700 peer 2 fd00::2 7701 peer 3 10.0.0.3 7702");
	names[0].name = "host-a";
	names[0].addrs[0] = "10.0.0.1";
	finds(RING "\npeer r node 1 addr host-a:7700",
	      "r: self 1: no peer of ring \"r\" has an address of this host (peers: host-a:7700 (10.0.0.1); this host: 10.0.0.9, fd00::9) peer 1 10.0.0.1 7700");
	finds(RING "node 4\npeer r node 1 addr 10.0.0.9:7700",
	      "r: self 4 1: node 4 has no address; add \"listen ADDR:PORT\" to this line, or add the line \"peer r node 4 addr ADDR:PORT\" peer 1 10.0.0.9 7700");
}

TEST(a_host_with_the_addresses_of_two_peers_is_reported)
{
	machine("10.0.0.1", "fd00::2");
	finds(RING "\n" PEERS,
	      "r: self 3: this host has the addresses of two peers, [fd00::2]:7701 and 10.0.0.1:7700 (line 2); add \"node ID\" to the \"ring\" line"
	      " peer 1 10.0.0.1 7700 peer 2 fd00::2 7701 peer 3 10.0.0.3 7702");
}

/* Names and addresses that appear later are picked up. */
TEST(late_names_and_addresses_are_picked_up)
{
	struct conf f = { 0 };

	machine("10.0.0.9", "");
	names[0].name = "host-a";
	save(RING "\npeer r node 1 addr host-a:7700\npeer r node 2 addr host-b:7700\n");
	CHECK(!conf_read(path, &f));
	CHECK(conf_resolve(&f));
	EXPECT_CONTAINS(describe(&f), "r: self 2: \"host-a:7700\" is still being resolved");
	EXPECT_CONTAINS(text, " peer 1 2: \"host-a:7700\" is still being resolved");
	EXPECT_CONTAINS(text, " peer 2 3: \"addr\": cannot resolve \"host-b\"");
	CHECK(!conf_resolve(&f));
	names[0].addrs[0] = "10.0.0.1";
	names[1].name = "host-b";
	names[1].addrs[0] = "10.0.0.2";
	CHECK(conf_resolve(&f));
	EXPECT_CONTAINS(describe(&f), "r: self 1: no peer of ring \"r\" has an address");
	EXPECT_CONTAINS(text, "host-a:7700 (10.0.0.1), host-b:7700 (10.0.0.2)");
	EXPECT_CONTAINS(text, "this host: 10.0.0.9) peer 1 10.0.0.1 7700 peer 2 10.0.0.2 7700");
	strcpy(here[3], "10.0.0.2");
	CHECK(conf_resolve(&f));
	EXPECT_STREQ("r: self 2 10.0.0.2 7700 peer 1 10.0.0.1 7700", describe(&f));
	/* The host keeps its identity when it loses the address. */
	here[3][0] = '\0';
	CHECK(!conf_resolve(&f));
	EXPECT_STREQ("r: self 2 10.0.0.2 7700 peer 1 10.0.0.1 7700", describe(&f));
	conf_free(&f);
}

TEST(hosts_that_join)
{
	machine("10.0.0.1", "");
	names[0].name = "host-a";
	names[0].addrs[0] = "127.0.1.1";
	names[1].name = "late";
	names[2].name = "again";
	finds(RING "join host-a,10.0.0.2, [fd00::3]:7800",
	      "r: self 1 :: 7700 join 2 10.0.0.2 7700 join 3 fd00::3 7800");
	finds(RING "join 10.0.0.2:7800", "r: self 0.0.0.0 7800 join 1 10.0.0.2 7800");
	finds(RING "announce", "r: self 0.0.0.0 7700");
	finds(RING "join no-host announce",
	      "r: self 0.0.0.0 7700 join 1 1: \"join\": cannot resolve \"no-host\": Name or service not known");
	/* that may be this host, at its own port */
	finds(RING "join late:7700,10.0.0.2:7800",
	      "r: self 1: \"late:7700\" is still being resolved join 1 1: \"late:7700\" is still being resolved join 2 10.0.0.2 7800");
	finds(RING "join again,10.0.0.2",
	      "r: self 1: \"again\" is still being resolved join 1 1: \"again\" is still being resolved join 2 10.0.0.2 7700");
	/* with peers the list has no ids */
	finds(RING "join host-a\npeer r node 7 addr 10.0.0.7:7700",
	      "r: self 0.0.0.0 7700 peer 7 10.0.0.7 7700");
	/* it might be a host of the file */
	finds(RING "announce\npeer r node 1 addr late:7700",
	      "r: self 2: \"late:7700\" is still being resolved peer 1 2: \"late:7700\" is still being resolved");
	finds(RING "announce listen 10.0.0.1:7701\npeer r node 1 addr 10.0.0.2:7700",
	      "r: self 10.0.0.1 7701 peer 1 10.0.0.2 7700");
	finds(RING "announce\n" PEERS,
	      "r: self 1 10.0.0.1 7700 peer 2 fd00::2 7701 peer 3 10.0.0.3 7702");
}

TEST(a_name_with_several_addresses_gives_a_peer_its_id_but_no_seed)
{
	machine("10.0.0.5", "");
	names[0] = (typeof(names[0])){ "own", { "10.0.0.6", "10.0.0.5", "10.0.0.4" } };
	names[1] = (typeof(names[0])){ "other", { "fd00::1", "10.0.0.8", "10.0.0.7" } };

	finds(RING "\npeer r node 1 addr own:1\npeer r node 2 addr other:2",
	      "r: self 1 10.0.0.5 1 peer 2 10.0.0.7 2");
	finds(RING "join own,other",
	      "r: self 0.0.0.0 7700 join 1 10.0.0.5 7700 join 2 10.0.0.7 7700");
}

TEST(the_options_of_ringd_are_parsed)
{
	struct conf f = { 0 };
	const struct conf_ring *ring;

	machine("10.0.0.1", "");
	save("ring a\nring b scope network key /etc/b.key dev wg0 announce\n"
	     "ring c scope network insecure join x\n"
	     "ring d scope network insecure partition continue order fifo\n"
	     "ring e scope network insecure partition stop\npeer hand node 1 addr 10.0.0.1:1\n");
	CHECK(!conf_read(path, &f));
	ring = f.first;
	CHECK(!strcmp(ring->name, "a") && !conf_is_managed(ring) && !conf_is_network(ring));
	ring = ring->next;
	CHECK(!strcmp(ring->name, "b") && conf_is_managed(ring) && ring->announce);
	CHECK(!strcmp(ring->key, "/etc/b.key") && !strcmp(ring->dev, "wg0"));
	ring = ring->next;
	CHECK(conf_is_managed(ring) && !ring->announce && !ring->key && !ring->dev);
	ring = ring->next;
	CHECK(conf_is_managed(ring) && ring->continues);
	ring = ring->next;
	CHECK(!conf_is_managed(ring) && !ring->continues);
	ring = ring->next;
	CHECK(!strcmp(ring->name, "hand") && !ring->nest && !ring->next);
	conf_free(&f);
}

static __u32 option(const struct conf_ring *ring, __u16 type)
{
	const struct nlattr *attr = attr_find(ring->nest, type);

	return attr ? mnl_attr_get_u32(attr) : 0;
}

TEST(a_ring_inherits_from_the_ring_that_it_is_like)
{
	struct conf f = { 0 };
	struct conf_ring all;

	machine("10.0.0.1", "");
	save("ring c like r\nring d scope network dead 900 identify like r\n"
	     "ring r scope network key /k dead 500 mode 0666 resvport quorum majority functions\n"
	     "peer r node 1 addr 10.0.0.1:7700\npeer r node 2 addr 10.0.0.2:7700\n");
	CHECK(!conf_read(path, &f) && conf_resolve(&f));
	all = conf_like_expand(f.first);
	CHECK(conf_is_managed(f.first) && conf_is_network(&all));
	CHECK(!conf_has_ports(&all) && !conf_has_tunnel(&all) && !all.functions);
	CHECK(!strcmp(all.key, "/k") && all.majority);
	CHECK(all.self.node == 1 && all.peers->node == 2);
	CHECK(option(&all, DMRING_A_RING_DEAD_MS) == 500 && !option(&all, DMRING_A_RING_MODE));
	CHECK(option(f.first->next, DMRING_A_RING_DEAD_MS) == 900);
	CHECK(attr_ring_flags(f.first->next->nest) ==
	      (DMRING_RING_IDENTIFY | DMRING_RING_RESVPORT | DMRING_RING_NO_LISTENER));
	conf_free(&f);
}

TEST(a_short_file_implies_the_safe_options)
{
	static const struct {
		const char *lines;
		bool prefers_majority, majority, manual_bootstrap;
	} files[] = {
		{ "ring r key /k\npeer r node 1 addr a\npeer r node 2 addr b", true, false, false },
		{ "peer r node 1 addr a\nring r insecure", true, false, false },
		{ "ring r insecure node 1 listen a", true, false, false },
		{ "ring r key /k slow-host exclude\npeer r node 1 addr a", false, true, false },
		{ "ring r key /k quorum dynamic\npeer r node 1 addr a", false, false, false },
		{ "ring r key /k partition continue join a", false, false, false },
		{ "ring r key /k join a,b,c", false, false, true },
		{ "ring r key /k announce", false, false, true },
		{ "ring r key /k join a bootstrap auto", false, false, false },
		{ "ring r key /k join a\npeer r node 1 addr a", true, false, true },
		{ "ring r key /k join a node 2 listen b\npeer r node 1 addr a", true, false, false },
	};
	struct conf f = { 0 };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(files); i++) {
		save(files[i].lines);
		CHECK(!conf_read(path, &f));
		CHECK(conf_is_network(f.first));
		CHECK(f.first->prefers_majority == files[i].prefers_majority);
		CHECK(f.first->majority == files[i].majority);
		CHECK(f.first->manual_bootstrap == files[i].manual_bootstrap);
		conf_free(&f);
	}
}

/* Would a reload of the first @len bytes of @text replace the file @was? */
static bool is_reloaded(const char *was, const char *text, size_t len)
{
	struct conf old = { 0 }, f = { 0 };
	int saved = dup(STDERR_FILENO), log = memfd_create("stderr", 0), status;

	save(was);
	CHECK(!conf_read(path, &old));
	save(text);
	CHECK(!truncate(path, len));

	dup2(log, STDERR_FILENO);
	status = conf_read(path, &f) ?: conf_check_reload(&old, &f);
	dup2(saved, STDERR_FILENO);

	close(log);
	close(saved);
	conf_free(&f);
	conf_free(&old);
	return !status;
}

#define BASE	"ring r key /k lag 3s mode 0660\n#\npeer r node 1 addr a:7701\n"
#define PEER	"peer r node 2 addr 10.0.0.22\n"
#define NAMES	"reserve r shop user 33\n#\nreserve r shop user 34 user 35\n"
#define TABLE	"ring c like r order safe\ntable c keep /c.db keepers 3\n"

TEST(no_truncated_file_is_reloaded)
{
	/* The file in use, the entries of its successor, and what follows them */
	static const char *const files[][3] = {
		{ BASE PEER TABLE, BASE PEER TABLE, "" },
		{ BASE TABLE NAMES, BASE TABLE NAMES, "" },
		{ BASE TABLE, BASE PEER NAMES TABLE, "" },
		{ BASE PEER "#\n", BASE PEER, "#\n" },
		{ BASE PEER "# Notes\n", BASE PEER, "# Notes\n" },
		{ BASE PEER "end\n", BASE PEER, "end\n" },
	};
	char text[512];
	size_t i, len;

	for (i = 0; i < ARRAY_SIZE(files); i++) {
		snprintf(text, sizeof(text), "%s%s", files[i][1], files[i][2]);
		for (len = 0; len + 1 < strlen(files[i][1]); len++)
			CHECK(!is_reloaded(files[i][0], text, len));
		CHECK(is_reloaded(files[i][0], text, strlen(text)));
	}
}

TEST(deliberate_removals_are_reloaded)
{
	static const char *const files[][2] = {
		{ BASE PEER TABLE, BASE TABLE },
		{ BASE PEER TABLE, BASE "ring c like r order safe\ntable c keep /c.db\n" },
		{ BASE PEER "# Notes\n", BASE "# Notes\n" },
		{ BASE PEER TABLE, BASE "end # of the file" },
		{ BASE PEER TABLE, "end\n" },
		{ BASE PEER "end\n", BASE PEER },
		{ BASE PEER "ring local", BASE "ring local" },
		{ "# No ring yet\n", BASE "ring local" },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(files); i++)
		CHECK(is_reloaded(files[i][0], files[i][1], strlen(files[i][1])));
}

TEST(a_table_is_local_on_request_or_if_it_is_stored)
{
	static const char *const files[] = {
		BASE "ring c scope machine order safe\ntable c keep /none/c\n",
		BASE "ring c order safe\ntable c keep /dev/null\n",
		"ring r\nring c order safe\ntable c keep /none/c\n",
	};
	struct conf f = { 0 };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(files); i++) {
		save(files[i]);
		CHECK(!conf_read(path, &f));
		CHECK(!conf_is_network(conf_find_ring(&f, "c")));
		conf_free(&f);
	}
}

/* Captures stderr while an invalid file is parsed. */
static void read_file(const char *lines, char *said, size_t size)
{
	int old = dup(STDERR_FILENO), fd = memfd_create("stderr", 0);
	struct conf f = { 0 };
	ssize_t len;

	save(lines);
	dup2(fd, STDERR_FILENO);
	CHECK(conf_read(path, &f));
	conf_free(&f);
	dup2(old, STDERR_FILENO);
	len = pread(fd, said, size - 1, 0);
	said[len > 0 ? len : 0] = '\0';
	close(fd);
	close(old);
}

TEST(invalid_lines_are_rejected)
{
	static const struct {
		const char *lines;
		const char *says;
	} files[] = {
		{ LOCAL "key /k", ":1: \"key\" contradicts \"scope machine\"" },
		{ LOCAL "partition continue", ":1: \"partition\" contradicts \"scope machine\"" },
		{ LOCAL "\npeer r node 1 addr a", ":2: this peer contradicts \"scope machine\"" },
		{ RING "partition continue order total",
		  ":1: \"partition continue\" requires \"order fifo\"" },
		{ LOCAL "quorum majority", ":1: \"quorum\" contradicts \"scope machine\"" },
		{ LOCAL "bootstrap manual", ":1: \"bootstrap\" contradicts \"scope machine\"" },
		{ RING "bootstrap yes", ":1: \"bootstrap\": \"yes\" is neither auto nor manual" },
		{ "ring c like r bootstrap manual", "cannot have its own \"bootstrap\"" },
		{ RING "quorum", ":1: \"quorum\" needs a value: majority or dynamic" },
		{ RING "quorum 2", ":1: \"quorum\": \"2\" is neither majority nor dynamic" },
		{ RING "quorum majority partition continue", "contradicts \"quorum majority\"" },
		{ RING "quorum majority announce", ":1: \"quorum majority\" needs a \"peer\"" },
		{ RING "auth required", ":1: \"auth required\" needs \"key FILE\"" },
		{ RING "key /k auth optional", "remove it when all hosts have release 1.4" },
		{ RING "key /k auth none", ":1: \"auth\": \"none\" is invalid; expected required" },
		{ RING "partition", ":1: \"partition\" needs a value: stop or continue" },
		{ RING "partition go", ":1: \"partition\": \"go\" is neither stop nor continue" },
		{ "ring r scope network join a", ":1: the ring is not encrypted" },
		{ "ring r scope network dev wg0 functions", ":1: \"functions\" without a key" },
		{ "ring c like", ":1: \"like\" needs a value" },
		{ "ring c like r", ":1: \"like\": ring \"r\" is not in" },
		{ "ring c like r\npeer r node 1 addr a:1", ":1: \"like\": ring \"r\" is not in" },
		{ "ring c like c", ":1: ring \"c\" cannot be like itself" },
		{ "ring r\nring c like r", ":2: \"like\": ring \"r\" (line 1) has no hosts" },
		{ RING "\nring c like r\nring d like c",
		  ":3: \"like\": ring \"c\" is itself like \"r\" (line 2)" },
		{ RING "\nring c like r\npeer c node 1 addr a:1",
		  ":3: ring \"c\" takes its hosts from \"r\" (line 2)" },
		{ "ring c like r key /k", ":1: a ring with \"like\" cannot have its own \"key\"" },
		{ "ring c quorum dynamic like r", "cannot have its own \"quorum\"" },
		{ "ring c like r functions", "move it to the line of ring \"r\"" },
		{ "ring c like r join a", "cannot have its own \"join\"" },
		{ "ring c like r insecure", "cannot have its own \"insecure\"" },
		{ "ring c like r scope machine", ":1: \"like\" contradicts \"scope machine\"" },
		{ RING "quorum majority\nring c like r partition continue",
		  ":2: \"partition continue\" contradicts \"quorum majority\" of ring \"r\"" },
		{ RING "order safe\nring c like r\ntable c keep /c",
		  ":3: table \"c\" needs an ordered ring" },
		{ RING "join", ":1: \"join\" needs a value" },
		{ RING "join a,", ":1: \"join\" needs a value" },
		{ RING "join a,,b", ":1: \"join\": \"\" has no address before the port" },
		{ RING "join a:x", ":1: \"join\": \"x\" is not a port number" },
		{ RING "key /k key /l", ":1: \"key\" is given twice" },
		{ RING "key k", ":1: \"key\": k is not an absolute path" },
		{ RING "key \"/k\"", ":1: \"key\": \"/k\" is not an absolute path" },
		{ RING "\npeer r node 1 addr 10.1:7700",
		  ":2: \"addr\": \"10.1\" is not an IPv4 address" },
		{ RING "\npeer r node 1 addr a\npeer r node 2 addr A:7700",
		  ":3: node 1 in line 2 already has this address" },
		{ RING "slow-host exclude quorum dynamic", "needs \"quorum majority\"" },
		{ RING "slow-host exclude join a", ":1: \"slow-host exclude\" needs a \"peer\"" },
		{ RING "\nend\nring c", ":3: this line follows \"end\"" },
		{ RING "\nend now", ":2: unexpected argument \"now\"" },
		{ "ring r key /k\npeer r node 1 addr a\nring c order safe\ntable c keep /none/c",
		  ":3: each host would have its own table \"c\"; add \"like r\"" },
		{ "table c keep /none/c\nring c order total\nring r key /k join a",
		  ":2: each host would have its own table" },
		{ "ring c order safe key /k listen 0.0.0.0\ntable c keep /none/c\n"
		  "ring r key /k\npeer r node 1 addr a:7701",
		  ":1: each host would have its own table \"c\"; add \"like r\"" },
		{ RING "\npeer r node 1 addr a:1\npeer r node 1 addr b:1",
		  ":3: node 1 is already defined in line 2" },
		{ RING "node 1 listen 10.0.0.1:1\npeer r node 1 addr 10.0.0.2:1",
		  ":2: node 1 is this host" },
	};
	char said[512];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(files); i++) {
		read_file(files[i].lines, said, sizeof(said));
		EXPECT_CONTAINS(said, files[i].says);
		EXPECT_CONTAINS(said, path);
	}
}

/* libdmring looks for "table" lines even in a file that the programs reject. */
TEST(invalid_text_hides_no_table_line)
{
	static char bytes[] = "# a\rring \0r\ntable\xc2\xa0t keep /db\n";
	FILE *file = fmemopen(bytes, sizeof(bytes) - 1, "r");
	char *argv[TEXT_WORDS + 1], *rest;
	struct dmtext t;

	CHECK(dmtext_load_lines(&t, file, TEXT_MAX) == -EILSEQ && t.line == 1 && strstr(t.error, "NUL"));
	rest = t.data;
	CHECK(dmtext_split(&rest, argv) == 0);
	CHECK(dmtext_split(&rest, argv) == 2 && !strcmp(argv[1], "r"));
	CHECK(dmtext_split(&rest, argv) == 4 && !strcmp(argv[0], "table") && !strcmp(argv[1], "t"));
	CHECK(dmtext_split(&rest, argv) == -1);
	free(t.data);
	fclose(file);
}

/* Under the sanitizers: any bytes decode to words without separators. */
TEST(random_bytes_are_decoded_safely)
{
	static const char alphabet[] = "\0\0\xff\xfe\xef\xbb\xbf\xc2\x85\xa0\xd8\xdc\r\n #ab";
	char bytes[200], *argv[TEXT_WORDS + 1], *rest;
	unsigned int seed = 1, round, words = 0;
	struct dmtext t;
	int i, n;

	for (round = 0; round < 20000; round++) {
		FILE *file;

		n = 1 + rand_r(&seed) % sizeof(bytes);
		for (i = 0; i < n; i++)
			bytes[i] = alphabet[rand_r(&seed) % (sizeof(alphabet) - 1)];
		file = fmemopen(bytes, n, "r");
		n = dmtext_load_lines(&t, file, TEXT_MAX);
		CHECK(t.data && n == (t.line ? -EILSEQ : 0));
		for (rest = t.data; (n = dmtext_split(&rest, argv)) >= 0; words += n)
			for (i = 0; i < n; i++)
				CHECK(*argv[i] && *argv[i] != '#' && !strpbrk(argv[i], " \r\n"));
		free(t.data);
		fclose(file);
	}
	CHECK(words > 20000);
}

int main(int argc, char **argv)
{
	int fd = mkstemp(path), status;

	close(fd);
	status = test_harness_run(argc, argv);
	unlink(path);
	return status;
}
