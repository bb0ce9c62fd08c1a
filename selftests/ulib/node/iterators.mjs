// SPDX-License-Identifier: GPL-2.0-only
// Subscriptions as async iterators
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { GapError } from 'dmring';
import { gate, ringctl, test, until } from './rig.mjs';

const hasTopic = async () => (await ringctl('topic show news')).stdout.includes('orders');

async function textsOf(loop) {
	const texts = [];

	for await (const message of loop)
		texts.push(message.string());
	return texts;
}

test('leaving a loop unsubscribes', async (rig) => {
	const ring = await rig.connect();
	const loop = await ring.subscribe('orders');
	assert.ok(await hasTopic());

	await ring.publish('orders', 'a');
	await ring.publish('orders', 'b');
	for await (const message of Readable.from(loop)) {
		assert.equal(message.string(), 'a');
		break;
	}
	await until(async () => !await hasTopic());
	assert.deepEqual(await textsOf(loop), []);
});

test('concurrent reads keep their order, and end with the subscription', async (rig) => {
	const ring = await rig.connect();
	const loop = await ring.subscribe('t');
	const reads = [loop.next(), loop.next(), loop.next()];

	await ring.publish('t', 'a');
	await ring.publish('t', 'b');
	assert.equal((await reads[0]).value.string(), 'a');
	assert.equal((await reads[1]).value.string(), 'b');

	await loop[Symbol.asyncDispose]();
	assert.equal((await reads[2]).done, true);
});

test('a gap is thrown, passed to onGap or logged, and ends nothing', async (rig) => {
	const ring = await rig.connect();
	const seen = [];
	const reloaded = gate();
	const throwing = await ring.subscribe('t');
	const reloading = await ring.subscribe('t', { onGap: () => reloaded.then(() => seen.push('gap')) });
	await ring.subscribe('t', () => {});

	await rig.killDaemon();
	await Promise.all([once(ring, 'connect'), rig.startDaemon()]);
	await until(() => rig.log.some((line) => /gap in topic "t"/.test(line)));
	await ring.publish('t', 'after', { confirm: true });

	await assert.rejects(textsOf(throwing), GapError);
	let step;
	while (!step)
		step = await throwing.next().catch((error) => assert.equal(error.code, 'EOVERFLOW'));
	assert.equal(step.value.string(), 'after');

	const read = reloading.next().then(({ value }) => seen.push(value.string()));
	await sleep(10);
	reloaded.open();
	await read;
	assert.deepEqual([...new Set(seen)], ['gap', 'after']);
});

test('a loop gets what has arrived before a drain, and then ends', async (rig) => {
	const ring = await rig.connect();
	const [early, late, probe] = await Promise.all([1, 2, 3].map(() => ring.subscribe('t')));
	const texts = textsOf(early);

	await ring.publish('t', 'a');
	await probe.next();
	probe.unsubscribe();
	await assert.rejects(ring.drain(), { code: 'ENOMSG', message: /1 unread message/ });
	assert.deepEqual([await texts, await textsOf(late)], [['a'], ['a']]);
});

test('a loop throws the error that has ended its ring', async (rig) => {
	const ring = await rig.connect();
	const failed = assert.rejects(textsOf(await ring.subscribe('t')), { code: 'ETIME' });
	const started = gate();

	await ring.serve('stuck', () => { started.open(); return gate(); });
	await ring.call('stuck', '', { oneWay: true });
	await started;
	await assert.rejects(ring.drain({ timeout: 20 }), { code: 'ETIME' });
	await failed;
});

test('a gap in many subscriptions does not flood the log', async (rig) => {
	const ring = await rig.connect();
	const gaps = [];

	await Promise.all(Array.from({ length: 100 }, (_, i) => ring.subscribe(`t${i}`, () => {})));
	await ring.subscribe('last', () => {}, { onGap: (gap) => gaps.push(gap) });
	await rig.killDaemon();
	await until(() => gaps.length > 0);
	// A busy machine may need several seconds, and each has a line.
	const { length } = rig.log.filter((line) => /gap in topic/.test(line));
	assert.ok(length >= 1 && length <= 10, `${length} lines`);
});
