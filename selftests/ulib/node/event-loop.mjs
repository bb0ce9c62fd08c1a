// SPDX-License-Identifier: GPL-2.0-only
// Nothing keeps the event loop from its timers and its I/O.
import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { test, until } from './rig.mjs';

const STEP_MS = 0.25;
const STEPS = 400;

function spin(ms) {
	for (const end = performance.now() + ms; performance.now() < end;)
		continue;
}

/**
 * Each step takes STEP_MS, so a turn of a few milliseconds has few of them. A busy machine can only
 * lower that number.
 */
async function expectShortTurns(start) {
	let steps = 0, seen = 0, most = 0;
	const count = () => {
		most = Math.max(most, steps - seen);
		seen = steps;
	};
	const timer = setInterval(count, 1);

	await start(() => {
		spin(STEP_MS);
		return ++steps < STEPS;
	});
	await until(() => steps >= STEPS);
	clearInterval(timer);
	count();
	assert.ok(most <= 40, `${most} steps in one turn`);
}

async function flood(ring) {
	await Promise.all(Array.from({ length: STEPS }, () => ring.publish('t')));
}

test('timers run beside a loop that publishes', async (rig) => {
	const ring = await rig.connect({ private: true });

	await expectShortTurns(async (step) => {
		while (step())
			await ring.publish('t');
	});
});

test('timers run beside a loop that repeats a failing call', async (rig) => {
	const ring = await rig.connect();

	await ring.close();
	await expectShortTurns(async (step) => {
		while (step())
			await assert.rejects(ring.call('s'), { name: 'CallNotExecuted' });
	});
});

test('timers run beside a loop over waiting messages', async (rig) => {
	const ring = await rig.connect({ private: true });
	const loop = await ring.subscribe('t');

	await flood(ring);
	await expectShortTurns(async (step) => {
		while (await loop.next() && step())
			continue;
	});
});

test('timers run beside the handlers of a flood of messages', async (rig) => {
	for (const wrap of [(step) => step, (step) => async () => step()]) {
		const ring = await rig.connect({ private: true });

		await expectShortTurns(async (step) => {
			await ring.subscribe('t', wrap(step));
			await flood(ring);
		});
		await ring.close();
	}
});

test('timers run beside a flood of requests', async (rig) => {
	const [server, client] = await Promise.all([1, 2].map(
		() => rig.connect({ private: true, maxRequests: STEPS })));

	await expectShortTurns(async (step) => {
		await server.serve('s', () => void step());
		await Promise.all(Array.from({ length: STEPS }, () => client.call('s')));
	});
});

test('a stopped daemon blocks neither the loop nor the pool of libuv', async (rig) => {
	const rings = await Promise.all(Array.from({ length: 16 }, () => rig.connect()));
	await rig.stopDaemon();

	// Each of them waits for the daemon for at least 0.1 s.
	let ended = 0;
	const offers = rings.map((ring) => ring.serve('s', () => {}).then(() => ended++));
	await new Promise(setImmediate);
	await stat('/');
	assert.ok(ended < rings.length / 2, `${ended} offers have ended first`);

	await Promise.all(offers);
	await Promise.all(rings.map((ring) => ring.close()));
});

test('handlers that fill whole turns take them in rotation', async (rig) => {
	const ring = await rig.connect({ private: true });
	const order = [];
	const handlerOf = (name) => () => {
		order.push(name);
		spin(2);
	};

	await Promise.all([...'abc'].map((name) => ring.subscribe('t', handlerOf(name))));
	await Promise.all(Array.from({ length: 30 }, () => ring.publish('t')));
	await until(() => order.length === 90);

	assert.equal(new Set(order.slice(30, 45)).size, 3, order.join(''));
});

test('a handler runs beside a loop that fills every turn', async (rig) => {
	const ring = await rig.connect({ private: true });
	let handled = 0;

	await ring.subscribe('t', () => { handled++; spin(2); });
	await Promise.all(Array.from({ length: 20 }, () => ring.publish('t')));
	for (let i = 0; i < 200 && handled < 20; i++) {
		spin(2);
		await ring.publish('other');
	}
	assert.equal(handled, 20);
});

test('fake timers that are older than the package stop no message', async (rig) => {
	// A test runner's set-up file runs before the test's imports.
	const script = rig.script(`
		const ring = await connect('news', { private: true });
		await ring.subscribe('t', (message) => console.log(message.string()));
		await ring.publish('t', 'handled');
		await ring.drain({ timeout: 20_000 });`);
	const program = rig.program(`
		for (const name of Object.keys(require.cache))
			delete require.cache[name];
		for (const owner of [globalThis, require('node:timers'), require('node:timers/promises')])
			owner.setImmediate = () => new Promise(() => {});
		require('${script}');`);

	assert.equal(await program.line(), 'handled');
	assert.equal(await program.ended, 0);
});
