// SPDX-License-Identifier: GPL-2.0-only
// Calls and connections leave no memory, thread or descriptor behind.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { TOP, gate, test, until } from './rig.mjs';

const counts = () => ['task', 'fd'].map((kind) => readdirSync(`/proc/self/${kind}`).length);

/** The test runner and V8's compilers would change the heap by more than a small leak does. */
async function expectNoLeak(context, workload, maxGrowth) {
	const { stdout } = await promisify(execFile)(process.execPath, ['--expose-gc', '--jitless',
		'--no-flush-bytecode', `${TOP}/selftests/ulib/node/growth.mjs`, workload, maxGrowth]);
	const { c, js, ...resources } = JSON.parse(stdout);

	context.diagnostic(`growth in bytes: C ${c}, JavaScript ${js}`);
	assert.ok(Math.max(c, js) <= maxGrowth, stdout);
	assert.deepEqual(resources, { threads: 0, descriptors: 0 });
}

test('10,000 concurrent calls leave nothing behind',
	(rig, context) => expectNoLeak(context, 'calls', 10_000 * 8));

test('1,000 connects and closes leave nothing behind',
	(rig, context) => expectNoLeak(context, 'connects', 1000 * 24));

test('500 services, failed offers and subscriptions leave nothing behind',
	(rig, context) => expectNoLeak(context, 'names', 500 * 16));

test('a withdrawn service keeps its handler for an unread request', async (rig) => {
	const server = await rig.connect({ private: true, maxRequests: 1 });
	const client = await rig.connect({ private: true });
	const [jobs, release] = [[], gate()];
	const service = await server.serve('s', (request) => {
		jobs.push(request.string());
		return release;
	});

	await client.call('s', 'running', { oneWay: true });
	await until(() => jobs.length > 0);
	await client.call('s', 'unread', { oneWay: true });
	await service.withdraw();
	await (await server.serve('other', () => {})).withdraw();

	release.open();
	await until(() => jobs.length + rig.log.length > 1);
	assert.deepEqual([jobs, rig.log], [['running', 'unread'], []]);
});

// This is how a worker ends, and how close() gives up on a stopped daemon.
test('an abandoned job closes its connection', async () => {
	const addon = createRequire(import.meta.url)(`${TOP}/ulib/node/dmring.node`);
	const before = counts();
	const open = (onJobEnd) => addon.open('news', 0, addon.KERNEL, 0, 0, 0, () => {}, onJobEnd);
	const jobs = [() => {}, (handle) => addon.setService(handle, 's', 1), addon.close];

	for (let i = 0; i < 30; i++) {
		addon.abandon(open(assert.fail));

		let handle;
		await new Promise((resolve) => { handle = open(resolve); });
		jobs[i % jobs.length](handle);
		await sleep(i % 2);
		addon.abandon(handle);
		addon.abandon(handle);
		if (i % 10 === 0)
			globalThis.gc();
	}
	await until(() => counts().every((count, i) => count <= before[i]));
});
