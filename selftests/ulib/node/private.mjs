// SPDX-License-Identifier: GPL-2.0-only
// Private rings: isolation, injected faults and fake timers
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { CallOutcomeUnknown, GapError, clearPrivateGroups, declarePrivateGroup, inject } from 'dmring';
import { gate, test, until } from './rig.mjs';

const PRIVATE = { private: true };
const HOUR = 3_600_000;

const nextText = async (loop) => (await loop.next()).value.string();

test('each thread has its own private rings', async (rig) => {
	const ring = await rig.connect(PRIVATE);
	await ring.serve('price', () => 'main');
	const worker = new Worker(rig.script(`
		const ring = await connect('news', { private: true });
		const answer = await ring.call('price').then((reply) => reply.string(), (error) => error.code);
		require('node:worker_threads').parentPort.postMessage(answer);
		await ring.close();`));

	assert.deepEqual(await once(worker, 'message'), ['ESRCH']);
	await once(worker, 'exit');
	assert.equal((await (await rig.connect(PRIVATE)).call('price')).string(), 'main');
});

test('long private names stay distinct, and invalid ones are rejected', async (rig) => {
	const [first, second] = ['1', '2'].map((end) => 'é'.repeat(15) + end);
	await (await rig.connect(PRIVATE, first)).serve('s', () => '');

	await assert.rejects((await rig.connect(PRIVATE, second)).call('s'), { code: 'ESRCH' });
	await assert.rejects(rig.connect(PRIVATE, `${first}x`), { code: 'ENAMETOOLONG' });
	await assert.rejects(rig.connect(PRIVATE, 'a/b'), { code: 'EINVAL' });
});

test('a private ring can have queue groups', async (rig) => {
	assert.throws(() => declarePrivateGroup('news', 'billing', ''), /empty/);
	declarePrivateGroup('news', 'billing', 'orders.', { prefix: true });
	declarePrivateGroup('news', 'billing', 'refund');
	const ring = await rig.connect(PRIVATE);
	for (const topic of ['orders.new', 'refunds', 'refund'])
		await ring.publish(topic, '17');

	const jobs = [];
	await ring.serve('billing', (job) => { jobs.push(`${job.headers['dmring-topic']} ${job.string()}`); });
	await until(() => jobs.length === 2);
	assert.deepEqual(jobs, ['orders.new 17', 'refund 17']);
	clearPrivateGroups('news');
});

test('a gap and a lost message can be injected', async (rig) => {
	assert.throws(() => inject('news', 'gap'), { code: 'ENOENT' });
	assert.throws(() => inject('news', 'fire'), TypeError);
	const ring = await rig.connect(PRIVATE);
	const loop = await ring.subscribe('t');

	inject('news', 'gap');
	await assert.rejects(loop.next(), GapError);

	inject('news', 'lost-message');
	await assert.rejects(ring.publish('t', 'lost', { confirm: true }), { code: 'ECONNRESET' });
	await ring.publish('t', 'next', { confirm: true });
	await assert.rejects(loop.next(), GapError);
	assert.equal(await nextText(loop), 'next');
});

test('so can a lost quorum and its return', async (rig) => {
	const [ring, server] = [await rig.connect(PRIVATE), await rig.connect(PRIVATE)];
	const loop = await ring.subscribe('t');
	await server.serve('s', () => 'reply');

	inject('news', 'no-quorum');
	assert.equal(ring.hasQuorum(), false);
	await assert.rejects(loop.next(), /no quorum/);
	await assert.rejects(ring.call('s', '', { timeout: 20 }), { code: 'ETIMEDOUT' });
	const confirmed = ring.publish('t', 'late', { confirm: true }), reply = ring.call('s');

	inject('news', 'recovery');
	await confirmed;
	assert.deepEqual([ring.hasQuorum(), await nextText(loop)], [true, 'late']);
	assert.equal((await reply).string(), 'reply');
});

test('fake timers move the timeouts of a call, its handler and a publish', async (rig, { mock }) => {
	const [ring, server] = [await rig.connect(PRIVATE), await rig.connect(PRIVATE)];
	const started = gate(), answer = gate();
	await server.serve('s', (request) => {
		started.open(request.signal);
		return answer;
	});

	mock.timers.enable({ apis: ['setTimeout'] });
	const call = ring.call('s', '', { timeout: HOUR }).catch((error) => error);
	const signal = await started;
	inject('news', 'no-quorum');
	const publish = ring.publish('t', '', { confirm: true, timeout: HOUR }).catch((error) => error);

	mock.timers.tick(HOUR / 2);
	assert.equal(signal.aborted, false);
	mock.timers.tick(HOUR / 2 + 1);
	mock.timers.reset();

	assert.ok(await call instanceof CallOutcomeUnknown);
	assert.deepEqual([(await call).code, (await publish).code], ['ETIMEDOUT', 'ETIMEDOUT']);
	await until(() => signal.aborted);
	inject('news', 'recovery');
	answer.open('');
});
