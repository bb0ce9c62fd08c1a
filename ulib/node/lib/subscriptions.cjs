// SPDX-License-Identifier: LGPL-2.1-or-later
// Subscriptions with a handler, and those that are async iterators
'use strict';

const { AsyncLocalStorage } = require('node:async_hooks');
const { performance } = require('node:perf_hooks');
const { setTimeout } = require('node:timers');
const { NO_OPTIONS, checkOptions } = require('./arguments.cjs');
const { GapError, errorFrom } = require('./errors.cjs');
const { limit, throwIfAborted } = require('./limits.cjs');
const { native } = require('./native.cjs');
const { Message, Records } = require('./records.cjs');
const { isTurnOver, nextTurn, waitInLine } = require('./turns.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { Connection } from './connection.cjs'
 * @typedef {api.SubscribeOptions['onGap']} OnGap
 * @typedef {IteratorResult<api.Message, undefined>} Step
 * @typedef {{ queue: Queue, hasBegun: boolean, mayAwaitDrain: boolean }} Loop
 *   a `for await` loop, or one call of next() outside such a loop
 */

// How long a drain waits for a first read, and for a reader that may be awaiting that drain
const PATIENCE_MS = 1000;
// A context remembers so many loops. A drain takes earlier ones for those of another task.
const LOOPS_MAX = 256;
/** @type {Step} */
const DONE = Object.freeze({ done: true, value: undefined });

/**
 * The loops in whose bodies the current code runs
 * @type {AsyncLocalStorage<Loop[]>}
 */
const currentLoops = new AsyncLocalStorage();

/** @param {Loop} loop */
function enter(loop) {
	const outer = currentLoops.getStore()?.filter(({ queue }) =>
		!queue.isEnded && queue !== loop.queue) ?? [];

	currentLoops.enterWith([...outer.slice(1 - LOOPS_MAX), loop]);
}

/**
 * Only the loop reads its first step. next() runs in a context that the loop's caller may share.
 * @type {(loop: Loop, value: api.Message) => Step}
 */
function firstStep(loop, value) {
	loop.hasBegun = true;
	return {
		done: false,
		get value() {
			enter(loop);
			return value;
		},
	};
}

/**
 * The caller has asked for a drain. The loops around it cannot read if it awaits that.
 * @param {Connection} connection
 */
function releaseCurrentLoops(connection) {
	for (const loop of currentLoops.getStore() ?? [])
		loop.mayAwaitDrain ||= loop.queue.connection === connection;
}

/** The unread records of one subscription */
class Queue {
	/** @type {Records[]} */
	#batches = [];
	#hasReader = false;
	isEnded = false;

	/**
	 * @param {Connection} connection
	 * @param {number} id
	 * @param {api.Topic} topic
	 */
	constructor(connection, id, topic) {
		this.connection = connection;
		this.id = id;
		this.label = topic === null ? 'messages without a topic' : `topic "${Buffer.from(topic)}"`;
	}

	/** The messages that have left the library, and have not been read */
	get unread() {
		return this.#batches.reduce((sum, batch) => sum + batch.countExcept(native.MUX_GAP), 0);
	}

	/** A drain waits only for a queue that has been read. This does that, and loses nothing. */
	claim() {
		if (!this.#hasReader)
			this.#take();
	}

	#take() {
		this.#hasReader = true;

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

	/** Ends the subscription, and keeps what has arrived. A drain reports that unless it is read. */
	finish(willBeRead = true) {
		while (this.#take())
			continue;
		this.#unsubscribe(willBeRead ? 0 : this.unread);
	}

	discard() {
		this.#unsubscribe(this.unread);
		this.#batches = [];
	}

	/** @param {number} discarded */
	#unsubscribe(discarded) {
		this.isEnded = true;
		if (this.connection.readers.delete(this.id))
			native.unsubscribe(this.connection.handle, this.id, discarded);
	}
}

class Subscription {
	#queue;
	#handler;
	#onGap;
	/** A handler runs, or the next turn is awaited. */
	#isBusy = true;
	#isPumping = false;

	/**
	 * @param {Queue} queue
	 * @param {api.MessageHandler} handler
	 * @param {OnGap} onGap
	 * @param {Promise<void>} inEffect
	 */
	constructor(queue, handler, onGap, inEffect) {
		this.#queue = queue;
		this.#handler = handler;
		this.#onGap = onGap ?? ((gap) => queue.connection.warnOfGap(queue.label, gap));

		const discard = () => queue.discard();
		queue.connection.readers.set(queue.id,
			{ onReady: () => this.#pump(), onDrain() {}, onEnd: discard, onClose: discard });

		queue.claim();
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
			this.#queue.connection.error(`a handler of ${this.#queue.label} has failed`, error);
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
	/** @type {Loop | undefined} */
	#loop;
	/**
	 * The last call of next() without a loop, unless it was aborted
	 * @type {Loop | undefined}
	 */
	#singleRead;

	/**
	 * @param {Queue} queue
	 * @param {OnGap} onGap
	 */
	constructor(queue, onGap) {
		this.#queue = queue;
		this.#onGap = onGap;
		queue.connection.readers.set(queue.id, {
			onReady: () => this.#wake(),
			onDrain: () => {
				queue.claim();
				this.#limitDrain();
			},
			// Messages that another reader has left are no failure of this one.
			onEnd: (error) => this.#finish(error?.code === 'ENOMSG' ? undefined : error),
			onClose: () => this.unsubscribe(),
		});
	}

	[Symbol.asyncIterator]() {
		this.#loop = { queue: this.#queue, hasBegun: false, mayAwaitDrain: false };
		return this;
	}

	/** @type {(options?: api.WaitOptions) => Promise<Step>} */
	async next(options = NO_OPTIONS) {
		checkOptions(options);
		const end = options.timeout === undefined ? Infinity : performance.now() + options.timeout;

		this.#reads++;
		if (this.#loop)
			this.#loop.mayAwaitDrain = false;
		else
			enter(this.#singleRead = { queue: this.#queue, hasBegun: true, mayAwaitDrain: false });
		if (isTurnOver())
			await nextTurn();

		for (;;) {
			if (options.signal?.aborted)
				this.#singleRead = undefined;
			throwIfAborted('the wait for a message', options);
			const item = this.#runningOnGap ? undefined : this.#queue.shift();
			if (item instanceof Message && this.#loop?.hasBegun === false)
				return firstStep(this.#loop, item);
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
			if (this.#loop)
				this.#loop = this.#singleRead = undefined;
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
				if (limits.signal?.aborted)
					this.#singleRead = undefined;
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

	/** A reader has to read again or unsubscribe, unless it waits for the drain itself. */
	get #willRead() {
		const reader = this.#loop ?? this.#singleRead;

		return this.#waiters.size > 0 || (reader !== undefined && !reader.mayAwaitDrain);
	}

	/** The drain goes on without the reader, which may never come back for its messages. */
	#leaveBehind() {
		this.#queue.finish(this.#loop !== undefined);
		this.#wake();
	}

	#limitDrain() {
		const reads = this.#reads;

		setTimeout(() => {
			if (this.#queue.isEnded)
				return;
			if (this.#reads === reads && !this.#willRead)
				this.#leaveBehind();
			else
				this.#limitDrain();
		}, PATIENCE_MS).unref();
	}
}

module.exports = { Queue, Subscription, MessageIterator, releaseCurrentLoops };
