// SPDX-License-Identifier: GPL-2.0-only
// growth.mjs WORKLOAD BYTES: prints what a round of the workload leaves behind, for leaks.mjs.
// A leak grows in every round, and a buffer does not. So the result is the least of several rounds.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'dmring';

const heapSize = createRequire(import.meta.url)('./heap.node');
const MAX_ROUNDS = 6;

async function session() {
	const ring = await connect('news');

	await ring.subscribe('t', () => {});
	await ring.serve('s', () => {});
	await ring.close();
}

/** Each returns the function for one round. */
const WORKLOADS = {
	async calls() {
		const [server, client] = [await connect('news'), await connect('news')];
		const { signal } = new AbortController();
		const options = { timeout: 600_000, signal, headers: { a: 'b' } };

		await server.serve('echo', async (request) => request.signal.aborted ? '' : request);
		return () => Promise.all(Array.from({ length: 10_000 }, async (_, i) => {
			const data = String(i).padEnd(i % 2 ? 1100 : 10);
			assert.equal((await client.call('echo', data, options)).string(), data);
		}));
	},

	async names() {
		const ring = await connect('news');
		let count = 0;

		return async () => {
			for (let i = 0; i < 500; i++) {
				const name = `name-${count++}`;

				await (await ring.serve(name, () => name)).withdraw();
				await assert.rejects(ring.serve(name.padEnd(128, '-'), () => name));
				(await ring.subscribe(name, () => name)).unsubscribe();
			}
		};
	},

	connects: () => () => Promise.all(Array.from({ length: 4 }, async () => {
		for (let i = 0; i < 250; i++)
			await session();
	})),
};

async function usageAfter(round) {
	await round();
	for (let i = 0; i < 3; i++) {
		globalThis.gc();
		await sleep(5);
	}

	return {
		c: heapSize(), js: process.memoryUsage().heapUsed,
		threads: readdirSync('/proc/self/task').length,
		descriptors: readdirSync('/proc/self/fd').length,
	};
}

const [workload, bytes] = process.argv.slice(2);
const round = await WORKLOADS[workload]();
const limits = { c: Number(bytes), js: Number(bytes), threads: 0, descriptors: 0 };
const kinds = Object.keys(limits);
const least = Object.fromEntries(kinds.map((kind) => [kind, Infinity]));
let before = await usageAfter(round);

for (let i = 0; i < MAX_ROUNDS && kinds.some((kind) => least[kind] > limits[kind]); i++) {
	const after = await usageAfter(round);

	for (const kind of kinds)
		least[kind] = Math.min(least[kind], Math.max(after[kind] - before[kind], 0));
	before = after;
}

process.stdout.write(JSON.stringify(least), () => process.exit());
