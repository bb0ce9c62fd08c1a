// SPDX-License-Identifier: GPL-2.0-only
// The codes and stacks of errors, and unknown options
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { ApplicationError, DmringError, HandlerError, connect } from 'dmring';
import { gate, test } from './rig.mjs';

const errorOf = (promise) => promise.then(() => assert.fail('it has succeeded'), (error) => error);

test('every errno has its name', () => {
	const script = 'import errno, json; print(json.dumps({n: getattr(errno, n) for n in dir(errno)}, default=str))';
	const numbers = JSON.parse(execFileSync('python3', ['-c', script]));

	for (const errno of Object.values(numbers).filter(Number.isInteger))
		assert.equal(numbers[new DmringError(errno, '').code], errno);
});

test('an error keeps its code, and only a system error has an errno', async (rig) => {
	const ring = await rig.connect();
	const cases = [
		[{ code: 'OUT_OF_STOCK' }, 'OUT_OF_STOCK', undefined],
		[{ code: 'ER_DUP_ENTRY', errno: 1062 }, 'ER_DUP_ENTRY', undefined],
		[{ code: 'SQLITE_PERM', errno: 3, headers: { cookie: 'secret' } }, 'SQLITE_PERM', undefined],
		[{ code: 'ENOTFOUND', errno: -3008 }, 'ENOTFOUND', undefined],
		[{ code: 'EHOSTDOWN' }, 'EHOSTDOWN', -112],
		[{ errno: 3 }, 'EIO', -5],
		[{ code: 5 }, 'EIO', -5],
		[{ code: 'no code' }, 'EIO', -5],
	];

	await ring.serve('s', (request) => { throw Object.assign(new Error('no'), cases[request.json()][0]); });
	for (const [i, [, code, errno]] of cases.entries()) {
		const error = await errorOf(ring.call('s', `${i}`));

		assert.deepEqual([error.constructor, error.code, error.errno, { ...error.headers }],
			[HandlerError, code, errno, {}]);
	}
	assert.equal(rig.log.filter((line) => line.includes('has failed')).length, cases.length);
});

test('a subclass of ApplicationError is an answer, unless its headers are invalid', async (rig) => {
	class NotFound extends ApplicationError {
		constructor(value) { super('NOT_FOUND', 'gone', { headers: { a: value } }); }
	}
	const ring = await rig.connect();

	await ring.serve('s', (request) => { throw new NotFound(request.string()); });
	await assert.rejects(ring.call('s', '1'), { name: 'ApplicationError', message: 'gone' });
	assert.deepEqual(rig.log, []);

	await assert.rejects(ring.call('s', '\n'), { name: 'HandlerError', code: 'EINVAL' });
	assert.match(rig.log.join(), /header/);
});

test('the stack of a failed call names its callers', async (rig) => {
	const ring = await rig.connect(), never = gate();
	async function placeOrder(service, options) { await ring.call(service, '', options); }
	async function checkOut(...args) { await placeOrder(...args); }

	await ring.serve('fails', () => { throw new ApplicationError('NO'); });
	await ring.serve('hangs', () => never);
	for (const args of [['missing'], ['fails'], ['hangs', { timeout: 10 }], ['s'.repeat(99)],
		['hangs', { signal: AbortSignal.timeout(200) }]])
		assert.match((await errorOf(checkOut(...args))).stack, /placeOrder[^]*checkOut/, args[0]);
});

test('a reply loses no field silently', async (rig) => {
	const ring = await rig.connect();

	await ring.serve('page', () => ({ data: 'a', total: 3 }));
	await ring.serve('echo', (request) => request);
	await ring.serve('proxy', (request) => ring.call('echo', request.data));

	await assert.rejects(ring.call('page'), { name: 'HandlerError', message: /"total"/ });
	assert.equal((await ring.call('proxy', 'x')).string(), 'x');
});

test('every function rejects an unknown option', async (rig) => {
	const ring = await rig.connect(), handler = () => {};
	const service = await ring.serve('s', handler), messages = await ring.subscribe('t');

	for (const [name, start] of Object.entries({
		noecho: (options) => connect('news', options),
		retries: (options) => ring.waitConnected(options),
		oneWay: (options) => ring.publish('t', '', options),
		confirm: (options) => ring.mark().flush(options),
		queue: (options) => ring.subscribe('t', handler, options),
		max: (options) => ring.subscribe('t', options),
		prefix: (options) => messages.next(options),
		oneway: (options) => ring.call('s', '', options),
		concurrency: (options) => ring.serve('other', handler, options),
		force: (options) => service.withdraw(options),
		grace: (options) => ring.drain(options),
		timeout: (options) => ring.close(options),
		header: async (options) => new ApplicationError('NO', '', options),
	}))
		await assert.rejects(start({ [name]: 1 }), { name: 'TypeError', message: new RegExp(name, 'i') });

	await assert.rejects(ring.call('s', '', new Map([['timeout', 1]])), TypeError);
	await ring.call('s');
});
