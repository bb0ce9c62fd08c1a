// SPDX-License-Identifier: LGPL-2.1-or-later
// Transactions, and their repetition after a conflict
'use strict';

const { performance } = require('node:perf_hooks');
const { NO_OPTIONS, checkData, checkNames } = require('./arguments.cjs');
const { ERRNO } = require('./errors.cjs');
const { checkStart, lifeOf } = require('./table-arguments.cjs');
const { ConditionFailed, Unavailable, checked, tableError } = require('./table-errors.cjs');
const { currentGuard } = require('./table-lock.cjs');
const { native } = require('./table-native.cjs');
const { entriesOf, entryFrom, scratch } = require('./table-records.cjs');
const { isTurnOver, nextTurn } = require('./turns.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { Failure } from './native.cjs'
 * @import { Handle } from './table-handle.cjs'
 * @import { TxnHandle } from './table-native.cjs'
 */

const WHAT = 'the transaction';
const PUT_OPTIONS = new Set(['ttl', 'lease']);

/** @type {(batch: Buffer | undefined | Failure) => api.Entry[]} */
function listOf(batch) {
	if (batch && 'errno' in batch)
		throw tableError(batch);
	return [...entriesOf(batch)];
}

/**
 * Lists a snapshot in parts, between which the event loop runs.
 * @type {(txn: TxnHandle, prefix: api.Data) => Promise<api.Entry[]>}
 */
async function listIn(txn, prefix) {
	/** @type {api.Entry[]} */
	const entries = [];

	for (;;) {
		const part = listOf(native.txnListAfter(txn, prefix, entries.at(-1)?.rawKey ?? ''));
		if (part.length === 0)
			return entries;

		entries.push(...part);
		if (isTurnOver())
			await nextTurn();
	}
}

/** @type {(txn: TxnHandle, key: api.Data) => number | undefined} */
function ttlIn(txn, key) {
	const left = native.txnTtl(txn, key);

	if (typeof left !== 'number' && left.errno === -ERRNO.ENOENT)
		return undefined;
	return checked(left) || Infinity;
}

class Transaction {
	#txn;

	/** @param {TxnHandle} txn */
	constructor(txn) {
		this.#txn = txn;
		this.version = checked(native.txnVersion(txn));
	}

	/** @param {api.Data} key */
	get(key) {
		checkData('the key', key);
		return entryFrom(key, native.txnGet(this.#txn, key, scratch()));
	}

	/** @param {api.Data} prefix */
	list(prefix = '') {
		checkData('the prefix', prefix);
		return listOf(native.txnList(this.#txn, prefix));
	}

	/** @param {api.Data} key */
	ttl(key) {
		checkData('the key', key);
		return ttlIn(this.#txn, key);
	}

	/** @type {api.Transaction['put']} */
	put(key, value, options = NO_OPTIONS) {
		checkData('the key', key);
		checkData('the value', value);
		checkNames('option', options, PUT_OPTIONS);
		checked(native.txnPut(this.#txn, key, value, ...lifeOf(options)));
	}

	/** @param {api.Data} key */
	delete(key) {
		checkData('the key', key);
		checked(native.txnDelete(this.#txn, key));
	}
}

/**
 * Returns the function that tells what is left of the limits, or throws if nothing is.
 * The handle's timeout limits each wait and the repetitions, but not the first run of the function.
 * @type {(handle: Handle, options: api.WaitOptions) => (conflicts: number) => api.WaitOptions}
 */
function budgetOf(handle, { timeout, signal }) {
	const end = performance.now() + (timeout ?? handle.timeout);

	return (conflicts) => {
		const limits = { timeout: end - performance.now(), signal };

		checkStart(WHAT, limits);
		if (conflicts > 0 && limits.timeout <= 0)
			throw new Unavailable(ERRNO.ETIMEDOUT, `${WHAT} has timed out; conflicts: ${conflicts}`);
		return timeout === undefined ? { signal } : limits;
	};
}

/**
 * Returns false after a conflict.
 * @type {(handle: Handle, txn: TxnHandle, limits: api.WaitOptions) => Promise<boolean>}
 */
async function commit(handle, txn, limits) {
	try {
		await handle.run(WHAT, limits, (id) => native.txnCommit(txn, id, currentGuard()));
		return true;
	} catch (error) {
		if (error instanceof ConditionFailed)
			return false;
		throw error;
	}
}

/**
 * @template T
 * @param {Handle} handle
 * @param {(txn: Transaction) => T | PromiseLike<T>} body
 * @param {api.WaitOptions} options
 * @returns {Promise<T>}
 */
async function transact(handle, body, options) {
	const limitsAfter = budgetOf(handle, options);

	for (let conflicts = 0; ; conflicts++) {
		await handle.run(WHAT, limitsAfter(conflicts),
			(id) => native.tablePrepare(handle.table, id, currentGuard(), conflicts));

		const txn = native.tableBegin(handle.table);
		if (txn.errno === -ERRNO.ESTALE)
			continue;
		if (txn.errno !== undefined)
			throw tableError(txn);

		try {
			const result = await body(new Transaction(txn));
			const limits = limitsAfter(conflicts);

			// A commit that is cancelled at once would only have an unknown outcome.
			if (Number(limits.timeout) <= 0)
				throw new Unavailable(ERRNO.ETIMEDOUT, `${WHAT} has timed out before its commit`);
			if (await commit(handle, txn, limits))
				return result;
		} finally {
			native.txnAbort(txn);
		}
	}
}

module.exports = { listIn, ttlIn, transact };
