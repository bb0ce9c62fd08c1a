// SPDX-License-Identifier: GPL-2.0-only
// peer.mjs RING ROLE NAME: an ordinary program without recovery code; see programs.py.
// $SENDER is its ID in the history of the numbered messages.

import assert from "node:assert";
import { uptime } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import dmring from "../../../ulib/node/lib/index.cjs";

const [RING, ROLE, NAME] = process.argv.slice(2);
const { SENDER } = process.env;
const PAUSE_MS = 500, BATCH = 10, CONCURRENT_CALLS = 4, INCOMPLETE_DRAIN = 3;
const NUMBERS_TOPIC = "numbers";

const ring = await dmring.connect(RING);
const stop = new AbortController();
const limits = { timeout: 30_000, signal: stop.signal };

function say(...words) {
	process.stdout.write(`${words.join(" ")}\n`);
}

// The uptime is CLOCK_BOOTTIME.
function ok() {
	say("ok", uptime(), "-");
}

function failed(error) {
	if (!(error instanceof dmring.DmringError))
		throw error;
	say("failed", error.message);
}

// Prints the history of the numbered messages. A gap ends the expectations.
function followNumbers() {
	const expected = new Map();

	function onGap() {
		expected.clear();
		say("gap");
	}

	return ring.subscribe(NUMBERS_TOPIC, message => {
		const [from, number] = message.string().split(" ").map(Number);
		const next = expected.get(from) ?? number;

		say("got", from, number);
		if (number > next)
			say("skipped", from, next, number - 1);
		else if (number < next)
			say("repeated", from, number);
		expected.set(from, number + 1);
	}, { onGap });
}

function echo(request) {
	ok();
	return request.data;
}

async function publish(round) {
	const first = round * BATCH, mark = ring.mark();

	for (let number = first; number < first + BATCH; number++) {
		say("sends", SENDER, number);
		await ring.publish(NUMBERS_TOPIC, `${SENDER} ${number}`, limits);
	}
	await mark.flush(limits);
	say("confirmed", SENDER, first, first + BATCH - 1);

	await ring.publish(NAME, "news", limits);
}

async function call(round, i) {
	const services = NAME.split(","), request = `request ${round}.${i} of ${SENDER}`;
	const reply = await ring.call(services[round % services.length], request, limits);

	assert.equal(reply.string(), request);
}

// Runs a round of so many concurrent operations after each pause.
async function repeat(operation, length) {
	for (let round = 0; !stop.signal.aborted; round++) {
		await Promise.all(Array.from({ length }, (_, i) => operation(round, i).then(ok, failed)));
		await sleep(PAUSE_MS);
	}
}

function drain() {
	stop.abort();
	ring.drain().catch(error => {
		console.error(error.message);
		process.exitCode = INCOMPLETE_DRAIN;
	});
}

if (ROLE === "server")
	await ring.serve(NAME, echo);
if (ROLE === "subscriber")
	await ring.subscribe(NAME, ok);
if (ROLE === "subscriber" || ROLE === "publisher")
	await followNumbers();

// Without a listener, SIGUSR1 starts the inspector.
process.on("SIGUSR1", () => {});
process.on("SIGTERM", drain);
say("started");

if (ROLE === "publisher")
	await repeat(publish, 1);
if (ROLE === "client")
	await repeat(call, CONCURRENT_CALLS);
