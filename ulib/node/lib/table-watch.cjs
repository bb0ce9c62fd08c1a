// SPDX-License-Identifier: LGPL-2.1-or-later
// Watches, as async iterators. The library has their queues.
'use strict';

const { NO_OPTIONS } = require('./arguments.cjs');
const { limit, within } = require('./limits.cjs');
const { checkStart } = require('./table-arguments.cjs');
const { checked, tableError } = require('./table-errors.cjs');
const { native } = require('./table-native.cjs');
const { Change, TableRecords } = require('./table-records.cjs');
const { isTurnOver, nextTurn } = require('./turns.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { DmringError } from './errors.cjs'
 * @import { Handle } from './table-handle.cjs'
 */

const WHAT = 'the watch';
/** @type {IteratorReturnResult<undefined>} */
const DONE = Object.freeze({ done: true, value: undefined });

class Watch {
	#handle;
	#id;
	#onStale;
	#version = 0;
	/**
	 * At the next unread record
	 * @type {TableRecords | undefined}
	 */
	#unread;
	/**
	 * The calls of next() that wait, oldest first
	 * @type {Set<() => void>}
	 */
	#readers = new Set();
	/** @type {(() => void) | undefined} */
	#unlisten;
	#hasEnded = false;
	/**
	 * What has ended it, until next() has thrown that
	 * @type {DmringError | undefined}
	 */
	#error;

	/**
	 * @param {Handle} handle
	 * @param {api.WatchOptions['onStale']} onStale
	 */
	constructor(handle, onStale) {
		this.#handle = handle;
		this.#id = handle.newId();
		this.#onStale = onStale ?? (({ message }) =>
			handle.warn(`a watch gets no changes for now: ${message}`));
	}

	/** @type {(handle: Handle, prefix: api.Data, options: api.WatchOptions) => Promise<Watch>} */
	static async start(handle, prefix, options) {
		const { since = 0, contents, onStale, signal } = options;
		const watch = new Watch(handle, onStale);

		checked(native.tableWatch(handle.table, watch.#id, prefix, since,
			contents ? native.TABLE_MUX_CONTENTS : 0));
		const version = await handle.wait(watch.#id, WHAT, options);

		// The contents are not reported yet, so another watch could not resume at their version.
		watch.#version = contents ? since : version;
		watch.#listen(signal);
		return watch;
	}

	/** @param {AbortSignal | undefined} signal */
	#listen(signal) {
		this.#handle.listeners.set(this.#id, {
			onReady: () => this.#wake(), onClose: (error) => this.#end(error),
		});

		try {
			checkStart(WHAT, { signal });
			this.#unlisten = limit(WHAT, { signal }, (error) => this.#end(tableError(error)));
		} catch (error) {
			this.#end();
			throw error;
		}
		if (this.#handle.isClosing)
			this.#end();
	}

	get version() { return this.#version; }

	#wake() {
		for (const wake of this.#readers)
			wake();
		this.#readers.clear();
	}

	/** @param {DmringError} [error] */
	#end(error) {
		if (this.#hasEnded)
			return;

		this.#hasEnded = true;
		this.#error = error;
		this.#unread = undefined;
		this.#unlisten?.();
		this.#handle.listeners.delete(this.#id);
		native.tableUnwatch(this.#handle.table, this.#id);
		this.#wake();
	}

	/** Returns the next change or the notice of an outage, unless there is none yet. */
	#take() {
		if (!this.#unread) {
			const batch = native.tableTake(this.#handle.table, this.#id);
			if (!batch)
				return undefined;
			this.#unread = new TableRecords(batch);
		}

		const record = this.#unread;
		if (record.type === native.TABLE_MUX_FAILED)
			return this.#end(tableError(record));

		const taken = record.type === native.TABLE_MUX_STALE ? tableError(record) : new Change(record);
		this.#version = record.id || this.#version;
		if (!record.advance())
			this.#unread = undefined;
		return taken;
	}

	/** @param {api.WaitOptions} options */
	async #sleep(options) {
		/** @type {PromiseWithResolvers<void>} */
		const { promise, resolve } = Promise.withResolvers();

		this.#readers.add(resolve);
		try {
			await within(WHAT, options, promise);
		} finally {
			this.#readers.delete(resolve);
		}
	}

	/** @type {api.Watch['next']} */
	async next(options = NO_OPTIONS) {
		checkStart(WHAT, options);
		if (isTurnOver())
			await nextTurn();

		while (!this.#hasEnded) {
			const taken = this.#take();

			if (taken instanceof Change)
				return { done: false, value: taken };
			if (taken)
				await this.#onStale(taken);
			else if (!this.#hasEnded)
				await this.#sleep(options);
		}

		const error = this.#error;
		this.#error = undefined;
		if (error)
			throw error;
		return DONE;
	}

	close() {
		this.#end();
	}

	async return() {
		this.#end();
		return DONE;
	}

	[Symbol.asyncIterator]() {
		return this;
	}

	async [Symbol.asyncDispose]() {
		this.#end();
	}
}

module.exports = { WHAT, startWatch: Watch.start };
