// SPDX-License-Identifier: LGPL-2.1-or-later
// The owner of a handle of the addon: opening, the dispatch of records, and closing
'use strict';

const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const { Handlers, captureCleanContext, notify } = require('./context.cjs');
const { DmringError, ERRNO, errorFrom } = require('./errors.cjs');
const { lingerAtExit } = require('./exit.cjs');
const { nativeTimeout } = require('./limits.cjs');
const { native } = require('./native.cjs');
const { Operations } = require('./operations.cjs');
const { Records } = require('./records.cjs');
const { beginTurn } = require('./turns.cjs');

/**
 * @import { Logger } from '../api.cjs'
 * @import { Failure, Handle, Result } from './native.cjs'
 *
 * @typedef {object} Reader a subscription
 * @property {() => void} onReady
 * @property {() => void} onDrain
 * @property {(error: DmringError | undefined) => void} onEnd it can still take its records
 * @property {() => void} onClose
 *
 * @typedef {object} Owner
 * @property {(record: Records) => void} onRequest
 * @property {(record: Records) => void} onState
 * @property {(error: DmringError | undefined) => void} onClosing
 *
 * @typedef {{ nativeName: string, flags: number, scope: number, maxRequests: number,
 *   backlog: number, closeTimeout: number }} Settings
 */

// After the confirmations, leaving can take as long as the daemon is stopped.
const LEAVE_TIMEOUT_MS = 5000;
const GAP_QUIET_MS = 1000;

class Connection {
	/** @type {Map<number, Reader>} */
	readers = new Map();
	operations = new Operations((id, isTimeout) => native.cancel(this.handle, id, Number(isTimeout)));
	handlers = new Handlers();
	isClosing = false;

	/** @type {Handle} */
	handle;
	#lastId = 0;
	#quietUntil = 0;
	#logger;
	#owner;
	#closeTimeout;
	#ignoreExit;
	/**
	 * What closing has found to be lost or unconfirmed, until close() has thrown it
	 * @type {DmringError | undefined}
	 */
	closeError;

	/**
	 * What to do at the end of each job that the addon has begun, oldest first
	 * @type {((result: Result) => void)[]}
	 */
	#jobs = [];
	/** @type {(error: DmringError | undefined) => void} */
	#setClosed = () => {};
	/** @type {Promise<DmringError | undefined>} */
	closed = new Promise((resolve) => { this.#setClosed = resolve; });

	/**
	 * @param {string} name
	 * @param {Settings} settings
	 * @param {Logger} logger
	 * @param {Owner} owner
	 */
	constructor(name, settings, logger, owner) {
		const { nativeName, flags, scope, maxRequests, backlog, closeTimeout } = settings;
		const handle = native.open(nativeName, flags, scope, maxRequests, backlog,
			nativeTimeout(closeTimeout), (batch) => this.#onBatch(batch),
			(result) => this.#onJobEnd(result));
		if (handle.errno !== undefined)
			throw errorFrom(handle);

		this.name = name;
		this.handle = handle;
		this.#logger = logger;
		this.#owner = owner;
		this.#closeTimeout = closeTimeout;
		this.#ignoreExit = lingerAtExit((elapsed) => this.#onExit(elapsed));
		this.#jobs.push((result) => {
			if (typeof result !== 'number')
				this.close(errorFrom(result));
		});
	}

	newId() {
		return ++this.#lastId;
	}

	/** @param {string} text */
	warn(text) {
		notify(() => this.#logger.warn(`dmring: ring "${this.name}": ${text}`));
	}

	/**
	 * An outage is a gap in every subscription, and there may be thousands.
	 * @type {(label: string, gap: Error) => void}
	 */
	warnOfGap(label, { message }) {
		if (performance.now() < this.#quietUntil)
			return;

		this.#quietUntil = performance.now() + GAP_QUIET_MS;
		this.warn(`gap in ${label}, and possibly in others: ${message}; pass onGap to handle gaps`);
	}

	/** @type {(text: string, error: unknown) => void} */
	error(text, error) {
		notify(() => this.#logger.error(`dmring: ring "${this.name}": ${text}:`, error));
	}

	/**
	 * Offers or withdraws a service. The previous change must have ended.
	 * @type {(service: string, isOffered: boolean, limit?: number) => Promise<void>}
	 */
	async setService(service, isOffered, limit = 0) {
		let result = native.setService(this.handle, service, Number(isOffered), limit);

		if (typeof result === 'number')
			result = await new Promise((resolve) => this.#jobs.push(resolve));
		if (typeof result !== 'number')
			throw errorFrom(result);
	}

	/** Waits until all hosts know the services. The library limits that wait. */
	async awaitOffers() {
		const id = this.newId();
		const result = this.isClosing ? 0 : native.offerWait(this.handle, id);

		if (typeof result !== 'number')
			throw errorFrom(result);
		if (result !== 0)
			await this.operations.wait(id, 'offering the service', {});
	}

	/**
	 * @param {DmringError} [error] what has ended the connection
	 * @param {number} timeout for the confirmation of what was sent
	 */
	close(error, timeout = this.#closeTimeout) {
		if (this.isClosing)
			return;

		this.isClosing = true;
		native.close(this.handle, nativeTimeout(timeout));
		const limit = nativeTimeout(timeout + LEAVE_TIMEOUT_MS);
		const timer = limit < 0 ? undefined : setTimeout(() => this.#abandon(), limit);
		this.#jobs.push((result) => {
			clearTimeout(timer);
			this.#ignoreExit();
			this.#noteLoss(result);
			this.#setClosed(error ?? this.closeError);
		});

		this.operations.abandon(error ?? this.closedError());
		for (const reader of this.readers.values())
			reader.onClose();
		this.#owner.onClosing(error);
	}

	/**
	 * Nobody may await the end, so a loss is logged too.
	 * @param {Result} result of closing
	 */
	#noteLoss(result) {
		if (typeof result === 'number')
			return;

		this.closeError = errorFrom(result);
		this.error('closing has failed', this.closeError);
	}

	/** @param {number} elapsed */
	#onExit(elapsed) {
		const timeout = nativeTimeout(this.#closeTimeout - elapsed);
		const result = native.linger(this.handle, timeout);

		if (typeof result !== 'number')
			this.#logger.error(`dmring: ring "${this.name}" is open at exit:`, errorFrom(result));
		return typeof result === 'number';
	}

	#abandon() {
		const result = native.linger(this.handle, 0), closing = this.#jobs.pop();

		native.abandon(this.handle);
		for (const end of this.#jobs.splice(0))
			end(this.closedError());
		closing?.(result);
	}

	closedError() {
		return new DmringError(ERRNO.ENOTCONN, `the connection to ring "${this.name}" is closed`);
	}

	/** @param {DmringError | undefined} error */
	#end(error) {
		for (const reader of this.readers.values())
			reader.onEnd(error);
		this.close(error);
	}

	/** @param {Result} result */
	#onJobEnd(result) {
		captureCleanContext();
		this.#jobs.shift()?.(result);
	}

	/** @param {Buffer | Failure} batch */
	#onBatch(batch) {
		if ('errno' in batch)
			return this.#end(errorFrom(batch));

		const records = new Records(batch);
		beginTurn();
		do
			this.#dispatch(records);
		while (!this.isClosing && records.advance());
	}

	/** @param {Records} record */
	#dispatch(record) {
		switch (record.type) {
		case native.MUX_READY:
			return this.readers.get(record.id)?.onReady();
		case native.MUX_RESULT:
			return this.operations.finish(record);
		case native.MUX_REQUEST:
			return this.#owner.onRequest(record);
		case native.MUX_STATE:
			return this.#owner.onState(record);
		case native.MUX_END:
			return this.#end(record.errno === 0 ? undefined : errorFrom(record));
		}
	}
}

exports.Connection = Connection;
