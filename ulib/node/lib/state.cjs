// SPDX-License-Identifier: LGPL-2.1-or-later
// The state of a connection: its events, its log, and the waits for it
'use strict';

const { notify } = require('./context.cjs');
const { DmringError, ERRNO, errorFrom } = require('./errors.cjs');
const { within } = require('./limits.cjs');
const { native } = require('./native.cjs');

/**
 * @import { EventEmitter } from 'node:events'
 * @import { RingEvents, WaitOptions } from '../api.cjs'
 * @import { Connection } from './connection.cjs'
 * @import { Records } from './records.cjs'
 */

class State {
	isConnected = false;
	reconnects = 0;
	#isKnown = false;
	#lacksQuorum = false;
	#why = 'the daemon does not answer';
	/** @type {DmringError | undefined} */
	#end;
	/** @type {Set<() => void>} */
	#waiters = new Set();
	#connection;
	#events;

	/**
	 * @param {Connection} connection
	 * @param {EventEmitter<RingEvents>} events
	 */
	constructor(connection, events) {
		this.#connection = connection;
		this.#events = events;
	}

	/** @param {Records} record */
	update(record) {
		const isAttached = record.value === native.STATE_ATTACHED;

		// A short outage can begin and end between two records.
		if (isAttached && this.isConnected && record.id !== this.reconnects)
			this.#setDisconnected('the connection was interrupted');

		this.reconnects = record.id;
		if (!isAttached)
			this.#setDisconnected(record.message);
		else if (!this.isConnected)
			this.#setConnected();

		if (isAttached)
			this.#updateQuorum(record);

		this.#isKnown = true;
		this.#wake();
	}

	/** @param {Records} record */
	#updateQuorum(record) {
		const reason = record.errno === 0 ? undefined : errorFrom(record);
		if (this.#lacksQuorum === Boolean(reason))
			return;

		this.#lacksQuorum = Boolean(reason);
		this.#connection.warn(reason?.message ?? 'this host has a quorum again');
		notify(() => reason ? this.#events.emit('noQuorum', reason) : this.#events.emit('quorum'));
	}

	#setConnected() {
		this.isConnected = !this.#end;
		if (this.#isKnown)
			this.#connection.warn(this.reconnects > 0 ? 'connected again' : 'connected');
		notify(() => this.#events.emit('connect'));
	}

	/** @param {string} why */
	#setDisconnected(why) {
		const wasConnected = this.isConnected;

		this.isConnected = false;
		this.#why = why;
		this.#connection.warn(`${wasConnected ? 'disconnected' : 'waiting to connect'}: ${why}`);
		if (wasConnected)
			notify(() => this.#events.emit('disconnect', new DmringError(ERRNO.ENOTCONN, why)));
	}

	/** @param {DmringError | undefined} error */
	onClosing(error) {
		this.isConnected = false;
		this.#end = error ?? this.#connection.closedError();
		// connect() reports an earlier error.
		if (error && this.#isKnown)
			this.#connection.error('the connection has ended', error);
		this.#wake();
	}

	#wake() {
		for (const check of this.#waiters)
			check();
	}

	/**
	 * Waits for the connection, or only for the first attempt.
	 * @param {WaitOptions} limits
	 * @param {boolean} isLazy
	 */
	async wait(limits, isLazy) {
		let check = () => {};
		/** @type {Promise<void>} */
		const reached = new Promise((resolve, reject) => {
			check = () => {
				if (this.#end)
					reject(this.#end);
				else if (isLazy ? this.#isKnown : this.isConnected)
					resolve();
			};
		});

		this.#waiters.add(check);
		check();
		try {
			await within(`connecting to ring "${this.#connection.name}"`, limits, reached);
		} catch (error) {
			if (error instanceof DmringError && error !== this.#end)
				error.message += `: ${this.#why}`;
			throw error;
		} finally {
			this.#waiters.delete(check);
		}
	}
}

module.exports = { State };
