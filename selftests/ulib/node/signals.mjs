// SPDX-License-Identifier: GPL-2.0-only
// Abort signals and timeouts
import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import { connect } from 'dmring';
import { gate, test } from './rig.mjs';

const timers = () => process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;

test('a signal or a timeout ends every wait for a missing daemon', async (rig) => {
	const ring = await rig.connect();
	const loop = await ring.subscribe('t', { onGap() {} });
	const start = ring.mark();
	const waits = [
		(options) => connect('news', { ...options, logger: rig.logger }),
		(options) => ring.waitConnected(options),
		(options) => ring.publish('t', '', { ...options, confirm: true }),
		(options) => start.flush(options),
		(options) => ring.call('s', '', options),
		(options) => loop.next(options),
	];

	await Promise.all([once(ring, 'disconnect'), rig.killDaemon()]);
	ring.publish('t').catch(() => {});
	for (const wait of waits) {
		const controller = new AbortController();
		const aborted = wait({ signal: controller.signal });

		setTimeout(() => controller.abort('why'), 5);
		await assert.rejects(aborted, { code: 'ECANCELED', cause: 'why' }, `${wait}`);
		await assert.rejects(wait({ signal: controller.signal }), { code: 'ECANCELED' });
		await assert.rejects(wait({ signal: AbortSignal.timeout(5) }), { code: 'ETIMEDOUT' });
		await assert.rejects(wait({ timeout: 5 }), { code: 'ETIMEDOUT' });
		assert.deepEqual(getEventListeners(controller.signal, 'abort'), []);
	}
});

test('subscribe() and serve() leave nothing behind after an abort', async (rig) => {
	const ring = await rig.connect();
	const controller = new AbortController();
	const { signal } = controller;
	const aborted = [ring.subscribe('t', assert.fail, { signal }),
		ring.serve('s', assert.fail, { signal })];

	controller.abort();
	await Promise.all(aborted.map((each) => assert.rejects(each, { code: 'ECANCELED' })));

	await ring.serve('s', () => 'second');
	const loop = await ring.subscribe('t');
	await ring.publish('t');
	await loop.next();
	assert.equal((await ring.call('s')).string(), 'second');
	assert.deepEqual(rig.log, []);
});

test('many waits share one listener, and leave no listener or timer', async (rig) => {
	const ring = await rig.connect();
	const options = { signal: new AbortController().signal, timeout: 600_000 };
	await ring.serve('echo', (request) => String(request.signal.aborted));
	const before = timers();

	const all = Array.from({ length: 200 },
		() => [ring.call('echo', '', options), ring.publish('t', '', { ...options, confirm: true })]).flat();
	assert.equal(getEventListeners(options.signal, 'abort').length, 1);

	await Promise.all(all);
	assert.equal(getEventListeners(options.signal, 'abort').length, 0);
	assert.equal(timers(), before);
});

test('the signal of a request aborts at its deadline, and at close', async (rig) => {
	const [server, client] = [await rig.connect(), await rig.connect()];
	let started = gate();
	await server.serve('wait', async ({ signal }) => {
		const aborted = signal.aborted || once(signal, 'abort');
		started.open({ reason: Promise.resolve(aborted).then(() => signal.reason) });
		await aborted;
	});

	const expiring = Promise.allSettled([client.call('wait', '', { timeout: 1000 })]);
	assert.equal((await (await started).reason).name, 'TimeoutError');
	await expiring;

	started = gate();
	const cut = assert.rejects(client.call('wait'), { name: 'CallOutcomeUnknown' });
	const { reason } = await started;
	await server.close();
	assert.equal((await reason).code, 'ENOTCONN');
	await cut;
});
