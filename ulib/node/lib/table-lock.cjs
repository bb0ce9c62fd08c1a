// SPDX-License-Identifier: LGPL-2.1-or-later
// Locks, the async context in which they guard writes, and elections
'use strict';

const { AsyncLocalStorage } = require('node:async_hooks');
const { NO_OPTIONS, checkData, checkType } = require('./arguments.cjs');
const { ERRNO } = require('./errors.cjs');
const { checkStart } = require('./table-arguments.cjs');
const { LockLost, checked, tableError } = require('./table-errors.cjs');
const { native } = require('./table-native.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { DmringError } from './errors.cjs'
 * @import { Handle } from './table-handle.cjs'
 * @import { Guard, Hold } from './table-native.cjs'
 */

const WHAT = 'the wait for the lock';
const CAUSES_MAX = 10;

/** @type {AsyncLocalStorage<Guard>} */
const guards = new AsyncLocalStorage({ name: 'dmring locks' });
/**
 * The holds that guard nothing any more. A block that starts the next one would collect them.
 * @type {WeakSet<Hold>}
 */
const released = new WeakSet();

/** The locks that guard the caller's writes */
const currentGuard = () => guards.getStore();

/** One acquisition of a lock */
class Holder {
	token = 0;
	/** @type {DmringError | undefined} */
	loss;
	controller = new AbortController();
	#handle;
	#id;
	#hold;

	/**
	 * @param {Handle} handle
	 * @param {api.Data} key
	 * @param {api.LockOptions} options
	 */
	constructor(handle, key, { value = '', timeout = Infinity }) {
		this.#id = handle.newId();
		const hold = native.tableLock(handle.table, this.#id, key, value,
			timeout <= 0 ? native.TABLE_MUX_TRY : 0);
		if (hold.errno !== undefined)
			throw tableError(hold);

		this.#handle = handle;
		this.#hold = hold;
		handle.listeners.set(this.#id, this);
	}

	/** @param {api.LockOptions} options */
	async acquire({ timeout = Infinity, signal }) {
		try {
			this.token = await this.#handle.wait(this.#id, WHAT,
				{ timeout: timeout > 0 ? timeout : Infinity, signal });
		} catch (error) {
			this.#handle.listeners.delete(this.#id);
			throw error;
		}
	}

	/** @param {DmringError} error */
	onLost(error) {
		this.loss ??= error;
		this.controller.abort(this.loss);
	}

	check() {
		const result = native.holdCheck(this.#hold);
		if (typeof result === 'number')
			return;

		const error = tableError(result);
		if (this.#handle.listeners.has(this.#id))
			this.onLost(error);
		throw error;
	}

	/** @type {(value: api.Data, options: api.WaitOptions) => Promise<void>} */
	async update(value, options) {
		this.check();
		await this.#handle.run('the update of the lock', options,
			(id) => native.holdUpdate(this.#hold, id, value));
	}

	/** @type {<T>(body: () => T) => T} */
	run(body) {
		const others = currentGuard()?.filter((hold) => hold !== this.#hold && !released.has(hold));

		return guards.run([...others ?? [], this.#hold], body);
	}

	/** Sets `loss` if the lock was lost. It rejects only with other failures. */
	async release() {
		try {
			const id = this.#handle.newId(), result = native.holdUnlock(this.#hold, id);

			// Only closing keeps the unlock from beginning, and then the lock is lost.
			if (typeof result !== 'number')
				this.check();
			checked(result);

			await this.#handle.wait(id, 'the release of the lock', { timeout: Infinity });
			released.add(this.#hold);
		} catch (error) {
			if (error instanceof LockLost)
				this.onLost(error);
			else if (this.#handle.isClosing)
				this.onLost(new LockLost(ERRNO.ENOLCK, 'the lock is lost: the table is closed'));
			else
				throw error;
		} finally {
			this.#handle.listeners.delete(this.#id);
		}
	}
}

/** What the block gets */
class Lock {
	#holder;

	/**
	 * @param {Holder} holder
	 * @param {AbortSignal | undefined} signal
	 */
	constructor(holder, signal) {
		const own = holder.controller.signal;

		this.#holder = holder;
		this.token = holder.token;
		this.signal = signal ? AbortSignal.any([own, signal]) : own;
	}

	check() {
		this.#holder.check();
	}

	/** @type {api.Lock['update']} */
	async update(value, options = NO_OPTIONS) {
		checkData('the value', value);
		checkStart('the update of the lock', options);
		await this.#holder.update(value, options);
	}

	/** @type {api.Lock['run']} */
	run(body) {
		checkType('the function', 'function', body);
		return this.#holder.run(body);
	}
}

/**
 * Has the block failed only because its lock is lost? An AbortError has the reason as its cause.
 * @param {any} error
 */
function isFromLoss(error) {
	for (let depth = 0; error && depth < CAUSES_MAX; depth++, error = error.cause) {
		if (error instanceof LockLost || error.name === 'AbortError')
			return true;
	}
	return false;
}

/**
 * Runs `body` under the lock. A loss is a result, with the `error` that `body` has thrown if that
 * is not just the loss. Any other failure is thrown.
 * @template T
 * @param {Handle} handle
 * @param {api.Data} key
 * @param {(lock: Lock) => T | PromiseLike<T>} body
 * @param {api.LockOptions} options
 * @returns {Promise<{ loss: DmringError, error?: unknown } | { loss?: undefined, result: T }>}
 */
async function holdOnce(handle, key, body, options) {
	const holder = new Holder(handle, key, options);
	let result;

	await holder.acquire(options);
	try {
		holder.check();
		checkStart(WHAT, { signal: options.signal });
		result = await holder.run(() => body(new Lock(holder, options.signal)));
	} catch (error) {
		await holder.release().catch((cause) => handle.error('releasing a lock has failed', cause));
		if (!holder.loss)
			throw error;
		return isFromLoss(error) ? { loss: holder.loss } : { loss: holder.loss, error };
	}

	await holder.release();
	return holder.loss ? { loss: holder.loss } : { result };
}

/**
 * @type {<T>(handle: Handle, key: api.Data, body: (lock: Lock) => T | PromiseLike<T>,
 *   options: api.LockOptions) => Promise<T>}
 */
async function lock(handle, key, body, options) {
	const outcome = await holdOnce(handle, key, body, options);

	if (outcome.loss)
		throw outcome.error ?? outcome.loss;
	return outcome.result;
}

/**
 * The outage that takes the lock also fails the leader's reads, writes and calls, each in its way.
 * @type {typeof lock}
 */
async function lead(handle, key, body, options) {
	for (;;) {
		const outcome = await holdOnce(handle, key, body, options);
		if (!outcome.loss)
			return outcome.result;

		checkStart(WHAT, { signal: options.signal });
		if (!handle.isClosing)
			handle.warn(`this process no longer leads "${Buffer.from(key)}", and is a candidate ` +
				`again: ${outcome.loss.message}` +
				(outcome.error ? `; its function has failed with ${outcome.error}` : ''));
	}
}

module.exports = { WHAT, currentGuard, lock, lead };
