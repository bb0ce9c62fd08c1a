// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl ports: what the firewall of each host must pass, according to a configuration file */
#include <string.h>

#include "common/conf/config.h"
#include "common/proto/functions.h"
#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "common/util/stdout.h"
#include "ringctl.h"

static const struct out_field columns[] = {
	{ .name = "ring" }, { .name = "protocol" }, { .name = "port" }, { .name = "interface" },
	{ .name = "purpose" }, { .name = "last_port" }, { }
};

struct rule {
	const char *protocol;
	in_port_t port;
	const char *interface;
	const char *purpose;
	in_port_t last_port;	/* the end of a range, or 0 */
};

static void add_rule(struct json_object *rows, const char *ring, struct rule r)
{
	struct json_object *row = json_object_new_object(), *other;
	size_t i;

	field_set_text(row, "ring", ring);
	field_set_text(row, "protocol", r.protocol);
	field_set_number(row, "port", ntohs(r.port));
	if (r.interface)
		field_set_text(row, "interface", r.interface);
	field_set_text(row, "purpose", r.purpose);
	if (r.last_port)
		field_set_number(row, "last_port", ntohs(r.last_port));
	for (i = 0; (other = json_object_array_get_idx(rows, i)); i++)
		if (json_object_equal(row, other))
			break;
	if (other)
		json_object_put(row);
	else
		json_object_array_add(rows, row);
}

static const char *link_interface(const struct conf_ring *ring)
{
	return conf_has_tunnel(ring) ? RINGD_TUNNEL_PREFIX "*" : ring->dev;
}

static void add_ring(struct json_object *rows, const struct conf_ring *ring, in_port_t port)
{
	const char *name = ring->name;
	in_port_t tunnel_port = ringd_tunnel_port(port);

	add_rule(rows, name, (struct rule){ "udp", port, ring->dev, "membership", 0 });
	if (conf_has_tunnel(ring))
		add_rule(rows, name, (struct rule){ "udp", tunnel_port, NULL, "tunnel", 0 });
	add_rule(rows, name, (struct rule){ "tcp", port, link_interface(ring), "links", 0 });
}

static in_port_t port_of(const char *text)
{
	return addr_split(text, htons(CONF_DEFAULT_PORT), NULL, 0);
}

/* The result is the same on all hosts, so that the rules can be made before a host exists. */
static void add_ports(struct json_object *rows, const struct conf_ring *ring)
{
	const struct conf_host *h = ring->peers ?: ring->joins;

	if (ring->self.text)
		add_ring(rows, ring, port_of(ring->self.text));
	else if (!h)
		add_ring(rows, ring, htons(CONF_DEFAULT_PORT));
	for (; h && !ring->self.text; h = h->next)
		add_ring(rows, ring, port_of(h->text));
	if (!conf_has_tls(ring))
		add_rule(rows, ring->name, (struct rule){
			"tcp", htons(BYPASS_PORT_FIRST), link_interface(ring), "bypass",
			htons(BYPASS_PORT_LAST) });
	if (ring->announce)
		add_rule(rows, ring->name, (struct rule){
			"udp", htons(RINGD_ANNOUNCE_PORT), ring->dev, "discovery", 0 });
}

/* Not a table of its own: a rule there could not override another table's "drop". */
static int print_nft(struct json_object *rows)
{
	struct json_object *row;
	const char *interface;
	size_t i;

	for (i = 0; (row = json_object_array_get_idx(rows, i)); i++)
		if (strpbrk(field_text(row, "interface"), "\"\\"))
			return log_err("nftables cannot express the device name %s",
				       field_text(row, "interface"));
	puts("# Include this file in the input chain of an inet table. The chain must also accept");
	puts("# \"ct state established,related\", IPv6 neighbour discovery, and IGMP or MLD.");
	for (i = 0; (row = json_object_array_get_idx(rows, i)); i++) {
		interface = field_text(row, "interface");
		if (*interface)
			printf("iifname \"%s\" ", interface);
		printf("%s dport %llu", field_text(row, "protocol"), field_number(row, "port"));
		if (field_number(row, "last_port"))
			printf("-%llu", field_number(row, "last_port"));
		printf(" accept comment \"dmring %s\"\n", field_text(row, "purpose"));
	}
	return output_commit();
}

static int print_ports(const char *path, bool nft)
{
	struct out out = { .fields = columns, .columns = true, .list = json_object_new_array() };
	const struct conf_ring *ring;
	struct conf conf = { 0 };
	int status = conf_read(path, &conf);

	for (ring = conf.first; ring && !status; ring = ring->next)
		if (conf_has_ports(ring))
			add_ports(out.list, ring);
	if (!status)
		status = nft ? print_nft(out.list) : out_print(&out);
	json_object_put(out.list);
	conf_free(&conf);
	return status;
}

static int ports(struct args *w)
{
	const char *word, *path = NULL;
	bool nft = false;

	while ((word = args_next(w))) {
		if (!strcmp(word, "--nft"))
			nft = true;
		else if (!path && (word[0] != '-' || !word[1]))
			path = word;
		else
			return args_error(w, "unexpected argument \"%s\"", word);
	}
	return print_ports(path ?: CONF_DEFAULT, nft);
}

const struct verb ports_verbs[] = {
	VERB(NULL, "[--nft] [CONF]", ports,
	     .help = "Print the ports that the hosts must open to each other for the file CONF\n"
		     "(default /etc/dmring.conf). With --nft, print nftables rules.",
	     .example = "ringctl ports --nft"),
	{ }
};
