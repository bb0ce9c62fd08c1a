// SPDX-License-Identifier: GPL-2.0-only
// A worker or a sender with default options. peers.py describes its arguments and its output.

import { existsSync, writeSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import dmring from "dmring";

const [ROLE, NAME, ...REST] = process.argv.slice(2);
const GATE_MS = 20;

const ring = await dmring.connect("fleet");

/** @param {string[]} words */
function say(...words) {
	writeSync(1, `${words.join(" ")}\n`);
}

/** @param {number} ms @param {string} firstMode */
async function work(ms, firstMode) {
	let mode = firstMode;

	function hangs() {
		return mode === "hang" && !existsSync(process.env.GATE ?? "");
	}

	process.on("SIGTERM", () => ring.drain());
	await ring.serve(NAME, async request => {
		const [job, action] = request.data.toString("utf8", 0, 64).trim().split(" ");
		say("start", job);

		if (action === "hang")
			mode = action;
		while (hangs())
			await sleep(GATE_MS);
		if (ms)
			await sleep(ms);

		if (action === "fail" || mode === "fail") {
			say("fail", job);
			throw new Error("broken");
		}
		say("end", job);
		if (mode === "missing")
			throw new dmring.ApplicationError("NOT_FOUND");
	});
	say("ready");
}

/** @param {string} kind @param {string} job */
async function sendOne(kind, job) {
	try {
		if (kind === "publish")
			await ring.publish(NAME, job);
		else if (kind === "pipelined")
			await ring.call(NAME, job, { pipelined: true });
		else
			await ring.call(NAME, job, { oneWay: true, idempotent: kind === "idempotent" });
	} catch (error) {
		if (!(error instanceof dmring.DmringError))
			throw error;
		console.error(error.message);
		return error instanceof dmring.CallNotExecuted ? "refused" : "doubt";
	}
	return "sent";
}

/** @param {string} success @param {Promise<void>} step */
async function report(success, step) {
	try {
		await step;
		say(success);
	} catch (error) {
		if (!(error instanceof dmring.DmringError) || error.code !== "ECONNRESET")
			throw error;
		say("lost");
	}
}

/** @param {string} kind */
async function send(kind) {
	const mark = ring.mark();

	say("ready");
	for await (const line of createInterface({ input: process.stdin }))
		say(await sendOne(kind, line), line.split(" ", 1)[0]);

	await report("flushed", mark.flush());
	await report("closed", ring.close());
}

await (ROLE === "work" ? work(Number(REST[0]), REST[1]) : send(REST[0]));
