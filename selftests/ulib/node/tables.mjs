// SPDX-License-Identifier: GPL-2.0-only
// What is special to tables in Node.js: signals, contexts, threads and the event loop
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { test as plainTest } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import {
	ConditionFailed, HistoryLost, LockLost, OutcomeUnknown, Unavailable, openTable,
} from 'dmring';
import { TOP, gate, ringctl, test, until } from './rig.mjs';

const BIG = Buffer.alloc(128 << 10);
const FOREVER_MS = 3_600_000;
const REQUIRE = `const { openTable } = require(${JSON.stringify(`${TOP}ulib/node`)});`;

/** The body gets a function that opens a handle of a private table, and the package's log. */
function privateTest(name, body) {
	plainTest(`tables: ${name}`, { timeout: 120_000 }, async () => {
		await using handles = new AsyncDisposableStack();
		const log = [], logger = { warn: (text) => log.push(text), error: assert.fail };

		await body(async (options) =>
			handles.use(await openTable('t', { private: true, logger, ...options })), log);
	});
}

async function openReal(rig) {
	await ringctl('ring add config order safe');
	return openTable('config', { memory: true, logger: rig.logger });
}

const texts = (entries) => entries.map((entry) => `${entry.key}=${entry.string()}`);
const threads = () => readdirSync('/proc/self/task').length;

privateTest('wrong arguments and unknown options change nothing', async (open) => {
	const table = await open();

	for (const misuse of [
		() => open({ localRead: true }), () => table.get(7), () => table.get('k', { timeOut: 1 }),
		() => table.put('k', {}), () => table.put('k', 'v', { TTL: 5 }),
		() => table.put('k', 'v', { ttl: 5, lease: true }),
		() => table.put('k', 'v', { ifVersion: undefined }),
		() => table.delete('k', { ttl: 5 }), () => table.deletePrefix(''),
		() => table.watch('', { content: true }), () => table.lock('L', { timeout: 5 }),
		() => table.lead('L', () => {}, { timeout: 5 }),
		() => table.transact((txn) => txn.put('k', 'v', { ifVersion: 1 })),
	])
		await assert.rejects(misuse, TypeError, String(misuse));
	assert.deepEqual(await table.list(), []);
});

privateTest('an entry owns its data, and a key is copied at the call', async (open) => {
	const table = await open(), key = Buffer.from([0xff, 0]);

	await table.put(key, '{"a":1}');
	await table.put('other', 'overwrites the scratch space');
	const reads = Promise.all([table.get(key), table.list(key), table.get('other')]);
	key.fill(1);

	const [entry, [listed]] = await reads;
	assert.deepEqual([entry.json(), listed.json()], [{ a: 1 }, { a: 1 }]);
	assert.deepEqual([[...entry.rawKey], [...listed.rawKey]], [[0xff, 0], [0xff, 0]]);
	assert.deepEqual([await table.ttl('other'), await table.ttl('absent')], [Infinity, undefined]);
});

privateTest('a long list has one snapshot, without expired entries and tickets', async (open) => {
	const table = await open(), other = await open();
	const keys = Array.from({ length: 20_000 }, (_, i) => `k/${String(i).padStart(5, '0')}`);
	const listed = async (prefix) => (await table.list(prefix)).map(({ key }) => key);

	await table.transact((txn) => ['j', 'l', ...keys].forEach((key) => txn.put(key, 'v')));
	await table.put('k/10000x', '', { ttl: 1 });
	await until(async () => !await table.get('k/10000x'));

	let waiting;
	await table.lock('m', async () => {
		const version = await table.transact((txn) => txn.version);

		waiting = other.lock('m', () => {});
		await until(async () => await table.transact((txn) => txn.version) > version);
		assert.deepEqual(await listed(''), ['j', ...keys, 'l', 'm']);
	});
	await waiting;

	const [before] = await Promise.all([listed('k/'), other.deletePrefix('k/')]);
	assert.deepEqual(before, before.length > 0 ? keys : []);
});

privateTest('a signal that has aborted begins nothing', async (open) => {
	const table = await open(), options = { signal: AbortSignal.abort('why') };

	for (const begin of [
		() => open(options), () => table.get('k', options), () => table.list('', options),
		() => table.put('k', 'v', options), () => table.delete('k', options),
		() => table.sync(options), () => table.watch('', options),
		() => table.transact(assert.fail, options), () => table.lock('L', assert.fail, options),
		() => table.lead('L', assert.fail, options),
	])
		await assert.rejects(begin, { code: 'ECANCELED', cause: 'why' }, String(begin));
	assert.deepEqual(await table.list(), []);
});

privateTest('the writes of a key take effect in the order of their calls', async (open) => {
	const table = await open(), writes = [];

	for (let i = 0; i < 300; i++) {
		writes.push(table.put('k/a', String(i)));
		if (i % 7 === 0)
			writes.push(i % 2 ? table.delete('k/a') : table.deletePrefix('k/'));
	}
	await table.sync();
	assert.deepEqual(texts(await table.list()), ['k/a=299']);

	const versions = await Promise.all(writes);
	assert.deepEqual(versions, versions.toSorted((a, b) => a - b));
});

privateTest('the timeout of the table limits no function, lock or watch', async (open) => {
	const table = await open({ timeout: 2000 });
	const next = (await table.watch('k')).next();
	let second;

	await table.lock('L', () => {
		second = table.lock('L', () => 'second');
		return table.transact(async (txn) => txn.put('k', await sleep(2100, 'v')));
	});
	assert.deepEqual([await second, (await next).value.string()], ['second', 'v']);
});

privateTest('a transaction ends at its limits, and is unusable afterwards', async (open) => {
	const table = await open(), controller = new AbortController();
	let kept;

	await assert.rejects(table.transact(async (txn) => {
		txn.put('lost', txn.get('k')?.data ?? '');
		await table.put('k', 'conflict');
	}, { timeout: 100 }), (error) => error instanceof Unavailable || error instanceof OutcomeUnknown);

	await assert.rejects(table.transact((txn) => {
		kept = txn;
		txn.put('lost', '');
		controller.abort();
	}, { signal: controller.signal }), { code: 'ECANCELED' });

	assert.throws(() => kept.get('k'), /the transaction has ended/);
	assert.equal(await table.get('lost'), undefined);
	assert.equal(await table.transact((txn) => txn.get('k')?.string() ?? 'conflict'), 'conflict');
});

privateTest('loops of reads and of failures let timers run', async (open) => {
	const table = await open(), closed = await open();
	await closed.close();

	for (const step of [
		() => table.get('k'), () => table.list(), () => table.transact(() => {}),
		() => closed.get('k').catch(() => {}), () => closed.put('k', '').catch(() => {}),
		() => closed.lead('L', assert.fail).catch(() => {}),
	]) {
		let hasFired = false, count = 0;

		setTimeout(() => { hasFired = true; });
		while (!hasFired && ++count < 1e6)
			await step();
		assert.ok(hasFired, String(step));
	}
});

privateTest('a watch of the contents begins with them, and a signal ends it', async (open) => {
	const table = await open(), controller = new AbortController(), seen = [];
	await table.put('f/a', '1');
	await table.put('f/b', '2');
	const watch = await table.watch('f/', { contents: true, signal: controller.signal });
	const version = await table.delete('f/a');

	await assert.rejects(async () => {
		for await (const change of watch) {
			seen.push(`${change.type} ${change.key} ${change.string()} ${change.more}`);
			if (change.type === 'delete')
				setImmediate(() => controller.abort());
		}
	}, { code: 'ECANCELED' });

	assert.deepEqual(seen,
		['reload   true', 'put f/a 1 true', 'put f/b 2 false', 'delete f/a  false']);
	assert.equal(watch.version, version);
});

privateTest('a watch goes on after a timeout, and serves its readers in order', async (open) => {
	const table = await open();
	await using watch = await table.watch();

	await assert.rejects(watch.next({ timeout: 1 }), { code: 'ETIMEDOUT' });
	const reads = Promise.all([watch.next(), watch.next(), watch.next()]);
	await table.put('a', '1');
	await table.put('b', '2');
	await until(async () => watch.version === await table.sync());
	await table.close();

	assert.deepEqual((await reads).map(({ value }) => value?.key), ['a', 'b', undefined]);
});

privateTest('a watch that is not read fails or reloads, but skips nothing', async (open) => {
	const table = await open();
	const plain = await table.watch('k'), contents = await table.watch('k', { contents: true });
	const write = () => Promise.all(Array.from({ length: 40 }, () => table.put('k', BIG)));
	const since = Math.max(...await write());

	await until(() => write().then(() => table.watch('none', { since }))
		.then((probe) => probe.close(), (error) => error instanceof HistoryLost));
	await table.put('k', 'last');

	let version = plain.version;
	await assert.rejects(async () => {
		for await (const change of plain)
			assert.equal(change.version, ++version);
	}, HistoryLost);

	const types = [];
	for await (const change of contents) {
		types.push(change.type);
		if (change.data.length < BIG.length && change.type === 'put')
			break;
	}
	assert.deepEqual(types.slice(-2), ['reload', 'put']);
});

privateTest('a lock guards its own async work, and that of run()', async (open) => {
	const table = await open(), other = await open(), held = gate(), done = gate();
	let later;

	const block = table.lock('L', async (lock) => {
		later = done.then(() => other.put('k', 'from the block'));
		held.open(lock);
		await done;
	});
	const lock = await held;
	await other.delete('L');
	await until(() => lock.signal.aborted);
	assert.ok(lock.signal.reason instanceof LockLost);

	await table.put('k', 'from outside');
	await assert.rejects(lock.run(() => table.put('k', 'from run()')), LockLost);
	done.open();
	await Promise.all([assert.rejects(block, LockLost), assert.rejects(later, LockLost)]);
	assert.deepEqual(texts(await table.list()), ['k=from outside']);
});

privateTest('work that outlives a released lock is not guarded', async (open) => {
	const table = await open(), after = gate();
	let unawaited, later;

	assert.equal(await table.lock('L', () => {
		unawaited = table.put('a', 'during the release');
		later = after.then(() => table.put('b', 'after it'));
		return 'result';
	}), 'result');

	after.open();
	await Promise.all([unawaited, later]);
	assert.deepEqual(texts(await table.list()), ['a=during the release', 'b=after it']);
});

privateTest('check() sees a loss while the event loop is blocked', async (open) => {
	const table = await open(), other = await open();

	await assert.rejects(table.lock('L', (lock) => {
		const deletion = other.delete('L');

		assert.throws(() => {
			for (const end = Date.now() + 60_000; Date.now() < end;)
				lock.check();
		}, LockLost);
		assert.ok(lock.signal.aborted);
		return deletion;
	}), LockLost);
});

privateTest('many contenders take turns, and need no thread each', async (open) => {
	const table = await open(), before = threads(), order = [];
	let most = 0;

	await Promise.all(Array.from({ length: 200 }, (_, i) => table.lock('L', async () => {
		order.push(i);
		most = Math.max(most, threads());
		await nextTurn();
		assert.equal(order.at(-1), i);
	})));
	assert.deepEqual(order, [...Array(200).keys()]);
	assert.ok(most < before + 10, `${before} threads before, and then ${most}`);

	await table.lock('L', async () => {
		await assert.rejects(table.lock('L', assert.fail, { timeout: 0 }), ConditionFailed);
		await assert.rejects(table.lock('L', assert.fail, { timeout: 1 }),
			{ name: 'Unavailable', code: 'ETIMEDOUT', message: /held by somebody else/ });
	});
});

privateTest('a leader leads again after a loss, until its signal aborts', async (open, log) => {
	const table = await open(), other = await open(), stop = new AbortController(), tokens = [];

	const leading = table.lead('L', async ({ token, signal }) => {
		await table.put('term', String(token));
		tokens.push(token);
		await sleep(FOREVER_MS, null, { signal });
	}, { signal: stop.signal, value: 'me' });

	await until(() => tokens.length === 1);
	await other.delete('L');
	await until(() => tokens.length === 2);
	assert.deepEqual(texts(await other.list()), ['L=me', `term=${tokens[1]}`]);
	assert.ok(tokens[1] > tokens[0]);
	assert.match(log.join(), /no longer leads "L"/);

	stop.abort();
	await assert.rejects(leading, { name: 'AbortError' });
	assert.equal(await other.get('L'), undefined);
	await assert.rejects(table.lead('L', () => { throw new Error('own'); }), /own/);
});

privateTest('a leader leads again whatever the loss makes it throw', async (open, log) => {
	const table = await open(), other = await open();
	let terms = 0;

	const leading = table.lead('L', async ({ signal }) => {
		if (++terms === 1)
			await once(signal, 'abort').then(() => { throw new Error('query cancelled'); });
		return terms;
	});
	await until(() => terms === 1);
	await other.delete('L');

	assert.equal(await leading, 2);
	assert.match(log.join(), /no longer leads "L".*query cancelled/);
});

privateTest('closing during a release loses the lock, and logs no error', async (open) => {
	const errors = [], logger = { warn: assert.fail, error: (text) => errors.push(text) };

	for (let i = 0; i < 20; i++) {
		const table = await open({ logger });

		await table.lock('L', () => { process.nextTick(() => table.close()); })
			.catch((error) => assert.ok(error instanceof LockLost, error));
	}
	assert.deepEqual(errors, []);
});

privateTest('the end of a worker ends its locks, waits and transactions', async (open) => {
	const table = await open({ private: 'process' });

	for (let i = 0; i < 3; i++) {
		const worker = new Worker(`${REQUIRE}
			openTable('t', { private: 'process' }).then((table) => {
				table.watch().then((watch) => watch.next());
				table.transact(() => new Promise(() => {}));
				table.lock('L', async () => {
					table.lock('L', () => {});
					require('node:worker_threads').parentPort.postMessage('held');
					for (;;)
						await table.put('k', 'v');
				});
			});`, { eval: true });

		await once(worker, 'message');
		await assert.rejects(table.lock('L', assert.fail, { timeout: 0 }), ConditionFailed);
		await worker.terminate();
		await table.lock('L', () => {});
	}
});

plainTest('tables: closing leaves no descriptor and no thread', { timeout: 120_000 }, async () => {
	const usage = () => readdirSync('/proc/self/fd').length + threads();
	const kept = [];
	const use = async () => {
		await using table = await openTable('leaks', { private: true });
		kept.push(table, await table.watch(), await table.lock('L', (lock) => lock));
		await table.put('k', 'v');
	};

	await use();
	const before = usage();
	for (let i = 0; i < 20; i++)
		await use();
	await until(() => usage() <= before);
});

test('tables: a stopped daemon blocks no pool, no abort and no exit', async (rig) => {
	await using table = await openReal(rig);
	const program = rig.program(`${REQUIRE}
		const table = await openTable('config');
		await table.lock('theirs', () => new Promise(() => {
			process.stdin.once('data', () => {
				table.put('k', 'v');
				process.exit(7);
			});
			console.log('held');
		}));`);
	assert.equal(await program.line(), 'held');
	await rig.stopDaemon();

	const controller = new AbortController(), { signal } = controller;
	const waits = Promise.allSettled([
		openTable('config', { signal }), table.lock('L', assert.fail, { signal }),
		...Array.from({ length: 200 }, (_, i) => table.put(`k/${i}`, '', { signal })),
	]);
	await stat('/');
	await table.get('k', { timeout: 1 }).catch((error) => assert.ok(error instanceof Unavailable));
	program.stdin.write('exit\n');
	assert.equal(await program.ended, 7);

	controller.abort();
	const [opening, locking, ...puts] = (await waits).map(({ reason }) => reason);
	assert.deepEqual([opening.code, locking.code], ['ECANCELED', 'ECANCELED']);
	const unsent = puts.flatMap((error, i) => error.code === 'ECANCELED' ? `k/${i}` : []);
	assert.ok(unsent.length > 0);
	assert.equal(puts.filter((error) => error instanceof OutcomeUnknown).length, 200 - unsent.length);

	rig.daemon.kill('SIGCONT');
	await table.lock('L', () => table.lock('theirs', () => table.sync()));
	assert.deepEqual((await table.list('k/')).filter(({ key }) => unsent.includes(key)), []);
});

test('tables: a write says why it waits, and never lands after its abort', async (rig) => {
	await using table = await openReal(rig);
	const controller = new AbortController();

	await rig.killDaemon();
	await until(() => table.get('k').then(() => false, (error) => error instanceof Unavailable));
	const put = table.put('k', 'v', { signal: controller.signal });
	await until(() => rig.log.some((text) => /operations wait for the table: \w/.test(text)));

	controller.abort();
	await assert.rejects(put, { code: 'ECANCELED', message: /^the write was aborted: \w/ });
	await rig.startDaemon();
	await ringctl('ring add config order safe');
	await table.sync();
	assert.equal(await table.get('k'), undefined);
});

test('tables: the timeout of the table ends what waits through an outage', async (rig) => {
	await using first = await openReal(rig);
	await using table = await openTable(first.name, { timeout: 2000, logger: rig.logger });

	await rig.killDaemon();
	await until(() => table.get('k').then(() => false, (error) => error instanceof Unavailable));
	const patient = table.put('k', 'patient', { timeout: Infinity });

	await Promise.all([
		table.put('k', 'v'), table.delete('k'), table.sync(), table.transact(assert.fail),
	].map((wait) => assert.rejects(wait, { name: 'Unavailable', code: 'ETIMEDOUT' })));
	await rig.startDaemon();
	await ringctl('ring add config order safe');
	await patient;
	assert.deepEqual(texts(await table.list()), ['k=patient']);
});

test('tables: a program ends by itself after a failed open and after closing', async (rig) => {
	await ringctl('ring add config order safe');
	const program = rig.program(`${REQUIRE}
		await openTable('news').catch((error) => console.log(error.code));
		await using table = await openTable('config', { memory: true });
		await table.watch();
		console.log(typeof await table.put('k', 'v'));`);

	assert.deepEqual([await program.line(), await program.line()], ['EPROTOTYPE', 'number']);
	assert.equal(await program.ended, 0);
});
