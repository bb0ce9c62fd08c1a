// SPDX-License-Identifier: GPL-2.0-only
// Caches: keys, signals, contexts, the event loop and the end of a process
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { inspect } from 'node:util';
import { Worker } from 'node:worker_threads';
import { Cache } from 'dmring';
import { TOP, gate, ringctl, test, until } from './rig.mjs';

const LOAD_CACHE = `const { Cache } = require(${JSON.stringify(`${TOP}ulib/node`)});`;
const members = async () => JSON.parse((await ringctl('-j member show news')).stdout).length;

test('cache keys have the text of other languages', async (rig) => {
	await using cache = new Cache('news', 'keys', inspect);
	const messages = await (await rig.connect()).subscribe('keys');

	for (const [key, text] of [['é', 'é'], [-7, '-7'], [2n ** 64n, '18446744073709551616'],
		[true, '1'], [null, 'None'], [Buffer.from('x'), 'x'], [['a', 1], 'a:1'],
		[['é', [Uint8Array.of(65), null]], 'é:A:None']]) {
		await cache.invalidate(key);
		assert.equal((await messages.next()).value.string(), text);
	}

	for (const key of [undefined, 1.5, NaN, {}, [undefined], Symbol('key')]) {
		await assert.rejects(cache.get(key), TypeError);
		await assert.rejects(cache.invalidate(key), TypeError);
	}
});

test('a cache keeps keys with one text apart, and copies them', async () => {
	await using cache = new Cache('news', 'keys', (key) => inspect(key));

	for (const key of [7, '7', 7n, [7], 7, ['a:b', 'c'], ['a', 'b:c']])
		assert.equal(await cache.get(key), inspect(key));
	assert.deepEqual(await Promise.all([cache.get(8), cache.get('8')]), ['8', "'8'"]);

	const key = ['x', 1];
	const lookup = cache.get(key);
	key[1] = 2;
	assert.equal(await lookup, inspect(['x', 1]));

	const { hits } = cache.stats;
	await cache.get(['x', 1]);
	assert.equal(cache.stats.hits, hits + 1);
});

test('a cache rejects bad arguments', () => {
	for (const [options, Class] of [[{ maxSize: 0 }, RangeError], [{ ttl: 0 }, RangeError],
		[{ ttl: '5' }, TypeError], [{ maxsize: 5 }, TypeError], [{ logger: {} }, TypeError]])
		assert.throws(() => new Cache('news', 't', String, options), Class);

	assert.throws(() => new Cache('news', 't'), TypeError);
	assert.throws(() => new Cache('news', '', String), { name: 'DmringError' });
});

test('each caller of a shared cache load keeps its own limits', async () => {
	const trace = new AsyncLocalStorage(), started = gate(), release = gate();
	const controller = new AbortController();
	await using cache = new Cache('news', 't', async (key, { signal }) => {
		started.open(trace.getStore());
		await release;
		signal.throwIfAborted();
		return 42;
	});

	const first = trace.run('trace', () => cache.get(1, { signal: controller.signal }));
	assert.equal(await started, 'trace');
	const patient = cache.get(1);

	controller.abort('gone');
	await assert.rejects(first, { code: 'ECANCELED', cause: 'gone' });
	await assert.rejects(cache.get(1, { timeout: 1 }), { code: 'ETIMEDOUT' });

	release.open();
	assert.equal(await patient, 42);
	assert.equal(cache.stats.misses, 1);
});

test('a cache load that fails after its callers have left is no unhandled rejection', async () => {
	const started = gate(), release = gate(), controller = new AbortController();
	await using cache = new Cache('news', 't', async () => {
		started.open();
		throw await release;
	});

	const lookup = cache.get(1, { signal: controller.signal });
	await started;
	controller.abort();
	await assert.rejects(lookup, { code: 'ECANCELED' });

	release.open(new Error('late'));
	await until(async () => await cache.get(1).catch(() => cache.stats.misses > 1));
});

test('a loader may use its cache, and may return undefined', async () => {
	await using cache = new Cache('unit', 't', async (n) => {
		if (n > 0)
			await cache.get(n - 1);
	}, { private: true, maxSize: 3 });

	assert.equal(await cache.get(20), undefined);
	assert.equal(await cache.get(20), undefined);
	assert.deepEqual(cache.stats, { hits: 1, misses: 21, bypasses: 0, size: 3 });
});

test('caches share a private ring with its connections', async (rig) => {
	let version = 0;
	await rig.killDaemon();
	await using one = new Cache('unit', 't', () => version, { private: true });
	await using two = new Cache('unit', 't', () => version, { private: true });
	const messages = await (await rig.connect({ private: true }, 'unit')).subscribe('t');

	assert.equal(await one.get('k'), 0);
	version++;
	assert.equal(await one.get('k'), 0);
	await two.invalidate('k');
	assert.equal(await one.get('k'), 1);
	assert.equal((await messages.next()).value.string(), 'k');
});

test('closing a cache ends its lookups, and aborts its loads', async () => {
	const started = gate();
	const cache = new Cache('news', 't', (key, { signal }) => {
		started.open(signal);
		return new Promise(() => {});
	});
	const lookup = assert.rejects(cache.get(1), { code: 'ENOTCONN' });
	const signal = await started;

	await cache.close();
	await lookup;
	assert.ok(signal.aborted);
	await until(async () => await members() === 0);
});

test('a stopped daemon blocks nothing of a cache, and closing reports the loss', async (rig) => {
	await rig.stopDaemon();
	const cache = new Cache('news', 't', String, { logger: rig.logger, closeTimeout: 10 });

	assert.equal(await cache.get(1), '1');
	await assert.rejects(cache.invalidate(1, { signal: AbortSignal.abort() }), { code: 'ECANCELED' });
	const waiting = assert.rejects(cache.invalidate(2, { timeout: Infinity }), { code: 'ENOTCONN' });
	await assert.rejects(cache.close(), { code: 'ETIMEDOUT', message: /not confirmed/ });
	await waiting;
	assert.match(rig.log.join(), /an invalidation may be lost/);
});

test('a cache frees dropped values, and leaves the ring when it is garbage', async () => {
	const kept = { cache: new Cache('news', 't', () => ({})) };
	const value = new WeakRef(await kept.cache.get(1));

	await kept.cache.invalidateAll();
	await until(() => {
		globalThis.gc();
		return !value.deref();
	});
	assert.ok(await members() > 0);

	delete kept.cache;
	await until(async () => {
		globalThis.gc();
		return await members() === 0;
	});
});

test('only an invalidation keeps a process with a cache alive, and its exit waits', async (rig) => {
	const messages = await (await rig.connect()).subscribe('t');
	const start = `${LOAD_CACHE} const cache = new Cache('news', 't', String, { closeTimeout: 60000 });`;

	for (const [code, key] of [['await cache.get(1); await cache.invalidate(1); console.log("end")', '1'],
		['cache.invalidate(2); console.log("end"); process.exit()', '2']]) {
		const program = rig.program(start + code);

		assert.deepEqual([await program.line(), await program.ended], ['end', 0]);
		assert.equal((await messages.next()).value.string(), key);
	}

	await rig.stopDaemon();
	const program = rig.program(`${start.replace('60000', '10')} cache.invalidate(3); process.exit()`);
	assert.match(await program.errorLine(), /an invalidation may be lost/);
	assert.equal(await program.ended, 1);
});

test('a terminated worker sends its cache invalidation, and leaves', async (rig) => {
	const messages = await (await rig.connect()).subscribe('t');
	const worker = new Worker(rig.script(`${LOAD_CACHE}
		new Cache('news', 't', String).invalidate('last');
		require('node:worker_threads').parentPort.postMessage('');
		for (;;);`));

	await once(worker, 'message');
	await worker.terminate();
	assert.equal((await messages.next()).value.string(), 'last');
	await until(async () => await members() === 1);
});
