// SPDX-License-Identifier: GPL-2.0-only
// Payloads own their memory
import assert from 'node:assert/strict';
import { test } from './rig.mjs';

const SIZES = [0, 8, 16, 64, 72, 1000, 4096, 100_000];

const numbers = (size) => Float64Array.from({ length: size / 8 }, (_, i) => size + i);
const bytesOf = (size) => new Uint8Array(numbers(size).buffer);

/** Whoever keeps or clones it must get no other message, and any typed array must fit over it. */
function checkOwn(data, size) {
	assert.ok(Buffer.isBuffer(data));
	assert.deepEqual([data.byteOffset, data.buffer.byteLength], [0, size]);
	assert.deepEqual(new Float64Array(data.buffer, data.byteOffset, size / 8), numbers(size));
	assert.equal(structuredClone(data, { transfer: [data.buffer] }).buffer.byteLength, size);
}

test('each message has its own aligned memory', async (rig) => {
	const ring = await rig.connect({ private: true });
	const loop = await ring.subscribe('odd');

	await Promise.all(SIZES.map((size) => ring.publish('odd', bytesOf(size), { headers: { a: 'b' } })));
	for (const size of SIZES)
		checkOwn((await loop.next()).value.data, size);
});

test('so has each request and reply', async (rig) => {
	const [client, server] = [await rig.connect(), await rig.connect()];
	const requests = new Map();
	await server.serve('odd', ({ data }) => requests.set(data.length, data) && data);

	const replies = await Promise.all(SIZES.map((size) => client.call('odd', bytesOf(size))));
	for (const [i, size] of SIZES.entries()) {
		checkOwn(replies[i].data, size);
		checkOwn(requests.get(size), size);
	}
});

test('neighbours with similar topics keep their own', async (rig) => {
	const ring = await rig.connect({ private: true });
	const loop = await ring.subscribe('', { prefix: true });
	const topics = Array(50).fill(['ab', 'ab', 'a', 'ab', 'ac', 'bc', 'bcd']).flat();

	await Promise.all(topics.map((topic) => ring.publish(topic)));
	for (const topic of topics)
		assert.equal((await loop.next()).value.topic, topic);
});
