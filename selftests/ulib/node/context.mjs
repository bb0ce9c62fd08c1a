// SPDX-License-Identifier: GPL-2.0-only
// AsyncLocalStorage, and the deadline that nested calls inherit
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { gate, test, until } from './rig.mjs';

test('handlers start without a store, and callers keep theirs', async (rig) => {
	const storage = new AsyncLocalStorage();
	const found = [];
	const pollute = () => {
		found.push(storage.getStore());
		storage.enterWith('handler');
	};
	const polluteLater = async () => {
		pollute();
		await sleep(1);
		storage.enterWith('later');
	};

	const ring = await storage.run('owner', async () => {
		const owned = await rig.connect();
		await owned.serve('now', pollute);
		await owned.serve('later', polluteLater);
		await owned.subscribe('t', pollute);
		await owned.subscribe('t', polluteLater);
		return owned;
	});
	await Promise.all(Array.from({ length: 50 }, (_, i) => storage.run(i, async () => {
		await ring.publish('t');
		await ring.call('now');
		await ring.call('later', '', { timeout: 60_000 });
		assert.equal(storage.getStore(), i);
	})));

	await until(() => found.length === 200);
	assert.deepEqual([...new Set(found)], [undefined]);
	storage.disable();
});

test('enterWith() at the top of a program reaches no handler', async (rig) => {
	const program = rig.program(`
		const storage = new (require('node:async_hooks').AsyncLocalStorage)();
		storage.enterWith('top');
		const ring = await connect('news');
		await ring.serve('store', () => String(storage.getStore()));
		console.log((await ring.call('store')).string(), storage.getStore());`);

	assert.equal(await program.line(), 'undefined top');
});

test('without async context frames, enterWith() reaches no later handler', async (rig) => {
	const program = rig.program(`
		const storage = new (require('node:async_hooks').AsyncLocalStorage)();
		const ring = await connect('news');
		await ring.serve('store', () => {
			const found = String(storage.getStore());
			storage.enterWith('earlier');
			return found;
		});
		await ring.call('store');
		console.log((await ring.call('store')).string());`, ['--no-async-context-frame']);

	assert.equal(await program.line(), 'undefined');
});

test('without deadlines, no promise pays for an AsyncLocalStorage', async (rig) => {
	const program = rig.program(`
		const ring = await connect('news');
		await ring.serve('echo', async (request) => request.data);
		await ring.subscribe('t', async () => {});
		await ring.publish('t');
		await ring.call('echo');
		console.log(Object.getOwnPropertySymbols(Promise.resolve()).length);`);

	assert.equal(await program.line(), '0');
});

test('any call of a handler inherits its deadline, until the handler ends', async (rig) => {
	const [ring, other] = [await rig.connect(), await rig.connect()];
	const left = async (options) => Number((await other.call('left', '', options)).string());
	const answered = gate();
	let late;

	await ring.serve('left', (request) => String(request.timeLeft()));
	await ring.serve('outer', async () => {
		await sleep(1);
		late = answered.then(() => left());
		return [await left(), await left({ timeout: 20_000 }), await left({ inheritDeadline: false })]
			.join();
	});

	const reply = await ring.call('outer', '', { timeout: 600_000 });
	const [inherited, shorter, free] = reply.string().split(',').map(Number);
	assert.ok(inherited > 500_000 && inherited <= 600_100, `${inherited}`);
	assert.ok(shorter > 0 && shorter <= 20_100, `${shorter}`);
	assert.equal(free, Infinity);

	answered.open();
	assert.equal(await late, Infinity);
});
