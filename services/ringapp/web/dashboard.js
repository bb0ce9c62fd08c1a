// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The dashboard. It polls "?status" every second, and displays the gateway's verdict. It only judges
 * whether that verdict is too old. Text from members is only used in text nodes.
 */

/** @typedef {Record<string, any>} Row - an object of "?status" */

const PERIOD_MS = 1000;
const STALE_MS = 4000;
const TIMEOUT_MS = 10000;
const ROWS_MAX = 200;
const RADIUS = 96;
const OUTSIDE_X = 190;
const LABEL_MAX = 16;
/** The columns with users' text, which may break anywhere to leave space for the figures */
const TEXT_COLUMNS = new Set(["service", "services", "host", "hosts", "from", "to", "member", "program",
	"function", "name", "text", "detail", "event"]);

const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
/** @type {Map<number, Row>} The hosts in ringd's survey, by node ID */
let surveyed = new Map();
/** @type {Map<number, Row>} Reports from the ringapps of the hosts that the survey cannot cover */
const reports = new Map();
/** @type {Map<number, Row>} The names and states of the hosts, by node ID */
let known = new Map();

/** @param {string} id */
function byId(id) {
	return /** @type {HTMLElement} */ (document.getElementById(id));
}

/**
 * @param {string} namespace
 * @returns {(tag: string, attributes: Row, ...children: (Node | string)[]) => Element}
 */
function elementFactory(namespace) {
	return (tag, attributes, ...children) => {
		const element = document.createElementNS(namespace, tag);

		for (const [name, value] of Object.entries(attributes))
			element.setAttribute(name, value);
		element.append(...children);
		return element;
	};
}

const html = elementFactory("http://www.w3.org/1999/xhtml");
const svg = elementFactory("http://www.w3.org/2000/svg");

/** @param {Row} judged - with the gateway's word and colour for its state */
function badge({ label, tone }) {
	return html("span", { class: `badge ${tone}` }, label);
}

/**
 * @param {number} n
 * @param {string} noun
 */
function count(n, noun) {
	return `${n} ${noun}${n === 1 ? "" : "s"}`;
}

/** @param {number | undefined} us */
function duration(us) {
	if (us === undefined)
		return null;

	const [unit, size] = us < 1e3 ? ["µs", 1] : us < 1e6 ? ["ms", 1e3] : ["s", 1e6];

	return `${Number((us / size).toPrecision(us < 100 * size ? 2 : 3))} ${unit}`;
}

/**
 * @param {string} kind - a colour, or ""
 * @param {string | null} text
 */
function marked(kind, text) {
	return kind && text ? html("b", { class: kind }, text) : text;
}

/**
 * A host's links and its number of members, if they are known
 * @param {Row} host
 * @returns {{links?: Row[], members?: number}}
 */
function figuresOf({ node, service }) {
	const { answered, links, totals } = surveyed.get(node) ?? {};

	if (answered)
		return { links, members: totals.members };
	return (service && reports.get(node)) || {};
}

/**
 * The first label of the host's name, or the node ID if that label is too long or not unique
 * @param {Row} host
 */
function shortName({ node, name }) {
	/** @type {(text: string) => string} */
	const label = text => text.split(/\.| #/)[0];

	const isShared = [...known.values()].some(other => other.node !== node && label(other.name) === label(name));

	return isShared || label(name).length > LABEL_MAX ? `#${node}` : label(name);
}

/** @param {number} node */
function hostName(node) {
	return known.get(node)?.name ?? `host ${node}`;
}

/**
 * The kernel knows a host only by its number. So does ringd, unless dmring.conf has a name.
 * @param {string} text
 */
function withNames(text) {
	return text.replace(/\b(?:host|node) (\d+)\b/g, (_, node) => hostName(Number(node)));
}

/**
 * Replacing an unchanged element would clear the user's selection, and lose a click on a link.
 * @param {Element} old
 * @param {Element} fresh
 */
function update(old, fresh) {
	if (old.isEqualNode(fresh))
		return;
	if (!["table", "tr"].includes(fresh.localName) || old.children.length !== fresh.children.length)
		old.replaceWith(fresh);
	else
		[...fresh.children].forEach((child, i) => update(old.children[i], child));
}

/**
 * @param {string} id
 * @param {Row[]} rows - the keys become the column headings; a value is text or an element
 * @param {number} [omitted] - the number of further rows that the server left out
 */
function showTable(id, rows, omitted = 0) {
	const more = Math.max(rows.length - ROWS_MAX, 0) + omitted;
	const names = Object.keys(rows[0] || {});
	/** @type {(tag: string, cells: unknown[]) => Element} */
	const line = (tag, cells) => html("tr", {}, ...cells.map((cell, i) =>
		html(tag, tag === "td" && TEXT_COLUMNS.has(names[i]) ? { class: "text" } : {},
			cell instanceof Element ? cell : String(cell ?? "–"))));
	const table = html("table", { id }, line("th", rows.length ? names : ["none"]),
		...rows.slice(0, ROWS_MAX).map(row => line("td", Object.values(row))));

	if (more)
		table.append(line("th", [`and ${more} more`]));
	update(byId(id), table);
}

/** @param {number} turn - clockwise from the top; 1 is a full circle */
function place(turn) {
	return `${RADIUS * Math.sin(2 * Math.PI * turn)} ${-RADIUS * Math.cos(2 * Math.PI * turn)}`;
}

/** @param {string | undefined} state */
function linkTone(state) {
	return state === "up" ? "good" : state ? "bad" : "dim";
}

/**
 * @param {Row} from
 * @param {Row} to
 */
function drawLink(from, to) {
	const span = (to.turn - from.turn + 1) % 1;
	const arc = `M${place(from.turn)} A${RADIUS} ${RADIUS} 0 ${Number(span > 0.5)} 1 ${place(to.turn)}`;
	const transform = `rotate(${360 * (from.turn + span / 2)}) translate(0 ${-RADIUS})`;

	return svg("g", { class: linkTone(from.link) }, svg("path", { class: "link", d: arc }),
		svg("path", { class: "arrow", d: "M-5 -5 L6 0 L-5 5z", transform }));
}

/**
 * @param {Row} host
 * @param {string} at - its coordinates
 * @param {number} r
 */
function drawHost(host, at, r) {
	const note = r < 30 || host.label === "up" ? "" : host.label;
	const short = r < 30 ? `${host.node}` : shortName(host);
	/** @type {(text: string, most: number) => number} */
	const fit = (text, most) => Math.min(most, 2.7 * r / text.length);

	return svg("g", { class: `${host.tone} ${host.self ? "self" : ""}`, transform: `translate(${at})` },
		svg("title", {}, `${host.name}: ${host.label}`), svg("circle", { r }),
		svg("text", { "y": note ? -r / 5 : 0, "font-size": fit(short, 18) }, short),
		svg("text", { "class": "note", "y": r / 4, "font-size": fit(note, 13) }, note));
}

/**
 * A host knows only its own links, but the state "closed" means that all links are up.
 * @param {Row} ring
 * @param {Row} from
 * @param {Row} to
 */
function linkState(ring, from, to) {
	if (from.self || to.self)
		return from.self ? to.out : from.in;
	return ring.state === "closed" ? "up" :
		figuresOf(from).links?.find(peer => peer.node === to.node)?.out ?? reports.get(from.node)?.out;
}

/**
 * Hosts that are not in the view stand beside the ring.
 * @param {Row} ring
 * @param {Row[]} hosts - in the order of their node IDs
 */
function drawRing(ring, hosts) {
	const outside = hosts.filter(host => !host.in_view), step = 2.8 * RADIUS / outside.length;
	const linked = hosts.filter(host => host.in_view).map((host, i, all) =>
		({ ...host, turn: i / all.length }));
	const links = linked.length < 2 ? [] : linked.map((host, i) => {
		const next = linked[(i + 1) % linked.length];

		return drawLink({ ...host, link: linkState(ring, host, next) }, next);
	});

	byId("circle").replaceChildren(...links,
		...linked.map(host => drawHost(host, place(host.turn), Math.min(40, 2.4 * RADIUS / linked.length))),
		...outside.map((host, i) => drawHost(host,
			`${OUTSIDE_X} ${(i + 0.5 - outside.length / 2) * step}`, Math.min(40, 0.45 * step))));
	byId("circle").setAttribute("viewBox", `-140 -140 ${outside.length ? 375 : 280} 280`);
}

/**
 * @param {Row} ring
 * @param {Row[]} hosts - those of the view, in the order of their node IDs
 */
function showLinks(ring, hosts) {
	byId("network").hidden = hosts.length < 2;

	showTable("links", hosts.map((from, i) => {
		const to = hosts[(i + 1) % hosts.length], state = linkState(ring, from, to);
		/** @type {Row[] | undefined} */
		const peers = from.self ? hosts : figuresOf(from).links;
		const link = peers?.find(peer => peer.node === to.node);

		return {
			"from": from.name, "to": to.name, "state": state ? badge({ label: state, tone: linkTone(state) }) : null,
			"round trip": link?.rtt_us ? `${(link.rtt_us / 1000).toFixed(2)} ms` : null,
			"retransmits": link?.retransmits,
			"send queue": link?.backlog && `${Math.ceil(link.backlog / 1024)} KiB`,
		};
	}));
}

/**
 * @param {Row} ring
 * @param {Row[]} peers - the kernel's list, which may lack a dead host
 * @param {Row[]} services
 */
function showHosts(ring, peers, services) {
	const hosts = [...known.values()].sort((a, b) => a.node - b.node).map(host =>
		({ ...peers.find(peer => peer.node === host.node), ...host }));

	drawRing(ring, hosts);
	showLinks(ring, hosts.filter(host => host.in_view));
	showTable("hosts", hosts.map(host => ({
		ID: host.node,
		host: html("span", {}, host.name, html("span", { class: "dim" }, host.self ? " (this host)" : "")),
		state: badge(host),
		services: services.filter(service => service.hosts.includes(host.node)).length,
		members: host.self ? ring.members : host.state === "up" ? figuresOf(host).members : null,
	})));
}

/**
 * Says why the lists of some hosts are missing.
 * @param {Row | null} cluster
 */
function showGaps(cluster) {
	const lines = [...surveyed.values()].filter(host => !host.answered && known.get(host.node)?.state === "up")
		.map(host => `${hostName(host.node)}: ${host.error}`);

	if (cluster?.error && known.size > 1)
		lines.push(`The lists of other hosts are missing: ${cluster.error}`);
	Object.assign(byId("gaps"), { textContent: lines.join("\n"), hidden: !lines.length });
}

/**
 * Shows one list of all hosts in one table.
 * @param {string} list - its name in the survey, and the table's ID
 * @param {Row[]} hosts
 * @param {(item: Row) => Row} toRow
 */
function showOfHosts(list, hosts, toRow) {
	const rows = hosts.flatMap(host => (host[list] ?? []).map((/** @type {Row} */ item) =>
		({ host: hostName(host.node), ...toRow(item) })));
	const total = hosts.reduce((sum, host) => sum + (host.totals?.[list] ?? host[list]?.length ?? 0), 0);

	showTable(list, rows, Math.max(total - rows.length, 0));
}

/**
 * @param {Row} ring
 * @param {Row[]} members - those of this host, for a ring without a survey
 */
function showLists(ring, members) {
	const hosts = surveyed.size ? [...surveyed.values()] : [{ node: ring.node, members }];

	showOfHosts("members", hosts, m =>
		({ id: m.id, pid: m.pid, program: m.comm, services: m.services.join(", ") || null }));
	showOfHosts("subscriptions", hosts, s =>
		({ members: s.members, kind: s.prefix ? "prefix" : "topic", name: s.topic }));
	byId("topics").hidden = !hosts.some(host => "subscriptions" in host);
}

/** @param {Row[]} readers */
function showLagging(readers) {
	byId("readers").hidden = !readers.length;
	showTable("lagging", readers.map(m => ({
		host: hostName(m.node), program: m.lossy ? `${m.comm} (misses messages)` : m.comm, pid: m.pid, member: m.id,
		lag: marked("warn", duration(1000 * m.lag_ms)), gaps: m.gaps,
	})));
}

/**
 * Only a web application has a link: a request to any other service would run it. A site with a
 * wildcard has no name to link to.
 * @param {string} ring
 * @param {Row[]} sites
 * @param {Row} service
 */
function serviceName(ring, sites, { service, http }) {
	if (!http)
		return service;

	const site = sites.find(s => s.service === service && !s.host.includes("*"));
	const href = site ? `//${site.host}${location.port && ":"}${location.port}/` :
		`./${encodeURIComponent(ring)}/${encodeURIComponent(service)}/`;

	return html("a", { href }, service);
}

/**
 * @param {number} errors
 * @param {number} all
 * @param {string} tone - of the service
 */
function errorRate(errors, all, tone) {
	const rate = 100 * errors / all;
	const kind = !errors ? "dim" : tone === "bad" ? "bad" : "warn";

	return all ? html("span", { class: kind }, `${errors && rate < 1 ? "<1" : Math.round(rate)}%`) : null;
}

/**
 * The share of failed calls, and their most frequent kind
 * @param {Row} service
 */
function callErrors({ calls, tone }) {
	const share = errorRate(calls.failures, calls.calls, tone);

	if (!share || !calls.error)
		return share;
	return html("span", {}, share, html("span", { class: "dim kind" }, ` ${calls.error.replace("_", " ")}`));
}

/**
 * A service that nobody has called has no figures.
 * @param {Row} service
 */
function callColumns(service) {
	const { rate, p50_us, p99_us, backlog = 0, jobs_waiting = 0, slow } = service.calls ?? { rate: 0 };
	const queue = Math.max(backlog, jobs_waiting);

	return {
		"calls/s": rate === undefined ? null : compact.format(rate),
		"errors": service.calls && callErrors(service),
		"p50": marked(slow ? "warn" : "", duration(p50_us)),
		"p99": marked(slow ? "warn" : "", duration(p99_us)),
		"queue": marked(queue ? "warn" : "", compact.format(queue)),
	};
}

/** Says whose calls the table of services has. */
function callers() {
	const answers = [...surveyed.values()].filter(host => host.answered).length;

	if (!surveyed.size)
		return "this host";
	return answers < surveyed.size ? `${answers} of ${count(surveyed.size, "host")}` : "all hosts";
}

/** @param {Row} service */
function serviceHosts({ hosts, lost, waiting }) {
	const names = [...hosts.map(hostName), ...lost.map((/** @type {number} */ node) =>
		html("span", { class: "bad" }, `${hostName(node)} (lost)`))];

	if (waiting && !hosts.includes(waiting))
		names.push(html("span", { class: "warn" }, `${hostName(waiting)} (not serving)`));
	return names.length ? html("span", {}, ...names.flatMap(name => [", ", name]).slice(1)) : null;
}

/**
 * @param {string} ring
 * @param {Row} health
 * @param {Row[]} sites
 */
function showServices(ring, { services, unchecked }, sites) {
	const hasCalls = !unchecked.includes("calls");

	byId("main").classList.toggle("with-calls", hasCalls);
	byId("sources").textContent = (hasCalls ? `with the calls from ${callers()} in the last seconds, and ` : "with ") +
		"this gateway's HTTP requests of the last minute";
	showTable("services", services.slice(0, ROWS_MAX).map((/** @type {Row} */ s) => ({
		service: serviceName(ring, sites, s), state: badge(s), hosts: serviceHosts(s),
		...hasCalls && callColumns(s),
		"HTTP requests": compact.format(s.requests), "HTTP errors": errorRate(s.errors, s.requests, s.tone),
	})), Math.max(services.length - ROWS_MAX, 0));
}

/** @param {Row} status */
function statusRow({ node, member, state, progress, text, manager }) {
	return {
		member: `${hostName(node)}/${member}`, state: manager ? badge(manager) : state,
		progress: manager ? count(manager.restarts, "restart") : progress, text,
	};
}

/** @param {[string, number[]]} rate - its name, and its value in each second */
function plot([name, values]) {
	const last = values.length - 1, peak = Math.max(...values);
	const points = values.map((value, i) => `${i},${-value / (peak || 1)}`);

	return html("figure", {},
		html("figcaption", {}, `${compact.format(values[last])} ${name}/s`,
			html("span", { class: "dim" }, `peak ${compact.format(peak)}`)),
		svg("svg", { viewBox: `0 -1.05 ${last} 1.07`, preserveAspectRatio: "none" },
			svg("polyline", { points: points.join(" ") })));
}

/** @type {Record<string, (event: Row) => string>} */
const SENTENCES = {
	"ring-add": () => "The ring was created",
	"ring-del": () => "The ring was deleted",
	"ring-set": () => "The ring's options were changed",
	"peer-add": ({ node }) => `The address of host ${node} was added`,
	"peer-del": ({ node }) => `The address of host ${node} was removed`,
	"peer-set": ({ node }) => `The address of host ${node} was changed`,
	"proxy": ({ member }) => `Member ${member} is now this host's proxy`,
	"host-away": ({ node }) => `A link to host ${node} went down`,
	"host-back": ({ node }) => `A link to host ${node} came up`,
	"host-refused": ({ node }) => `A link to host ${node} was rejected`,
	"closed": () => "The ring is connected: all links are up",
	"broken": () => "The ring is interrupted",
	"view": ({ view }) => `The set of hosts has changed, and is now view ${view}`,
	"alert": () => "A function reports",
	"no-quorum": () => "This host has lost contact with the majority",
	"quorum": () => "This host is in contact with the majority",
	"events-lost": () => "Some events were lost",
};

/**
 * Returns the latest first. A host may have two links, whose events make one row.
 * @param {Row[]} events
 */
function eventRows(events) {
	const rows = events.map(event => ({
		time: new Date(event.time * 1000).toLocaleTimeString("en-GB"),
		event: withNames([SENTENCES[event.event]?.(event) ?? event.event, event.why].filter(Boolean).join(": ")),
	}));

	return rows.filter((row, i) => row.event !== rows[i - 1]?.event).reverse();
}

/** @param {Row} problem */
function problemItem({ kind, name, cause, hint }) {
	const host = kind === "host" && [...known.values()].find(each => each.name === name);
	const lead = host && host.tone === "bad" ? `${name} is ${host.label}: ` : "";
	const text = ["host", "ring"].includes(kind) ? withNames(cause) : cause;

	return html("li", {}, html("b", {}, lead || text), lead && text,
		html("small", { class: "dim" }, `Next step: ${hint}`));
}

/**
 * @param {string} kind - a colour
 * @param {Row[]} remarks
 */
function remarkItems(kind, remarks) {
	return remarks.map(({ text }) => html("li", { class: kind }, text));
}

/** @param {Row} health */
function showVerdict({ health, tone, tally, warnings = [], problems = [], unknown = [], notices = [], unchecked = [] }) {
	const word = health[0].toUpperCase() + health.slice(1);

	document.title = `${word} – ${byId("name").textContent}`;
	Object.assign(byId("health"), { className: tone, hidden: false });
	// a screen reader announces each change
	if (byId("verdict").textContent !== word)
		byId("verdict").textContent = word;
	byId("tally").textContent = tally;

	update(byId("warnings"), html("span", { id: "warnings" },
		...warnings.map((/** @type {string} */ label) => badge({ label, tone: "warn" }))));
	update(byId("problems"), html("ul", { id: "problems" }, ...problems.map(problemItem),
		...remarkItems("warn", unknown), ...remarkItems("dim", notices)));
	Object.assign(byId("unchecked"), {
		textContent: `Not checked here: ${unchecked.join(", ")}. Run "ringctl health" as root.`,
		hidden: !unchecked.length,
	});
}

/** @param {string} why */
function showStale(why) {
	showVerdict({ health: "unknown", tone: "warn", tally: `Cannot read the status: ${why}` });
	byId("main").classList.add("stale");
}

/** @param {Row | undefined} functions */
function showFunctions(functions) {
	byId("functions").hidden = !functions;
	if (!functions)
		return;

	const { supervisor, omitted, alerts, instances } = functions;

	byId("supervisor").textContent = supervisor ? `supervised by ${hostName(supervisor)}` : "no supervisor";
	byId("alerts").replaceChildren(...alerts.map((/** @type {Row} */ alert) =>
		html("p", { class: "bad" }, `${alert.function}: ${alert.text}`)));
	showTable("instances", instances.map((/** @type {Row} */ i) => ({
		function: i.function, instance: i.instance, host: i.host && hostName(i.host), state: badge(i),
		since: i.since && new Date(i.since * 1000).toLocaleString("sv"),
		restarts: i.restarts, detail: i.detail,
	})), omitted);
}

/** @param {Row} all */
function show({ rings: [ring], hosts, members, status, events, gateway, health, cluster }) {
	surveyed = new Map(cluster?.hosts.map((/** @type {Row} */ host) => [host.node, host]));
	known = new Map(health.hosts.map((/** @type {Row} */ host) => [host.node, host]));
	byId("name").textContent = ring.name;
	byId("summary").textContent = `scope ${ring.scope} · order ${ring.order} · view ${ring.view}`;
	showVerdict(health);
	showServices(ring.name, health, gateway.sites ?? []);
	showHosts(ring, hosts, health.services);
	showGaps(cluster);
	showLagging(cluster?.lagging ?? []);
	showFunctions(health.functions);
	byId("plots").replaceChildren(...Object.entries(gateway.rates ?? {}).map(plot));
	showTable("status", status.map(statusRow));
	showTable("events", eventRows(events));
	showLists(ring, members);
	byId("main").hidden = false;
	byId("main").classList.remove("stale");
}

class Unauthorized extends Error {}

/**
 * The token travels as a cookie, which the links to services need too.
 * @param {string} path
 */
async function get(path) {
	const response = await fetch(path, {
		headers: { "X-Requested-With": "dmring" }, signal: AbortSignal.timeout(TIMEOUT_MS),
	});

	if (response.status === 401)
		throw new Unauthorized("the gateway needs its token");
	if (!response.ok)
		throw new Error(await response.text());
	return response.json();
}

/**
 * Asks the ringapps of the hosts that have no ringd. It asks one at a time, because a browser has
 * few connections.
 * @param {Record<string, Row[]>} all
 */
async function queryHosts({ rings: [ring], hosts }) {
	for (const { node, service } of hosts.filter(host => host.service && !host.self)) {
		if (surveyed.has(node)) {
			reports.delete(node);
			continue;
		}
		await get(`./${encodeURIComponent(ring.name)}/${encodeURIComponent(service)}`).then(
			report => reports.set(node, report), () => reports.delete(node));
	}
}

/** @type {Promise<void> | null} */
let querying = null;
let staleTimer = 0;

async function refresh() {
	try {
		const all = await get("./?status");

		clearTimeout(staleTimer);
		staleTimer = setTimeout(showStale, STALE_MS, "the gateway does not answer");
		show(all);
		byId("login").hidden = true;
		byId("rejection").textContent = "";
		querying ??= queryHosts(all).then(() => { querying = null; });
	} catch (error) {
		clearTimeout(staleTimer);
		showStale(/** @type {Error} */ (error).message);
		if (error instanceof Unauthorized)
			byId("login").hidden = false;
	}
}

/** A hidden tab polls too, because its title shows the verdict. */
async function poll() {
	await refresh();
	setTimeout(poll, PERIOD_MS);
}

/**
 * The gateway answers the right token with the cookie.
 * @param {string} token
 */
async function logIn(token) {
	const rejection = byId("rejection");

	rejection.textContent = "";
	try {
		await get(`./?status&${new URLSearchParams({ token: token.trim() })}`);
	} catch (error) {
		rejection.textContent = error instanceof Unauthorized ? "That token is wrong." :
			`Cannot check the token: ${/** @type {Error} */ (error).message}`;
		return;
	}

	await refresh();
	if (!byId("login").hidden)
		rejection.textContent = "That token is right, but the status is still missing. Allow this site's cookies.";
}

async function start() {
	const token = new URLSearchParams(location.search).get("token");

	byId("login").addEventListener("submit", event => {
		event.preventDefault();
		logIn(/** @type {HTMLInputElement} */ (byId("token")).value);
	});
	// no timer runs in a frozen page, as in the back/forward cache
	document.addEventListener("freeze", () => showStale("the browser has paused this page"));

	if (token !== null) {
		history.replaceState(null, "", location.pathname);
		await logIn(token);
	}
	poll();
}

start();
