// SPDX-License-Identifier: LGPL-2.1-or-later
// The class Ring, and connect()
'use strict';

const { EventEmitter } = require('node:events');
const { setTimeout: sleep } = require('node:timers/promises');
const {
	NO_OPTIONS, checkCount, checkData, checkOptions, checkTopic, checkType, formatHeaders,
	typeError, waitOptions,
} = require('./arguments.cjs');
const { Connection } = require('./connection.cjs');
const { inheritedTimeout, notify } = require('./context.cjs');
const { CallNotExecuted, DmringError, ERRNO, errorFrom } = require('./errors.cjs');
const { nativeTimeout, throwIfAborted, within } = require('./limits.cjs');
const { native } = require('./native.cjs');
const { privateName } = require('./private.cjs');
const { EMPTY_REPLY } = require('./records.cjs');
const { Services } = require('./services.cjs');
const { State } = require('./state.cjs');
const { MessageIterator, Queue, Subscription, releaseCurrentLoops } = require('./subscriptions.cjs');
const { isTurnOver, nextTurn, rejected, resolved } = require('./turns.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { Result } from './native.cjs'
 */

const DRAIN_TIMEOUT_MS = 30_000;
// A handler that runs for so long after it has asked for a drain is taken to await it.
const HANDLER_GRACE_MS = 100;

const SENT = Promise.resolve(EMPTY_REPLY);

const CONNECT_OPTIONS = waitOptions('lazy', 'noEcho', 'sendOnly', 'lossy', 'confirms',
	'closeTimeout', 'private', 'maxRequests', 'backlog', 'logger');
const PUBLISH_OPTIONS = waitOptions('headers', 'confirm');
const SUBSCRIBE_OPTIONS = waitOptions('prefix', 'onGap');
const SERVE_OPTIONS = waitOptions('maxRequests');
const CALL_OPTIONS = waitOptions('headers', 'idempotent', 'oneWay', 'pipelined', 'each',
	'inheritDeadline');

/** @type {(what: string, options: api.WaitOptions, known?: ReadonlySet<string>) => void} */
function checkStart(what, options, known) {
	checkOptions(options, known);
	throwIfAborted(what, options);
}

/**
 * @param {string} name
 * @param {api.ConnectOptions} options
 */
function settingsOf(name, {
	noEcho, sendOnly, lossy, confirms, private: isPrivate, maxRequests = 0, backlog = 0,
	closeTimeout = native.LINGER_MS,
}) {
	checkCount('maxRequests', maxRequests);
	checkCount('backlog', backlog);
	checkType('closeTimeout', 'number', closeTimeout);

	const flags = (noEcho ? native.NO_ECHO : 0) | (sendOnly ? native.SEND_ONLY : 0) |
		(lossy ? native.LOSSY : 0) | (confirms ? native.CONFIRMS : 0);
	const scope = isPrivate ? native.PROCESS : native.KERNEL;
	return {
		nativeName: isPrivate ? privateName(name, isPrivate) : name,
		flags, scope, maxRequests, backlog, closeTimeout: Math.max(closeTimeout, 0),
	};
}

/** @param {api.CallOptions} options */
function callFlags({ idempotent, oneWay, pipelined, each }) {
	return (idempotent ? native.REQUEST_IDEMPOTENT : 0) | (each ? native.REQUEST_EACH : 0) |
		(oneWay || each ? native.REQUEST_ONE_WAY : 0) | (pipelined ? native.MUX_PIPELINED : 0);
}

/** @param {api.CallOptions} options */
function callTimeout({ timeout = Infinity, inheritDeadline = true }) {
	const left = inheritDeadline ? Math.min(timeout, inheritedTimeout()) : timeout;

	if (left <= 0)
		throw new DmringError(ERRNO.ETIMEDOUT, 'the deadline of the call has passed already');
	return nativeTimeout(left);
}

/** @extends {EventEmitter<api.RingEvents>} */
class Ring extends EventEmitter {
	#connection;
	#services;
	#state;
	#isDraining = false;

	/**
	 * @param {string} name
	 * @param {api.ConnectOptions} options
	 */
	constructor(name, options) {
		super();
		const { logger = console } = options;
		checkType('logger.warn', 'function', logger?.warn);
		checkType('logger.error', 'function', logger.error);

		this.name = name;
		this.#connection = new Connection(name, settingsOf(name, options), logger, {
			onRequest: (record) => this.#services.onRequest(record),
			onState: (record) => this.#state.update(record),
			onClosing: (error) => {
				this.#services.onClosing();
				this.#state.onClosing(error);
			},
		});
		this.#services = new Services(this.#connection);
		this.#state = new State(this.#connection, this);
		this.closed = this.#connection.closed;
		this.closed.then((error) => notify(() => this.emit('close', error)));
	}

	/** @type {typeof api.connect} */
	static async connect(name, options = NO_OPTIONS) {
		checkType('the name of the ring', 'string', name);
		checkStart('connecting', options, CONNECT_OPTIONS);

		const ring = new Ring(name, options);
		try {
			await ring.#state.wait(options, Boolean(options.lazy));
		} catch (error) {
			ring.#connection.close();
			throw error;
		}
		return ring;
	}

	get connected() { return this.#state.isConnected; }
	get reconnects() { return this.#state.reconnects; }
	hasQuorum() { return native.hasQuorum(this.#connection.handle) === 1; }

	/** @param {api.WaitOptions} options */
	async waitConnected(options = NO_OPTIONS) {
		checkOptions(options);
		await this.#state.wait(options, false);
	}

	/**
	 * The promise of an operation that has just begun
	 * @type {(id: number, what: string, limits: api.WaitOptions, result: Result) => Promise<void>}
	 */
	#follow(id, what, limits, result) {
		if (typeof result !== 'number')
			throw errorFrom(result);
		return result === 0 ? resolved() : this.#connection.operations.wait(id, what, limits);
	}

	/** @type {api.Ring['publish']} */
	publish(topic, data = '', options = NO_OPTIONS) {
		try {
			checkTopic(topic);
			checkData('the data', data);
			checkStart('publishing', options, PUBLISH_OPTIONS);

			const id = this.#connection.newId();
			const result = native.publish(this.#connection.handle, id, topic, data,
				formatHeaders(options.headers), options.confirm ? native.MUX_CONFIRM : 0);
			return this.#follow(id, 'publishing', options, result);
		} catch (error) {
			return rejected(error);
		}
	}

	/** @returns {api.Mark} */
	mark() {
		const since = native.position(this.#connection.handle);

		return { flush: (options = NO_OPTIONS) => this.#flush(since, options) };
	}

	/** @type {(since: [number, number], options: api.WaitOptions) => Promise<void>} */
	#flush(since, options) {
		try {
			checkStart('the flush', options);

			const id = this.#connection.newId();
			return this.#follow(id, 'the flush', options,
				native.flush(this.#connection.handle, id, ...since));
		} catch (error) {
			return rejected(error);
		}
	}

	/**
	 * @overload
	 * @param {api.Topic} topic
	 * @param {api.MessageHandler} handler
	 * @param {api.SubscribeOptions} [options]
	 * @returns {Promise<api.Subscription>}
	 */
	/**
	 * @overload
	 * @param {api.Topic} topic
	 * @param {api.SubscribeOptions} [options]
	 * @returns {Promise<api.MessageIterator>}
	 */
	/**
	 * @param {api.Topic} topic
	 * @param {api.MessageHandler | api.SubscribeOptions} [second]
	 * @param {api.SubscribeOptions} [third]
	 * @returns {Promise<api.Subscription | api.MessageIterator>}
	 */
	async subscribe(topic, second, third) {
		try {
			if (typeof second !== 'function' && third === undefined)
				return await this.#subscribe(topic, undefined, second);

			checkType('the handler', 'function', second);
			return await this.#subscribe(topic, /** @type {api.MessageHandler} */ (second), third);
		} catch (error) {
			return rejected(error);
		}
	}

	/**
	 * @param {api.Topic} topic
	 * @param {api.MessageHandler | undefined} handler
	 * @param {api.SubscribeOptions} options
	 */
	async #subscribe(topic, handler, options = NO_OPTIONS) {
		checkTopic(topic);
		checkStart('subscribing', options, SUBSCRIBE_OPTIONS);
		const { prefix, onGap } = options;
		if (onGap !== undefined)
			checkType('onGap', 'function', onGap);

		const queue = new Queue(this.#connection, this.#connection.newId(), topic);
		const inEffect = this.#follow(queue.id, 'subscribing', options,
			native.subscribe(this.#connection.handle, queue.id, topic, prefix ? native.PREFIX : 0));
		const subscription = handler ? new Subscription(queue, handler, onGap, inEffect) :
			new MessageIterator(queue, onGap);

		try {
			await inEffect;
		} catch (error) {
			subscription.unsubscribe();
			throw error;
		}
		return subscription;
	}

	/** @type {api.Ring['call']} */
	call(service, data = '', options = NO_OPTIONS) {
		try {
			checkType('the name of the service', 'string', service);
			checkData('the data', data);
			checkStart('the call', options, CALL_OPTIONS);

			const id = this.#connection.newId(), timeout = callTimeout(options);
			const result = native.call(this.#connection.handle, id, service, data,
				formatHeaders(options.headers), callFlags(options), timeout);
			if (typeof result !== 'number')
				throw errorFrom(result);
			if (result === 0)
				return isTurnOver() ? nextTurn().then(() => EMPTY_REPLY) : SENT;

			// The library keeps the timeout.
			const limits = { signal: options.signal, fakeTimeout: timeout };
			return this.#connection.operations.wait(id, 'the call', limits, true);
		} catch (error) {
			const isMisuse = !(error instanceof DmringError);
			return rejected(isMisuse ? error : errorFrom(error, CallNotExecuted));
		}
	}

	/** @type {api.Ring['serve']} */
	async serve(service, handler, options = NO_OPTIONS) {
		checkType('the name of the service', 'string', service);
		checkType('the handler', 'function', handler);
		checkStart('offering the service', options, SERVE_OPTIONS);
		checkCount('maxRequests', options.maxRequests ?? 0);

		return this.#services.serve(service, handler, options);
	}

	/** @param {api.WaitOptions} options */
	async drain(options = NO_OPTIONS) {
		checkOptions(options);
		const connection = this.#connection;

		// The library keeps the timeout of the first call, and says what was unfinished.
		const limits = this.#isDraining ? options : { signal: options.signal };
		this.#startDrain(options);
		within('the drain', limits, this.closed).catch((error) => connection.close(error, 0));

		// The drain waits for handlers and loops, so those must not wait for it.
		releaseCurrentLoops(connection);
		const handler = connection.handlers.current;
		if (handler) {
			await Promise.race([this.closed, sleep(HANDLER_GRACE_MS, undefined, { ref: false })]);
			if (!handler.isEnded && !connection.isClosing)
				return;
		}

		const error = await this.closed;
		if (error === connection.closeError)
			connection.closeError = undefined;
		if (error)
			throw error;
	}

	/** @param {api.WaitOptions} options */
	#startDrain({ timeout = DRAIN_TIMEOUT_MS }) {
		if (this.#isDraining || this.#connection.isClosing)
			return;

		this.#isDraining = true;
		native.drain(this.#connection.handle, nativeTimeout(timeout));
		for (const reader of this.#connection.readers.values())
			reader.onDrain();
	}

	/** @param {unknown} [options] */
	async close(options) {
		// As a listener, it gets a signal's name or an event.
		if (options?.constructor === Object && Object.keys(options).length > 0)
			throw typeError('the argument of close()', 'missing; see the option closeTimeout', options);

		this.#connection.close(!this.#isDraining ? undefined :
			new DmringError(ERRNO.ENOTCONN, 'the ring was closed before its drain had finished'));
		await this.closed;

		const error = this.#connection.closeError;
		this.#connection.closeError = undefined;
		if (error)
			throw error;
	}

	/** Leaving the block ends the program's reading, so unread messages are no surprise. */
	async [Symbol.asyncDispose]() {
		try {
			await this.drain();
		} catch (error) {
			if (!(error instanceof DmringError) || error.code !== 'ENOMSG')
				throw error;
			this.#connection.warn(error.message);
		}
	}
}

exports.connect = Ring.connect;
