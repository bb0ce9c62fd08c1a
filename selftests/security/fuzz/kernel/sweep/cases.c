// SPDX-License-Identifier: GPL-2.0-only
/* Every operation of the module, in each state in which it allocates or copies differently */
#include "sweep.h"

#define NETWORK		"ring scope=1;"
#define PEER		NETWORK "netlink cmd=PEER_ADD @PEER_NODE=2 @PEER_ADDR=1;"
#define SERVER		"join flags=ATTACH_CALLS; ioctl call=OFFER;"
#define SUBSCRIBER	"join; ioctl call=SUBSCRIBE;"
#define CLIENT		"join member=1 flags=ATTACH_CALLS;"
#define REQUESTED	"ring;" SERVER CLIENT "request member=1; collect;"
#define REPLIED		"collect member=1 size=100"
#define RESERVATION	"netlink cmd=RESERVATION_SET @RESERVATION_SOURCE=0 "
#define RESERVE		RESERVATION "@RESERVATION_ENTRY=0x0201;"	/* "a" for user 1 */
#define GROUP(verb)	"netlink cmd=QUEUE_GROUP_" #verb " @QUEUE_GROUP_SOURCE=0 " \
			"@QUEUE_GROUP_SERVICE=0 @QUEUE_GROUP_TOPIC=0x61;"
#define ECHO		"write size=9; read size=9;"
#define DRAINED		"read size=9 how=1 error=EAGAIN"
#define CONTAINER(verb)	"netlink cmd=CONTAINER_" #verb " @CONTAINER_FD=1;"
#define OBJECTS(cmd, n)	"netlink dump=1 how=1 cmd=" #cmd "_GET count=" #n ";"
#define ATTACHED	OBJECTS(MEMBER, 1) ECHO

/* Each page of vmalloc memory is an allocation. */
#define LOG_PAGES	16
#define SLOT_PAGES	4
/* Netlink allocates a message and a table of attributes before it calls the module. */
#define NETLINK(more)	2 + (more), 1

const struct sweep_case sweep_cases[] = {
	{ "open", "ring", "open", "attach;" ATTACHED, 2, 0 },
	{ "close", "ring; attach", "close", OBJECTS(MEMBER, 0) },
	{ "attach", "ring; open", "attach user=2", ATTACHED, SLOT_PAGES + 1, 2 },
	{ "attach for the opener", "ring; open", "attach call=ATTACH_OPENER", ATTACHED,
	  SLOT_PAGES + 1, 2 },
	{ "attach for calls", "ring; open", "attach flags=ATTACH_CALLS",
	  "ioctl call=OFFER;" ATTACHED, SLOT_PAGES + 2, 2, CASE_KVMALLOC },
	{ "attach for calls, network", NETWORK "open", "attach flags=ATTACH_CALLS",
	  "ioctl call=OFFER;" OBJECTS(MEMBER, 1), SLOT_PAGES + LOG_PAGES, 2, CASE_KVMALLOC },
	{ "detach", "ring; attach", "ioctl call=DETACH", OBJECTS(MEMBER, 0) },
	{ "submit", "ring; join; send size=9 how=1", "ioctl call=SUBMIT", "receive size=9" },
	{ "enter", "ring; join; send size=9 how=1",
	  "ioctl call=ENTER flags=ENTER_SUBMIT|ENTER_READ ms=400", "receive size=9", 0, 1 },
	{ "send", "ring; attach", "ioctl call=SEND size=10000", "read size=10000;" DRAINED, 0, 1 },
	{ "send, queued", NETWORK "attach", "ioctl call=SEND size=10000",
	  "ioctl call=SEND size=10000 error=EAGAIN", 1, 2, CASE_KVMALLOC },
	{ "ballot", NETWORK "attach", "ioctl call=BALLOT value=7",
	  "ioctl call=RESIGN error=EPERM", 0, 1 },
	{ "resign", NETWORK "attach; attach member=1", "ioctl call=RESIGN",
	  "ioctl call=RESIGN error=EPERM", 0, 1 },
	{ "offer", "ring; attach flags=ATTACH_CALLS", "ioctl call=OFFER", OBJECTS(SERVICE, 1),
	  2, 2 },
	{ "offer, second server", NETWORK SERVER CLIENT, "ioctl call=OFFER member=1",
	  "ioctl call=OFFER member=1 error=EEXIST", 2, 2 },
	{ "withdraw an offer", "ring;" SERVER, "ioctl call=OFFER flags=OFFER_END",
	  OBJECTS(SERVICE, 0), 0, 1 },
	{ "subscribe", "ring; join", "ioctl call=SUBSCRIBE", OBJECTS(TOPIC, 1), 6, 2,
	  CASE_KVMALLOC | CASE_AREA },
	{ "subscribe, second member", "ring;" SUBSCRIBER "join member=1",
	  "ioctl call=SUBSCRIBE member=1", "ioctl call=SUBSCRIBE member=1 error=EEXIST", 3, 2,
	  CASE_AREA },
	{ "unsubscribe", "ring;" SUBSCRIBER, "ioctl call=SUBSCRIBE flags=SUBSCRIBE_END",
	  OBJECTS(TOPIC, 0), 0, 1 },
	{ "publish", "ring;" SUBSCRIBER, "ioctl call=PUBLISH size=10000",
	  "ioctl call=ENTER flags=ENTER_READ ms=400", 0, 1 },
	{ "first status", "ring; attach", "ioctl call=STATUS", OBJECTS(STATUS, 1), 2, 1,
	  CASE_KVMALLOC },
	{ "second status", NETWORK "attach; ioctl call=STATUS", "ioctl call=STATUS value=2",
	  OBJECTS(STATUS, 1), 1, 1 },
	{ "statuses", "ring; attach; ioctl call=STATUS", "ioctl call=STATUSES", "", 0, 3,
	  CASE_REPEATS },
	{ "position", "ring; attach", "ioctl call=POSITION", "", 0, 2, CASE_REPEATS },
	{ "first request", "ring;" SERVER CLIENT "request member=1 size=9 how=1",
	  "ioctl call=SUBMIT member=1", "collect size=9" },
	{ "request from a buffer", "ring;" SERVER CLIENT "request member=1; collect",
	  "ioctl call=REQUEST member=1 size=100", "collect size=100", 1, 2, CASE_KVMALLOC },
	{ "reply", REQUESTED, "ioctl call=REPLY size=100", REPLIED, 1, 2, CASE_KVMALLOC },
	{ "write", "ring; attach", "write size=9", "read size=9;" DRAINED, 0, 1 },
	{ "write, large", "ring; attach", "write size=10000", "read size=10000;" DRAINED, 1, 1,
	  CASE_KVMALLOC },
	{ "read", "ring; attach; write size=9", "read size=9", DRAINED, 0, 1 },
	{ "poll", "ring; attach; write size=9", "poll flags=1", "read size=9", 0, 1 },

	{ "map the user page", "ring; attach", "map area=0", "map area=0 error=EBUSY", 1, 0 },
	{ "map the kernel page", "ring; attach", "map area=1", "touch area=1", 1, 0, CASE_REPEATS },
	{ "map the input space", "ring; attach", "map area=2", "touch area=2", 1, 0, CASE_REPEATS },
	{ "map the output space", "ring; attach", "map area=3", "touch area=3", 1, 0,
	  CASE_REPEATS },
	{ "map the group page", "ring; attach", "map area=4", "touch area=4", 1, 0, CASE_REPEATS },
	{ "map the log", "ring; attach", "map area=5", "touch area=5", 1, 0, CASE_REPEATS },
	{ "map the index", "ring; attach", "map area=6", "touch area=6", 1, 0, CASE_REPEATS },
	{ "page faults", "ring @RING_LOG_SIZE=0x200000; attach; map area=5", "touch area=5",
	  ATTACHED },
	{ "unmap the user page", "ring; attach; map", "unmap", OBJECTS(MEMBER, 0) },
	{ "move the user page", "ring; attach; map", "remap error=EPERM", OBJECTS(MEMBER, 1), 0, 0,
	  CASE_REPEATS },

	{ "ring add", "", "ring", "attach;" ATTACHED, NETLINK(LOG_PAGES + 7), CASE_KVMALLOC },
	{ "ring add, network", "", "ring scope=1 order=ORDER_TOTAL @RING_DEV=3",
	  "attach;" OBJECTS(MEMBER, 1), NETLINK(LOG_PAGES + 10), CASE_KVMALLOC },
	{ "ring set", "ring; listen", "netlink cmd=RING_SET @RING_MODE=0600",
	  "attach user=2 error=EACCES", NETLINK(0) },
	{ "ring set, device", NETWORK, "netlink cmd=RING_SET @RING_DEV=3", "", NETLINK(0) },
	{ "ring del", PEER "listen;" SERVER, "netlink cmd=RING_DEL", OBJECTS(RING, 0), NETLINK(0) },
	{ "ring get", "ring", "netlink cmd=RING_GET count=1", "", NETLINK(1), CASE_REPEATS },
	{ "peer add", NETWORK, "netlink cmd=PEER_ADD @PEER_NODE=2 @PEER_ADDR=1", OBJECTS(PEER, 1),
	  NETLINK(0) },
	{ "peer set", PEER, "netlink cmd=PEER_SET @PEER_NODE=2 @PEER_ADDR=2",
	  "netlink cmd=PEER_ADD @PEER_NODE=3 @PEER_ADDR=2 error=EADDRINUSE", NETLINK(0) },
	{ "peer del", PEER, "netlink cmd=PEER_DEL @PEER_NODE=2", OBJECTS(PEER, 0), NETLINK(0) },
	{ "member evict", "ring; attach", "netlink cmd=MEMBER_EVICT @MEMBER_ID=0",
	  OBJECTS(MEMBER, 0), NETLINK(0) },
	{ "proxy elect", NETWORK "attach; attach member=1", "netlink cmd=PROXY_ELECT @MEMBER_ID=1",
	  "ioctl call=RESIGN error=EPERM", NETLINK(0) },
	{ "alert", "ring; listen", "netlink cmd=ALERT @EVENT_WHY=0", "", NETLINK(0), CASE_REPEATS },
	{ "auth set", PEER, "netlink cmd=AUTH_SET @AUTH_KEYS=1 @AUTH_REQUIRED=1", "", NETLINK(0) },
	{ "senders set", NETWORK "attach", "netlink cmd=SENDERS_SET @SENDERS_DRAINED=1", "",
	  NETLINK(0) },
	{ "reservation set", "ring;" SERVER, RESERVE, OBJECTS(RESERVATION, 1) OBJECTS(MEMBER, 0),
	  NETLINK(1), CASE_KVMALLOC },
	{ "reservation set, one name", "ring;" RESERVE,
	  RESERVATION "@RESERVATION_NAME=1 @RESERVATION_ENTRY=0x0202", OBJECTS(RESERVATION, 2),
	  NETLINK(1) },
	{ "queue group add", "ring;" SERVER, GROUP(ADD), OBJECTS(QUEUE_GROUP, 1), NETLINK(1),
	  CASE_KVMALLOC },
	{ "queue group del", "ring;" GROUP(ADD), GROUP(DEL), OBJECTS(QUEUE_GROUP, 0), NETLINK(1),
	  CASE_KVMALLOC },
	{ "service purge", "ring;" SERVER, "netlink cmd=SERVICE_PURGE @SERVICE_NAME=0 count=1", "",
	  NETLINK(1) },
	{ "container add", "ring", CONTAINER(ADD), "attach host=1;" CONTAINER(DEL), NETLINK(0) },
	{ "container del", "ring;" CONTAINER(ADD) "attach host=1", CONTAINER(DEL),
	  OBJECTS(MEMBER, 0), NETLINK(0) },
	{ "view get", NETWORK, "netlink cmd=VIEW_GET count=1", "", NETLINK(1), CASE_REPEATS },
	{ "view prepare", NETWORK "attach", "prepare hosts=1",
	  "fill hosts=1; install hosts=1;" ECHO, NETLINK(1) },
	{ "view fill", NETWORK "attach; prepare hosts=1", "fill hosts=1", "install hosts=1;" ECHO,
	  NETLINK(1) },
	{ "view install", NETWORK "attach; prepare hosts=1; fill hosts=1", "install hosts=1", ECHO,
	  NETLINK(0) },

	{ "dump rings", "ring; ring ring=1", OBJECTS(RING, 2), "", NETLINK(0), CASE_REPEATS },
	{ "dump peers", PEER, OBJECTS(PEER, 1), "", NETLINK(0), CASE_REPEATS },
	{ "dump members", "ring; ring ring=1; attach; attach member=1 ring=1",
	  OBJECTS(MEMBER, 2), "", NETLINK(1), CASE_REPEATS },
	{ "dump views", NETWORK, OBJECTS(VIEW, 1), "", NETLINK(0), CASE_REPEATS },
	{ "dump services", "ring;" SERVER, OBJECTS(SERVICE, 1), "", NETLINK(0), CASE_REPEATS },
	{ "dump the statistics of services", "ring;" SERVER, OBJECTS(SERVICE_STATS, 1), "",
	  NETLINK(0), CASE_REPEATS },
	{ "dump topics", "ring;" SUBSCRIBER, OBJECTS(TOPIC, 1), "", NETLINK(0), CASE_REPEATS },
	{ "dump statuses", "ring; attach; ioctl call=STATUS", OBJECTS(STATUS, 1), "", NETLINK(0),
	  CASE_REPEATS },
	{ "dump reservations", "ring;" RESERVE, OBJECTS(RESERVATION, 1), "", NETLINK(0),
	  CASE_REPEATS },
	{ "dump queue groups", "ring;" GROUP(ADD), OBJECTS(QUEUE_GROUP, 1), "", NETLINK(0),
	  CASE_REPEATS },
	{ "dump containers", CONTAINER(ADD), OBJECTS(CONTAINER, 1), "", NETLINK(0), CASE_REPEATS },
	{ "dump a missing ring", "", "netlink dump=1 cmd=PEER_GET error=ENOENT", "", NETLINK(0),
	  CASE_REPEATS },

	{ "thread: listen, connect and accept",
	  "ring host=1 scope=1;" NETWORK "peers hosts=3; attach flags=ATTACH_SEND_ONLY;"
	  "attach member=1 host=1; links hosts=3",
	  "netlink cmd=RING_SET @RING_DEV=3; netlink cmd=RING_SET @RING_DEV=6;"
	  "write size=9; read member=1 size=9", "read member=1 size=9 how=1 error=EAGAIN",
	  10, 0, CASE_THREAD | CASE_REPEATS },
	{ }
};
