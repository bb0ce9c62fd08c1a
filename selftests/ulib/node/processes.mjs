// SPDX-License-Identifier: GPL-2.0-only
// The end of a process, worker threads and the module "cluster"
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { test, until } from './rig.mjs';

const TRAFFIC = `
	const quiet = { warn() {}, error() {} };
	const ring = await connect('news', { logger: quiet, closeTimeout: 100 });
	const repeat = async (step) => { for (;;) await step().catch(() => {}); };
	await ring.serve('echo', async (request) => request.data);
	await ring.subscribe('t', () => {});
	repeat(() => ring.publish('t', 'x'.repeat(1000)));
	repeat(() => ring.call('echo', 'x', { timeout: 5000 }));
	repeat(async () => (await ring.serve('other', () => {})).withdraw());
	repeat(async () => (await connect('news', { logger: quiet })).close());
	await ring.call('echo');`;

async function startWorker(rig, source) {
	const worker = new Worker(rig.script(`${source};
		require('node:worker_threads').parentPort.postMessage(0);`));

	await once(worker, 'message');
	return worker;
}

test('a process lives while its ring is open, and exits after that', async (rig) => {
	const ring = await rig.connect();
	const program = rig.program(`
		const ring = await connect('news');
		await ring.serve('stop', ({ signal }) => { ring.close(); return new Promise(() => signal); });
		await connect('missing', { timeout: 20 }).catch(() => console.log('ready'));`);

	assert.equal(await program.line(), 'ready');
	await assert.rejects(ring.call('stop', '', { timeout: 600_000 }), { name: 'CallOutcomeUnknown' });
	assert.equal(await program.ended, 0);
});

test('process.exit() in the middle of traffic does not crash', async (rig) => {
	const inWorker = rig.script(TRAFFIC);
	const programs = [
		`${TRAFFIC}; process.exit(7);`,
		`${TRAFFIC}; await ring.subscribe('t', () => process.exit(7));`,
		`new (require('node:worker_threads').Worker)('${inWorker}');
			await (await connect('news')).subscribe('t', () => process.exit(7));`,
	];

	for (const source of programs)
		assert.equal(await rig.program(source).ended, 7, source);
});

test('a worker can share a private ring with the main thread', async (rig) => {
	const ring = await rig.connect({ private: 'process' });
	const worker = await startWorker(rig, `
		const ring = await connect('news', { private: 'process' });
		await ring.serve('stop', () => { ring.drain(); return 'worker'; });`);
	const exited = once(worker, 'exit');

	assert.equal((await ring.call('stop')).string(), 'worker');
	assert.deepEqual(await exited, [0]);
});

test('terminate() ends a worker in the middle of traffic, and its services', async (rig) => {
	const ring = await rig.connect();

	for (let i = 0; i < 5; i++)
		await (await startWorker(rig, TRAFFIC)).terminate();
	await until(() => ring.call('echo').then(assert.fail, (error) => error.code === 'ESRCH'));
});

test('terminate() with a stopped daemon does not unload running code', async (rig) => {
	// Only the worker loads the addon.
	const worker = rig.script(`${TRAFFIC}; console.log('ready');`);
	const program = rig.program(`
		const worker = new (require('node:worker_threads').Worker)('${worker}');
		process.stdin.once('data', () => worker.terminate().then(() => console.log('terminated')));`);

	assert.equal(await program.line(), 'ready');
	await rig.stopDaemon();
	program.stdin.write('\n');
	assert.equal(await program.line(), 'terminated');

	rig.daemon.kill('SIGCONT');
	await (await rig.connect()).publish('t', '', { confirm: true });
	program.stdin.end();
	assert.equal(await program.ended, 0);
});

test('the processes of a cluster share the requests', async (rig) => {
	const program = rig.program(`
		const cluster = require('node:cluster');
		const ring = await connect('news', { maxRequests: 1 });
		if (cluster.isWorker) {
			await ring.serve('id', () => new Promise((resolve) => {
				process.once('disconnect', () => { resolve(String(cluster.worker.id)); ring.drain(); });
				process.send('busy');
			}));
			return process.send('ready');
		}
		const workers = [cluster.fork(), cluster.fork()];
		const heard = () => Promise.all(workers.map((each) => require('events').once(each, 'message')));
		await heard();
		const replies = Promise.all([ring.call('id'), ring.call('id')]);
		await heard();
		cluster.disconnect();
		console.log((await replies).map((reply) => reply.string()).sort().join());
		await ring.close();`);

	assert.equal(await program.line(), '1,2');
	assert.equal(await program.ended, 0);
});
