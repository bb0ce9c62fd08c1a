// SPDX-License-Identifier: LGPL-2.1-or-later
// The class Table, and openTable()
'use strict';

const {
	NO_OPTIONS, checkCount, checkData, checkType, typeError, waitOptions,
} = require('./arguments.cjs');
const { DmringError, ERRNO } = require('./errors.cjs');
const { privateName } = require('./private.cjs');
const { ANY, checkStart, conditionOf, lifeOf } = require('./table-arguments.cjs');
const { tableError } = require('./table-errors.cjs');
const { Handle } = require('./table-handle.cjs');
const locks = require('./table-lock.cjs');
const { native } = require('./table-native.cjs');
const { entryFrom, scratch } = require('./table-records.cjs');
const { listIn, transact, ttlIn } = require('./table-transaction.cjs');
const watches = require('./table-watch.cjs');
const { isTurnOver, nextTurn, rejected } = require('./turns.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { TxnHandle } from './table-native.cjs'
 */

const OPEN_OPTIONS = waitOptions('create', 'memory', 'localReads', 'private', 'logger');
const PUT_OPTIONS = waitOptions('ifVersion', 'ttl', 'lease');
const DELETE_OPTIONS = waitOptions('ifVersion');
const PREFIX_OPTIONS = waitOptions('everything');
const WATCH_OPTIONS = waitOptions('since', 'contents', 'onStale');
const LOCK_OPTIONS = waitOptions('value');
const LEAD_OPTIONS = new Set(['signal', 'value']);

const READ = 'the read', WRITE = 'the write';
const DEFAULT_TIMEOUT = 30_000;

/** @type {(name: string, options: api.TableOptions) => ConstructorParameters<typeof Handle>[1]} */
function settingsOf(name, { create, memory, localReads, private: scope }) {
	const flags = (create ? native.TABLE_CREATE : 0) | (memory ? native.TABLE_MEMORY : 0) |
		(localReads ? native.TABLE_LOCAL_READS : 0);

	return scope ? { name: privateName(name, scope), flags, scope: native.PROCESS } :
		{ name, flags, scope: native.KERNEL };
}

/** @type {(key: unknown, body: unknown, options: api.LockOptions, known: typeof LOCK_OPTIONS) => void} */
function checkLock(key, body, options, known) {
	checkData('the key', key);
	checkType('the function', 'function', body);
	checkStart(locks.WHAT, options, known);
	checkData('value', options.value ?? '');
}

/**
 * A loop that repeats a failure must not starve the event loop.
 * @type {<T>(work: () => T | PromiseLike<T>) => Promise<T>}
 */
async function fairly(work) {
	try {
		return await work();
	} catch (error) {
		return await rejected(error);
	}
}

class Table {
	#handle;
	#readsLocally;

	/**
	 * @param {Handle} handle
	 * @param {api.TableOptions} options
	 */
	constructor(handle, { localReads }) {
		this.name = handle.name;
		this.#handle = handle;
		this.#readsLocally = Boolean(localReads);
	}

	/**
	 * Waits until local reads see all earlier commits.
	 * @param {api.WaitOptions} options
	 */
	#catchUp(options) {
		return this.#handle.run(READ, options, (id) => native.tableCatchUp(this.#handle.table, id));
	}

	/** @type {api.Table['get']} */
	async get(key, options = NO_OPTIONS) {
		if (isTurnOver())
			return this.#getLater(key, options);

		checkData('the key', key);
		checkStart(READ, options);
		const result = native.tableGet(this.#handle.table, key, scratch(), 0);
		return result === -ERRNO.EAGAIN ? this.#getLater(key, options) : entryFrom(key, result);
	}

	/** @type {(key: api.Data, options: api.WaitOptions) => Promise<api.Entry | undefined>} */
	async #getLater(key, options) {
		checkData('the key', key);
		const own = typeof key === 'string' ? key : Buffer.from(key);

		await this.#beforeRead(options);
		return entryFrom(own, native.tableGet(this.#handle.table, own, scratch(), 1));
	}

	/** @param {api.WaitOptions} options */
	async #beforeRead(options) {
		if (isTurnOver())
			await nextTurn();

		checkStart(READ, options);
		if (!this.#readsLocally)
			await this.#catchUp(options);
	}

	/**
	 * @type {<T>(read: (txn: TxnHandle, key: api.Data) => T | Promise<T>, key: api.Data,
	 *   options: api.WaitOptions) => Promise<T>}
	 */
	async #inSnapshot(read, key, options) {
		const own = typeof key === 'string' ? key : Buffer.from(key);
		await this.#beforeRead(options);

		const txn = native.tableBegin(this.#handle.table);
		if (txn.errno !== undefined)
			throw tableError(txn);
		try {
			return await read(txn, own);
		} finally {
			native.txnAbort(txn);
		}
	}

	/** @type {api.Table['list']} */
	async list(prefix = '', options = NO_OPTIONS) {
		checkData('the prefix', prefix);
		return this.#inSnapshot(listIn, prefix, options);
	}

	/** @type {api.Table['ttl']} */
	async ttl(key, options = NO_OPTIONS) {
		checkData('the key', key);
		return this.#inSnapshot(ttlIn, key, options);
	}

	/** @type {api.Table['put']} */
	put(key, value, options = NO_OPTIONS) {
		return fairly(() => {
			checkData('the key', key);
			checkData('the value', value);
			checkStart(WRITE, options, PUT_OPTIONS);

			const version = conditionOf(options), [ttl, flags] = lifeOf(options);
			return this.#handle.run(WRITE, options, (id) => native.tablePut(this.#handle.table, id,
				locks.currentGuard(), key, value, version, ttl, flags | native.TABLE_MUX_IN_ORDER));
		});
	}

	/** @type {api.Table['delete']} */
	delete(key, options = NO_OPTIONS) {
		return fairly(() => {
			checkData('the key', key);
			checkStart(WRITE, options, DELETE_OPTIONS);

			return this.#delete(key, conditionOf(options), 0, options);
		});
	}

	/** @type {api.Table['deletePrefix']} */
	deletePrefix(prefix, options = NO_OPTIONS) {
		return fairly(() => {
			checkData('the prefix', prefix);
			checkStart(WRITE, options, PREFIX_OPTIONS);
			if (prefix.length === 0 && !options.everything)
				throw typeError('the prefix', 'non-empty, unless the option everything is set', prefix);

			return this.#delete(prefix, ANY, native.TABLE_MUX_PREFIX, options);
		});
	}

	/**
	 * @type {(key: api.Data, version: number, flags: number, options: api.WaitOptions)
	 *   => number | Promise<number>}
	 */
	#delete(key, version, flags, options) {
		return this.#handle.run(WRITE, options, (id) => native.tableDelete(this.#handle.table, id,
			locks.currentGuard(), key, version, flags | native.TABLE_MUX_IN_ORDER));
	}

	/** @type {api.Table['sync']} */
	sync(options = NO_OPTIONS) {
		return fairly(() => {
			checkStart('the sync', options);
			return this.#handle.run('the sync', options,
				(id) => native.tableSync(this.#handle.table, id));
		});
	}

	/** @type {api.Table['transact']} */
	async transact(body, options = NO_OPTIONS) {
		// A transaction that only reads never waits.
		if (isTurnOver())
			await nextTurn();

		checkType('the function', 'function', body);
		checkStart('the transaction', options);
		return await transact(this.#handle, body, options);
	}

	/** @type {api.Table['watch']} */
	watch(prefix = '', options = NO_OPTIONS) {
		return fairly(() => {
			checkData('the prefix', prefix);
			checkStart(watches.WHAT, options, WATCH_OPTIONS);
			checkCount('since', options.since ?? 0);
			if (options.onStale !== undefined)
				checkType('onStale', 'function', options.onStale);

			return watches.startWatch(this.#handle, prefix, options);
		});
	}

	/** @type {api.Table['lock']} */
	lock(key, body, options = NO_OPTIONS) {
		return fairly(() => {
			checkLock(key, body, options, LOCK_OPTIONS);
			return locks.lock(this.#handle, key, body, options);
		});
	}

	/** @type {api.Table['lead']} */
	lead(key, body, options = NO_OPTIONS) {
		return fairly(() => {
			checkLock(key, body, options, LEAD_OPTIONS);
			return locks.lead(this.#handle, key, body, options);
		});
	}

	close() {
		return this.#handle.close();
	}

	[Symbol.asyncDispose]() {
		return this.close();
	}
}

/** @type {typeof api.openTable} */
function openTable(name, options = NO_OPTIONS) {
	return fairly(async () => {
		checkType('the name of the table', 'string', name);
		checkStart('opening the table', options, OPEN_OPTIONS);
		const { logger = console, timeout = DEFAULT_TIMEOUT } = options;
		checkType('logger.warn', 'function', logger?.warn);
		checkType('logger.error', 'function', logger.error);
		if (!native.tableOpen)
			throw new DmringError(ERRNO.ENOTSUP, 'this addon was built without tables; install ' +
				'libdmring-table, and install this package again');

		const handle = new Handle(name, settingsOf(name, options), logger, timeout);
		await handle.wait(handle.openId, 'opening the table', options);
		return new Table(handle, options);
	});
}

exports.openTable = openTable;
