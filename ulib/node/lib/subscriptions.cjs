// SPDX-License-Identifier: LGPL-2.1-or-later
// Subscriptions with a handler, and those that are async iterators
'use strict';

const { performance } = require('node:perf_hooks');
const { setTimeout } = require('node:timers');
const { NO_OPTIONS, checkOptions } = require('./arguments.cjs');
const { GapError, errorFrom } = require('./errors.cjs');
const { limit, throwIfAborted } = require('./limits.cjs');
const { native } = require('./native.cjs');
const { Message, Records } = require('./records.cjs');
const { callersOf } = require('./stack.cjs');
const { isTurnOver, nextTurn, waitInLine } = require('./turns.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { Connection } from './connection.cjs'
 * @typedef {api.SubscribeOptions['onGap']} OnGap
 * @typedef {IteratorResult<api.Message, undefined>} Step
 */

// How long a drain waits for the next read of an iterator, if there may never be one
const PATIENCE_MS = 1000;
/** @type {Step} */
const DONE = Object.freeze({ done: true, value: undefined });

/** The unread records of one subscription */
class Queue {
	/** @type {Records[]} */
	#batches = [];
	isEnded = false;

	/**
	 * @param {Connection} connection
	 * @param {number} id
	 */
	constructor(connection, id) {
		this.connection = connection;
		this.id = id;
	}

	#take() {
		const batch = this.isEnded ? undefined : native.take(this.connection.handle, this.id);

		if (batch)
			this.#batches.push(new Records(batch));
		return batch !== undefined;
	}

	/** After undefined, onReady() announces the next record. */
	shift() {
		if (this.#batches.length === 0 && !this.#take())
			return undefined;

		const record = this.#batches[0];
		const isGap = record.type === native.MUX_GAP;
		const item = isGap ? errorFrom(record, GapError) : new Message(record);
		if (!record.advance())
			this.#batches.shift();
		return item;
	}

	/** Ends the subscription, and keeps what has arrived. */
	finish() {
		while (this.#take())
			continue;
		this.#unsubscribe();
	}

	discard() {
		this.#batches = [];
		this.#unsubscribe();
	}

	#unsubscribe() {
		this.isEnded = true;
		if (this.connection.readers.delete(this.id))
			native.unsubscribe(this.connection.handle, this.id);
	}
}

class Subscription {
	#queue;
	#handler;
	#onGap;
	#label;
	/** A handler runs, or the next turn is awaited. */
	#isBusy = true;
	#isPumping = false;

	/**
	 * @param {Queue} queue
	 * @param {api.Topic} topic
	 * @param {api.MessageHandler} handler
	 * @param {OnGap} onGap
	 * @param {Promise<void>} inEffect
	 */
	constructor(queue, topic, handler, onGap, inEffect) {
		this.#queue = queue;
		this.#handler = handler;
		this.#label = topic === null ? 'messages without a topic' : `topic "${Buffer.from(topic)}"`;
		this.#onGap = onGap ?? ((gap) => queue.connection.warnOfGap(this.#label, gap));

		const discard = () => queue.discard();
		queue.connection.readers.set(queue.id,
			{ onReady: () => this.#pump(), onDrain() {}, onEnd: discard, onClose: discard });

		// A drain waits only for a queue that has been read. The new one is still empty.
		queue.shift();
		// The program gets this object before the handler runs.
		inEffect.then(() => waitInLine(this.#resume), discard);
	}

	unsubscribe() {
		this.#queue.discard();
	}

	async [Symbol.asyncDispose]() {
		this.unsubscribe();
	}

	#resume = () => {
		this.#isBusy = false;
		if (!this.#isPumping)
			this.#pump();
	};

	/** @type {(isFailure: boolean, error: unknown) => void} */
	#onHandled = (isFailure, error) => {
		if (isFailure)
			this.#queue.connection.error(`a handler of ${this.#label} has failed`, error);
		this.#resume();
	};

	#pump() {
		const { handlers } = this.#queue.connection;

		this.#isPumping = true;
		while (!this.#isBusy) {
			if (isTurnOver()) {
				this.#isBusy = true;
				waitInLine(this.#resume);
				break;
			}

			const item = this.#queue.shift();
			if (!item)
				break;

			this.#isBusy = true;
			if (item instanceof Message)
				handlers.run(this.#handler, item, this.#onHandled);
			else
				handlers.run(this.#onGap, item, this.#onHandled);
		}
		this.#isPumping = false;
	}
}

class MessageIterator {
	#queue;
	#onGap;
	/**
	 * The calls of next() that wait for a record
	 * @type {Set<() => void>}
	 */
	#waiters = new Set();
	/** @type {Promise<unknown> | undefined} */
	#runningOnGap;
	/** @type {Error | undefined} */
	#finalError;
	#reads = 0;
	/**
	 * The function whose `for await` loop reads this iterator
	 * @type {string | undefined}
	 */
	#loop;

	/**
	 * @param {Queue} queue
	 * @param {OnGap} onGap
	 */
	constructor(queue, onGap) {
		this.#queue = queue;
		this.#onGap = onGap;
		queue.connection.readers.set(queue.id, {
			onReady: () => this.#wake(),
			onDrain: () => this.#limitDrain(),
			onEnd: (error) => this.#finish(error),
			onClose: () => this.unsubscribe(),
		});
	}

	[Symbol.asyncIterator]() {
		[this.#loop] = callersOf(MessageIterator.prototype[Symbol.asyncIterator]);
		return this;
	}

	/** @type {(options?: api.WaitOptions) => Promise<Step>} */
	async next(options = NO_OPTIONS) {
		checkOptions(options);
		const end = options.timeout === undefined ? Infinity : performance.now() + options.timeout;

		this.#reads++;
		if (isTurnOver())
			await nextTurn();

		for (;;) {
			throwIfAborted('the wait for a message', options);
			const item = this.#runningOnGap ? undefined : this.#queue.shift();
			if (item instanceof Message)
				return { done: false, value: item };

			if (item)
				await this.#handleGap(item);
			else if (this.#queue.isEnded && !this.#runningOnGap)
				return this.#lastStep();
			else
				await this.#wait({ timeout: end - performance.now(), signal: options.signal });
		}
	}

	async return() {
		this.unsubscribe();
		return DONE;
	}

	unsubscribe() {
		this.#queue.discard();
		this.#wake();
	}

	async [Symbol.asyncDispose]() {
		this.unsubscribe();
	}

	/** @param {GapError} gap */
	async #handleGap(gap) {
		this.#runningOnGap = this.#onGap ? Promise.resolve(gap).then(this.#onGap) :
			Promise.reject(gap);
		try {
			await this.#runningOnGap;
		} catch (error) {
			// A loop ends now, and does not call return().
			this.#loop = undefined;
			throw error;
		} finally {
			this.#runningOnGap = undefined;
			this.#wake();
		}
	}

	#lastStep() {
		const error = this.#finalError;

		this.#finalError = undefined;
		if (error)
			throw error;
		return DONE;
	}

	/** @type {(limits: api.WaitOptions) => Promise<void>} */
	#wait(limits) {
		return new Promise((resolve, reject) => {
			/** @param {Error} [error] */
			const end = (error) => {
				this.#waiters.delete(end);
				release?.();
				if (error)
					reject(error);
				else
					resolve();
			};
			const release = limit('the wait for a message', limits, end);

			this.#waiters.add(end);
		});
	}

	#wake() {
		for (const wake of this.#waiters)
			wake();
	}

	/** @param {Error} [error] */
	#finish(error) {
		this.#finalError = error;
		this.#queue.finish();
		this.#wake();
	}

	/** A loop always reads again or unsubscribes, unless it waits for the drain itself. */
	get #willRead() {
		if (this.#waiters.size > 0)
			return true;
		return this.#loop !== undefined && !this.#queue.connection.drainWaiters.has(this.#loop);
	}

	#limitDrain() {
		const reads = this.#reads;

		setTimeout(() => {
			if (this.#queue.isEnded)
				return;
			if (this.#reads === reads && !this.#willRead)
				this.#finish();
			else
				this.#limitDrain();
		}, PATIENCE_MS).unref();
	}
}

module.exports = { Queue, Subscription, MessageIterator };
