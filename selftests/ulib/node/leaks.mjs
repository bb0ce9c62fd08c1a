// SPDX-License-Identifier: GPL-2.0-only
// Calls and connections leave no memory, thread or descriptor behind.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'dmring';
import { test, until } from './rig.mjs';

const heapSize = createRequire(import.meta.url)('./heap.node');
const ROUNDS = 4;

const counts = () => ['task', 'fd'].map((kind) => readdirSync(`/proc/self/${kind}`).length);

async function memory() {
	for (let i = 0; i < 3; i++) {
		globalThis.gc();
		await sleep(5);
	}
	return { c: heapSize(), js: process.memoryUsage().heapUsed };
}

/** A leak grows in every round. V8's compiled code and the library's buffers do not. */
async function expectNoLeak(context, maxGrowth, round) {
	await round();
	const before = counts();
	const least = { c: Infinity, js: Infinity };

	for (let i = 0; i < ROUNDS && Math.max(least.c, least.js) > maxGrowth; i++) {
		const start = await memory();
		await round();
		const end = await memory();

		for (const heap of ['c', 'js'])
			least[heap] = Math.min(least[heap], end[heap] - start[heap]);
	}

	context.diagnostic(`growth in bytes: C ${least.c}, JavaScript ${least.js}`);
	assert.ok(Math.max(least.c, least.js) <= maxGrowth, JSON.stringify(least));
	await until(() => counts().every((count, i) => count <= before[i]));
}

test('10,000 concurrent calls leave nothing behind', async (rig, context) => {
	const [server, client] = [await rig.connect(), await rig.connect()];
	const options = { timeout: 600_000, signal: new AbortController().signal, headers: { a: 'b' } };
	await server.serve('echo', async (request) => request.signal.aborted ? '' : request);

	await expectNoLeak(context, 10_000 * 8, () => Promise.all(Array.from({ length: 10_000 },
		async (_, i) => {
			const data = String(i).padEnd(i % 2 ? 1100 : 10);
			assert.equal((await client.call('echo', data, options)).string(), data);
		})));
});

test('1,000 connects and closes leave nothing behind', async (rig, context) => {
	async function session() {
		const ring = await connect('news');
		await ring.subscribe('t', () => {});
		await ring.serve('s', () => {});
		await ring.close();
	}

	await expectNoLeak(context, 1000 * 24, () => Promise.all(Array.from({ length: 4 }, async () => {
		for (let i = 0; i < 250; i++)
			await session();
	})));
});
