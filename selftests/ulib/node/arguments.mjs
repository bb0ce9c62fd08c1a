// SPDX-License-Identifier: GPL-2.0-only
// Data, wrong arguments, errors and the two module systems
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { runInNewContext } from 'node:vm';
import * as dmring from 'dmring';
import { TOP, test } from './rig.mjs';

const require = createRequire(import.meta.url);
const ODD = [undefined, null, 7, -1, NaN, 2 ** 70, 1n, true, Symbol('s'), {}, [], () => {}, '', 'a\0b',
	'x'.repeat(5000), new Uint16Array(3), new ArrayBuffer(3), new DataView(new ArrayBuffer(3))];

test('import and require() have the same names and classes', () => {
	const declared = readFileSync(`${TOP}/ulib/node/api.d.cts`, 'utf8')
		.match(/(?<=^export declare \w+ )\w+/gm);

	assert.deepEqual(Object.keys(require('dmring')).sort(), declared.sort());
	for (const name of declared)
		assert.equal(dmring[name], require(`${TOP}/ulib/node`)[name], name);
});

test('the package has the version of the library', () => {
	const [, version] = readFileSync(`${TOP}/include/uapi/linux/dmring.h`, 'utf8')
		.match(/define DMRING_VERSION\s+"(.*)"/);

	assert.equal(require(`${TOP}/ulib/node/package.json`).version, version);
	assert.equal(require(`${TOP}/package.json`).version, version);
});

test('strings and every kind of Uint8Array are data', async (rig) => {
	const ring = await rig.connect();
	const detached = new Uint8Array(8);
	structuredClone(detached, { transfer: [detached.buffer] });
	const arrays = [Buffer.from('abc'), new Uint8Array([1, 2, 3, 4]).subarray(1, 3),
		new Uint8Array(new SharedArrayBuffer(4)).fill(9), runInNewContext('new Uint8Array([5])')];
	// The addon copies short strings to its stack.
	const strings = Array.from({ length: 40 }, (_, i) => `${'x'.repeat(1000 + i)}€😀`);

	await ring.serve('echo', (request) => request.data);
	for (const data of [...arrays, ...strings, '', 'a\0b'])
		assert.deepEqual((await ring.call('echo', data)).data, Buffer.from(data));
	assert.equal((await ring.call('echo', detached)).data.length, 0);
	assert.deepEqual((await ring.call('echo', '{"a":1}')).json(), { a: 1 });
});

test('received data is the reader\'s own, and stays valid', async (rig) => {
	const ring = await rig.connect();
	const loop = await ring.subscribe('t');
	const kept = [];
	const sent = Buffer.alloc(100);

	await ring.subscribe('t', (message) => message.data.fill(0));
	for (let i = 0; i < 2000; i++)
		await ring.publish('t', sent.fill(`${i} `));
	for await (const { data } of loop) {
		if (kept.push(data) === 2000)
			break;
	}
	await ring.close();

	// Transferring a payload must not take the memory of its neighbours.
	for (let i = 0; i < kept.length; i += 2)
		kept[i] = Buffer.from(structuredClone(kept[i].buffer, { transfer: [kept[i].buffer] }));
	globalThis.gc();
	kept.forEach((data, i) => assert.deepEqual(data, Buffer.alloc(100, `${i} `)));
});

test('no header has a special name, and none can forge another', async (rig) => {
	const ring = await rig.connect();
	const headers = JSON.parse('{"__proto__": "a", "toString": "b: c", "empty": ""}');

	await ring.serve('echo', (request) => request);
	const reply = await ring.call('echo', '', { headers });
	assert.deepEqual(Object.entries(reply.headers), Object.entries(headers));
	assert.equal(reply.headers.constructor, undefined);

	for (const bad of [{ a: 'b\nc: d' }, { 'a: b': 'c' }, { a: 'b\0c' }])
		await assert.rejects(ring.call('echo', '', { headers: bad }),
			{ name: 'CallNotExecuted', code: 'EINVAL' });
});

test('a wrong type rejects with a TypeError', async (rig) => {
	const ring = await rig.connect();
	const attempts = [
		...[null, 7, {}, [1], new Uint16Array(1), new ArrayBuffer(1)].flatMap((data) =>
			[() => ring.publish('t', data), () => ring.call('s', data)]),
		...[null, 7, AbortSignal.abort(), { timeout: '1' }, { timeout: NaN }, { signal: {} },
			{ headers: new Map() }, { headers: { a: 1 } }].flatMap((options) =>
			[() => ring.publish('t', '', options), () => ring.call('s', '', options)]),
		() => ring.publish(), () => ring.call(7), () => ring.serve('s'), () => ring.subscribe(7),
		() => ring.subscribe('t', { onGap: 7 }), () => ring.subscribe('t', {}, () => {}),
		() => dmring.connect(), () => dmring.connect('news', { logger: {} }),
	];

	for (const attempt of attempts)
		await assert.rejects(attempt(), { name: 'TypeError', code: 'ERR_INVALID_ARG_TYPE' });
	await assert.rejects(dmring.connect('news', { maxRequests: -1 }), RangeError);
	await assert.rejects(dmring.connect('a\0b'), { name: 'DmringError', code: 'EINVAL' });
});

test('no argument crashes the addon, before or after close', async () => {
	const addon = require(`${TOP}/ulib/node/dmring.node`);
	const valid = {
		hasQuorum: [], subscribe: [1, 't', 0], unsubscribe: [1], take: [1], position: [],
		cancel: [1], linger: [0],
		publish: [1, 't', 'x', '', 0], flush: [1, 0, 0], call: [1, 's', 'x', '', 0, 0],
		reply: [0n, 'x', ''], fail: [0n, 5, '', 'why', '', 0], setService: ['s', 1], drain: [0],
	};
	let onJobEnd, id = 1;
	const job = () => new Promise((resolve) => { onJobEnd = resolve; });
	const handle = addon.open('odd', 0, addon.PROCESS, 0, 0, 0, () => {},
		(result) => onJobEnd(result));
	const tryAll = () => Object.entries(valid).forEach(([name, args]) => {
		for (let at = 0; at <= args.length; at++) {
			for (const odd of ODD) {
				const all = [handle, ...args.map((arg, i) => i === 0 && arg === 1 ? ++id : arg)];
				// No ID may be used twice, and no job may be left running.
				if (typeof odd === typeof all[at] && (at === 1 || name === 'setService'))
					continue;
				all[at] = odd;
				addon[name](...all);
			}
		}
	});

	assert.equal(await job(), 0);
	assert.match(addon.publish(handle, {}, 't', 'x', '', 0).message, /argument 2 has the wrong/);
	tryAll();
	addon.close(handle);
	assert.equal(await job(), 0);
	tryAll();
	assert.match(addon.publish(handle, 1, 't', 'x', '', 0).message, /closed/);
});

test('whatever a handler throws or returns, its caller gets an answer', async (rig) => {
	const ring = await rig.connect();
	const failures = [
		[() => readFileSync('/missing'), 'ENOENT', /no such file/],
		[() => Promise.reject(Object.assign(new Error('no'), { code: 'EPERM' })), 'EPERM', /no/],
		[() => Promise.reject(), 'EIO', /undefined/],
		[() => { throw Object.create(null); }, 'EIO', /no text/],
		[() => { throw 'a\0b'; }, 'EIO', /a b/],
		[() => ({ json: 1 }), 'ERR_INVALID_ARG_TYPE', /TypeError: the reply must be/],
		[() => ({ data: '', headers: { a: '\n' } }), 'EINVAL', /header/],
		[() => ring.call('missing'), 'EREMOTEIO', /nobody serves/],
	];

	await ring.serve('fail', (request) => failures[request.json()][0]());
	for (const [i, [, code, message]] of failures.entries())
		await assert.rejects(ring.call('fail', `${i}`), { name: 'HandlerError', code, message });
	assert.equal(rig.log.length, failures.length);
});
