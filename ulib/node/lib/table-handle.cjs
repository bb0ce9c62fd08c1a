// SPDX-License-Identifier: LGPL-2.1-or-later
// The owner of a table's handle in the addon: operations that wait, their records, and closing
'use strict';

const { notify } = require('./context.cjs');
const { DmringError, ERRNO } = require('./errors.cjs');
const { limit } = require('./limits.cjs');
const { LockLost, checked, tableError } = require('./table-errors.cjs');
const { native } = require('./table-native.cjs');
const { TableRecords } = require('./table-records.cjs');
const { beginTurn, rejectedInCaller } = require('./turns.cjs');

/**
 * @import { Logger, WaitOptions } from '../api.cjs'
 * @import { Failure, Result } from './native.cjs'
 *
 * @typedef {object} Operation
 * @property {(version: number | Promise<never>) => void} resolve
 * @property {(() => void) | undefined} release ends its timer and its listener
 * @property {DmringError | undefined} cancelled why it was cancelled
 *
 * @typedef {object} Listener a watch or a lock
 * @property {() => void} [onReady]
 * @property {(error: DmringError) => void} [onLost]
 * @property {(error: DmringError | undefined) => void} [onClose]
 */

/**
 * The library says what a cancelled operation was waiting for, or that its outcome is unknown.
 * @type {(result: Failure, cancelled: DmringError | undefined) => DmringError}
 */
function errorOf({ errno, message }, cancelled) {
	if (cancelled && errno === -ERRNO.EINPROGRESS)
		return tableError({ errno, message, cause: cancelled });
	if (!cancelled || errno !== -ERRNO.ECANCELED)
		return tableError({ errno, message });

	if (message)
		cancelled.message += `: ${message}`;
	return tableError(cancelled);
}

class Handle {
	/**
	 * By the ID of the operation that has begun them
	 * @type {Map<number, Listener>}
	 */
	listeners = new Map();
	isClosing = false;

	/** @type {Map<number, Operation>} */
	#pending = new Map();
	#lastId = 0;
	#logger;
	/** @type {PromiseWithResolvers<void>} */
	#end = Promise.withResolvers();

	/**
	 * @param {string} name for messages
	 * @param {{ name: string, flags: number, scope: number }} settings
	 * @param {Logger} logger
	 * @param {number} timeout for the operations that have none of their own
	 */
	constructor(name, settings, logger, timeout) {
		this.openId = this.newId();
		const table = native.tableOpen(this.openId, settings.name, settings.flags, settings.scope,
			(batch) => this.#onBatch(batch));
		if (table.errno !== undefined)
			throw tableError(table);

		this.name = name;
		this.table = table;
		this.timeout = timeout;
		this.#logger = logger;
	}

	newId() {
		return ++this.#lastId;
	}

	/**
	 * The promise of a pending operation's version. A cancelled one also waits for its result, which
	 * tells what has become of it.
	 * @type {(id: number, what: string, limits: WaitOptions) => Promise<number>}
	 */
	wait(id, what, { timeout = this.timeout, signal }) {
		return new Promise((resolve) => {
			/** @type {Operation} */
			const operation = { resolve, release: undefined, cancelled: undefined };

			this.#pending.set(id, operation);
			operation.release = limit(what, { timeout, signal }, (error) => {
				operation.cancelled ??= error;
				native.tableCancel(this.table, id);
			});
		});
	}

	/**
	 * Begins an operation. The result is 0 if it is complete at once.
	 * @type {(what: string, limits: WaitOptions, begin: (id: number) => Result)
	 *   => number | Promise<number>}
	 */
	run(what, limits, begin) {
		const id = this.newId();

		return checked(begin(id)) && this.wait(id, what, limits);
	}

	/** @param {string} text */
	warn(text) {
		notify(() => this.#logger.warn(`dmring: table "${this.name}": ${text}`));
	}

	/** @type {(text: string, error: unknown) => void} */
	error(text, error) {
		notify(() => this.#logger.error(`dmring: table "${this.name}": ${text}:`, error));
	}

	/**
	 * Resolves when the table is closed.
	 * @param {DmringError} [error] what has ended it
	 */
	close(error) {
		if (!this.isClosing) {
			this.isClosing = true;
			native.tableClose(this.table);
			for (const listener of this.listeners.values())
				listener.onClose?.(error);
		}
		return this.#end.promise;
	}

	#free() {
		this.close();
		native.tableFree(this.table);
		this.#end.resolve();
	}

	/**
	 * Records are lost, so no result will come.
	 * @param {Failure} failure
	 */
	#fail(failure) {
		const message = `the table has failed: ${failure.message}`;

		this.close(tableError(failure));
		for (const listener of this.listeners.values())
			listener.onLost?.(new LockLost(ERRNO.ENOLCK, `the lock is lost: ${message}`));
		for (const id of this.#pending.keys())
			this.#finish(id, { errno: -ERRNO.EINPROGRESS, message, version: 0 });
		this.#free();
	}

	/** @type {(id: number, result: Failure & { version: number }) => void} */
	#finish(id, result) {
		const operation = this.#pending.get(id);
		if (!operation)
			return;

		this.#pending.delete(id);
		operation.release?.();
		operation.resolve(result.errno === 0 ? result.version :
			rejectedInCaller(errorOf(result, operation.cancelled)));
	}

	/** @param {Buffer | Failure} batch */
	#onBatch(batch) {
		if ('errno' in batch)
			return this.#fail(batch);

		const records = new TableRecords(batch);
		beginTurn();
		do
			this.#dispatch(records);
		while (records.advance());
	}

	/** @param {TableRecords} record */
	#dispatch(record) {
		switch (record.type) {
		case native.TABLE_MUX_RESULT:
			return this.#finish(record.id, record);
		case native.TABLE_MUX_READY:
			return this.listeners.get(record.id)?.onReady?.();
		case native.TABLE_MUX_LOST:
			return this.listeners.get(record.id)?.onLost?.(tableError(record));
		case native.TABLE_MUX_LOG:
			return record.errno === 0 ? this.warn(record.message) :
				this.error('commits may be lost', new DmringError(record.errno, record.message));
		case native.TABLE_MUX_END:
			return this.#free();
		}
	}
}

exports.Handle = Handle;
