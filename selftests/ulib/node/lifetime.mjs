// SPDX-License-Identifier: GPL-2.0-only
// Events, the log, drain and close
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { gate, test } from './rig.mjs';

test('events report each change of the state', async (rig) => {
	const ring = await rig.connect();
	const events = [];
	for (const name of ['connect', 'disconnect', 'close'])
		ring.on(name, (error) => events.push([name, ring.connected, ring.reconnects, error?.code]));

	await rig.killDaemon();
	await Promise.all([once(ring, 'connect'), rig.startDaemon()]);
	await ring.close();
	assert.deepEqual(events, [['disconnect', false, 0, 'ENOTCONN'], ['connect', true, 1, undefined],
		['close', false, 1, undefined]]);
});

test('the log is on stderr by default', async (rig) => {
	const program = rig.program(`
		await connect('missing', { lazy: true });
		const ring = await connect('news');
		await ring.subscribe('t', () => { throw new Error('boom'); });
		await ring.publish('t');`);

	assert.match(await program.errorLine(), /ring "missing": waiting to connect: ./);
	assert.match(await program.errorLine(), /a handler of topic "t" has failed: Error: boom/);
});

test('a failing logger is an uncaught exception, and loses no request', async (rig) => {
	const program = rig.program(`
		process.on('uncaughtException', (error) => console.log(error.message));
		const fail = () => { throw new Error('logger'); };
		const ring = await connect('news', { logger: { warn: fail, error: fail }, maxRequests: 9 });
		await ring.serve('s', fail);
		await Promise.allSettled([1, 2, 3].map(() => ring.call('s')));
		await ring.close();
		console.log('answered');`);

	for (const line of ['logger', 'logger', 'logger', 'answered'])
		assert.equal(await program.line(), line);
});

test('a withdrawn service can be served again, and not twice', async (rig) => {
	const ring = await rig.connect();
	const service = await ring.serve('s', () => 'first');

	await assert.rejects(ring.serve('s', () => 'second'), { code: 'EEXIST' });
	assert.equal((await ring.call('s')).string(), 'first');

	await service[Symbol.asyncDispose]();
	await assert.rejects(ring.call('s'), { name: 'CallNotExecuted', code: 'ESRCH' });
	await ring.serve('s', () => 'third');
	await service.withdraw();
	assert.equal((await ring.call('s')).string(), 'third');
});

test('a handler can await the drain', async (rig) => {
	const client = await rig.connect();
	const ways = [
		(ring) => ring.drain(),
		async (ring) => { await sleep(1); await Promise.all([ring.drain(), sleep(1)]); },
		(ring) => sleep(1).then(() => ring.drain()),
		(ring) => Promise.race([sleep(1).then(() => ring.drain()), gate()]),
		(ring) => new Promise((resolve) => setTimeout(() => ring.drain().then(resolve), 1)),
		async (ring) => {
			const drained = ring.drain();
			await sleep(20);
			await drained;
		},
		// No chain of promises leads from these drains to their handlers.
		(ring) => {
			const events = new EventEmitter();
			ring.drain().then(() => events.emit('drained'));
			return once(events, 'drained');
		},
		async (ring) => {
			const drained = ring.drain();
			await Promise.all([drained, drained.then(() => {})]);
		},
	];

	for (const drain of ways) {
		const [server, reader] = [await rig.connect(), await rig.connect()];
		await server.serve('stop', () => drain(server).then(() => 'stopping'));
		await reader.subscribe('stop', () => drain(reader));

		await client.publish('stop');
		assert.equal((await client.call('stop')).string(), 'stopping');
		assert.deepEqual(await Promise.all([server.closed, reader.closed]), [undefined, undefined]);
	}
});

test('a drain that a handler starts and does not await waits for all handlers', async (rig) => {
	const ring = await rig.connect();
	const drained = gate();
	let isFinished = false;

	await ring.serve('slow', async () => {
		await ring.call('stop');
		await sleep(50);
		isFinished = true;
	});
	await ring.serve('stop', () => void ring.drain().then(() => drained.open(isFinished)));
	await ring.call('slow');
	assert.equal(await drained, true);
});

test('a drain waits for a slow iteration of a loop', async (rig) => {
	const ring = await rig.connect();
	const [loop, probe] = [await ring.subscribe('t'), await ring.subscribe('t')];
	const started = gate();

	async function work() {
		for await (const message of loop) {
			started.open();
			await sleep(1500);
			await ring.publish('done', message.data, { confirm: true });
		}
	}

	const worked = work();
	await Promise.all([probe.next(), ring.publish('t'), started]);
	await Promise.all([ring.drain(), worked]);
});

test('a drain does not wait for a loop that a gap has ended', async (rig) => {
	const ring = await rig.connect();
	const loop = await ring.subscribe('t');
	const ended = assert.rejects(async () => {
		for await (const message of loop)
			assert.fail(message.string());
	}, { name: 'GapError' });

	await rig.killDaemon();
	await Promise.all([once(ring, 'connect'), rig.startDaemon(), ended]);
	await ring.drain();
});

test('a loop can await the drain', async (rig) => {
	const ring = await rig.connect();
	const [loop, probe] = [await ring.subscribe('t'), await ring.subscribe('t')];
	const texts = [];

	await Promise.all([ring.publish('t', 'a'), ring.publish('t', 'b'), probe.next(), probe.next()]);
	probe.unsubscribe();
	for await (const message of loop) {
		await ring.drain();
		texts.push(message.string());
	}
	assert.deepEqual(texts, ['a', 'b']);
});

test('the caller of a loop is not taken for that loop', async (rig) => {
	const ring = await rig.connect();
	const [loop, probe] = [await ring.subscribe('t'), await ring.subscribe('t')];

	async function work() {
		for await (const message of loop) {
			await sleep(1500);
			await ring.publish('done', message.data, { confirm: true });
		}
	}

	await Promise.all([ring.publish('t'), probe.next()]);
	probe.unsubscribe();
	await Promise.all([work(), ring.drain()]);
});

test('disposing logs how many messages a reader has left', async (rig) => {
	const ring = await rig.connect();
	const [reader, probe] = [await ring.subscribe('t'), await ring.subscribe('t')];

	for (const text of 'abc')
		await Promise.all([ring.publish('t', text), probe.next()]);
	await reader.next();
	await ring[Symbol.asyncDispose]();
	assert.match(rig.log.join(), /2 unread messages, first those of topic "t"/);
	assert.equal((await reader.next()).value.string(), 'b');
});

test('disposing waits for the handlers, also in a handler of another ring', async (rig) => {
	const [server, other] = [await rig.connect(), await rig.connect()];
	const started = gate();
	let isFinished = false;

	await server.serve('slow', async () => {
		started.open();
		await sleep(50);
		isFinished = true;
	});
	await other.serve('dispose', async () => {
		await started;
		await server[Symbol.asyncDispose]();
		return String(isFinished);
	});

	const [, reply] = await Promise.all([other.call('slow'), other.call('dispose')]);
	assert.equal(reply.string(), 'true');
});

test('a signal ends a drain, and closes the ring', async (rig) => {
	const ring = await rig.connect();
	const started = gate();

	await ring.serve('stuck', () => { started.open(); return gate(); });
	const call = assert.rejects(ring.call('stuck'), { name: 'CallOutcomeUnknown' });
	await started;
	await assert.rejects(ring.drain({ signal: AbortSignal.timeout(5) }), { code: 'ETIMEDOUT' });
	await call;
	await assert.rejects(ring.publish('t'), { code: 'ENOTCONN' });
});

test('a drain that is cut short fails, and always closes the ring', async (rig) => {
	const ways = [
		[(ring) => ring.drain({ signal: AbortSignal.abort() }), 'ECANCELED'],
		[(ring) => Promise.all([ring.drain(), ring.close()]), 'ENOTCONN'],
		[(ring) => Promise.all([ring.drain(), ring.drain({ timeout: 5 })]), 'ETIMEDOUT'],
	];

	for (const [drain, code] of ways) {
		const ring = await rig.connect();
		const started = gate();

		await ring.serve('stuck', () => { started.open(); return gate(); });
		await Promise.all([ring.call('stuck', '', { oneWay: true }), started]);
		await assert.rejects(drain(ring), { code });
		assert.equal(ring.connected, false);
		assert.equal((await ring.closed).code, code);
	}
});
