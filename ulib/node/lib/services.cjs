// SPDX-License-Identifier: LGPL-2.1-or-later
// Services and their requests
'use strict';

const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const {
	NO_OPTIONS, checkNames, checkOptions, formatHeaders, isData, typeError,
} = require('./arguments.cjs');
const { notify } = require('./context.cjs');
const { DmringError, ERRNO, describe, errorFrom } = require('./errors.cjs');
const { onFakeTimeout, within } = require('./limits.cjs');
const { native } = require('./native.cjs');
const { Payload } = require('./records.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { Connection } from './connection.cjs'
 * @import { Records } from './records.cjs'
 */

/** The deadline and the signal of a running handler */
class Work {
	isEnded = false;
	/** @type {AbortController | undefined} */
	#controller;
	/** @type {NodeJS.Timeout | undefined} */
	#timer;
	/** @type {(() => void) | undefined} */
	#clearFake;
	#services;

	/**
	 * @param {Services} services
	 * @param {number} timeout negative for none
	 */
	constructor(services, timeout) {
		this.#services = services;
		this.deadline = timeout < 0 ? Infinity : performance.now() + timeout;
	}

	get signal() {
		if (!this.#controller) {
			this.#controller = new AbortController();
			if (!this.isEnded)
				this.#arm();
		}
		return this.#controller.signal;
	}

	#arm() {
		const { connection, abortable } = this.#services;
		const left = this.deadline - performance.now();
		const expire = () => this.abort(new DOMException('the request expired', 'TimeoutError'));

		abortable.add(this);
		if (connection.isClosing)
			this.abort(connection.closedError());
		else if (left <= 0)
			expire();
		else if (left < Infinity)
			this.#expireAfter(expire, Math.ceil(left));
	}

	/** @type {(expire: () => void, timeout: number) => void} */
	#expireAfter(expire, timeout) {
		this.#timer = setTimeout(expire, timeout);
		this.#clearFake = onFakeTimeout(expire, timeout);
	}

	/** @param {Error} reason */
	abort(reason) {
		this.#disarm();
		this.#controller?.abort(reason);
	}

	end() {
		this.isEnded = true;
		if (this.#controller)
			this.#disarm();
	}

	#disarm() {
		clearTimeout(this.#timer);
		this.#clearFake?.();
		this.#services.abortable.delete(this);
	}
}

/** @param {string} text */
function decodeTopic(text) {
	const bytes = Buffer.from(text).toString('latin1')
		.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

	return Buffer.from(bytes, 'latin1');
}

class Request extends Payload {
	#work;

	/**
	 * @param {Records} record
	 * @param {Work} work
	 */
	constructor(record, work) {
		super(record);
		this.service = record.name;
		this.oneWay = record.isOneWay;
		this.sender = record.sender;
		this.#work = work;
	}

	/** @type {Buffer | null} */
	get rawTopic() {
		const text = this.oneWay ? this.headers['dmring-topic'] : undefined;

		return text ? decodeTopic(text) : null;
	}

	get topic() { return this.rawTopic?.toString() ?? null; }
	get signal() { return this.#work.signal; }
	timeLeft() { return Math.max(this.#work.deadline - performance.now(), 0); }
}

class Service {
	#withdraw;
	/** @type {Promise<void> | undefined} */
	#withdrawn;

	/** @param {() => Promise<void>} withdraw */
	constructor(withdraw) {
		this.#withdraw = withdraw;
	}

	/** @param {api.WaitOptions} options */
	async withdraw(options = NO_OPTIONS) {
		checkOptions(options);
		this.#withdrawn ??= this.#withdraw();
		await within('withdrawing the service', options, this.#withdrawn);
	}

	[Symbol.asyncDispose]() {
		return this.withdraw();
	}
}

const REPLY_FIELDS = new Set(['data', 'headers']);

/**
 * @param {any} reply what a handler has returned
 * @returns {{ data: api.Data, headers?: api.Headers }}
 */
function checkReply(reply) {
	if (reply === undefined || reply === null)
		return { data: '' };
	if (isData(reply))
		return { data: reply };
	if (!isData(reply.data))
		throw typeError('the reply', 'a string, a Uint8Array, { data, headers } or nothing', reply);

	if (!(reply instanceof Payload))
		checkNames('reply field', reply, REPLY_FIELDS);
	return reply;
}

/** The services of one connection */
class Services {
	/**
	 * The running handlers that have asked for their signal
	 * @type {Set<Work>}
	 */
	abortable = new Set();
	/**
	 * A withdrawn service stays while its requests can still arrive.
	 * @type {Map<string, { handler: api.RequestHandler, isOffered: boolean }>}
	 */
	#byName = new Map();
	/** @type {Promise<unknown>} */
	#lastChange = Promise.resolve();

	/** @param {Connection} connection */
	constructor(connection) {
		this.connection = connection;
	}

	/**
	 * @param {string} name
	 * @param {api.RequestHandler} handler
	 * @param {api.ServeOptions} limits
	 */
	async serve(name, handler, limits) {
		const offered = this.#change(() => this.#offer(name, handler, limits.maxRequests));
		const withdraw = () => this.#change(() => this.#withdraw(name, offered));

		try {
			await within(`offering the service "${name}"`, limits,
				offered.then(() => this.connection.awaitOffers()));
		} catch (error) {
			// After a timeout, the offer may still succeed.
			withdraw().catch((cause) => this.connection.error(`cannot withdraw "${name}"`, cause));
			throw error;
		}
		return new Service(withdraw);
	}

	/** @param {() => Promise<void>} change */
	#change(change) {
		const result = this.#lastChange.then(change);

		this.#lastChange = Promise.allSettled([result]);
		return result;
	}

	/** @type {(name: string, handler: api.RequestHandler, limit?: number) => Promise<void>} */
	async #offer(name, handler, limit) {
		// Requests can arrive before the result. The library rejects a second offer.
		const previous = this.#byName.get(name);
		if (!previous?.isOffered)
			this.#byName.set(name, { handler, isOffered: true });

		try {
			await this.connection.setService(name, true, limit);
		} catch (error) {
			if (previous)
				this.#byName.set(name, previous);
			else
				this.#byName.delete(name);
			throw error;
		}
	}

	/** @type {(name: string, offered: Promise<void>) => Promise<void>} */
	async #withdraw(name, offered) {
		const [{ status }] = await Promise.allSettled([offered]);
		const entry = this.#byName.get(name);
		if (status === 'rejected' || !entry || this.connection.isClosing)
			return;

		entry.isOffered = false;
		await this.connection.setService(name, false).catch((error) => {
			// A drain has withdrawn it already.
			if (error.code !== 'ENOENT')
				throw error;
		});
		this.#forgetWithdrawn();
	}

	/** A batch is dispatched at once, so each request that was read has its handler already. */
	#forgetWithdrawn() {
		for (const [name, { isOffered }] of this.#byName) {
			if (!isOffered && native.hasService(this.connection.handle, name) === 0)
				this.#byName.delete(name);
		}
	}

	/** @param {Records} record */
	onRequest(record) {
		const { capability } = record;
		const work = new Work(this, record.value);
		const request = new Request(record, work);
		const handler = this.#byName.get(request.service)?.handler ?? unknownService;

		this.connection.handlers.run(handler, request, (isFailure, value) => {
			work.end();
			if (isFailure)
				this.#refuse(capability, request, value);
			else
				this.#reply(capability, request, request.oneWay ? undefined : value);
		}, work.deadline);
	}

	/** @type {(capability: bigint, request: Request, reply: unknown) => void} */
	#reply(capability, request, reply) {
		if (this.connection.isClosing)
			return;

		try {
			const { data, headers } = checkReply(reply);
			const result = native.reply(this.connection.handle, capability, data,
				formatHeaders(headers));
			if (typeof result !== 'number')
				throw errorFrom(result);
		} catch (error) {
			this.#refuse(capability, request, error);
		}
	}

	/** @type {(capability: bigint, request: Request, error: unknown) => void} */
	#refuse(capability, request, error) {
		const { errno, code, message, headers, isAnswer, isNested } = describe(error);

		try {
			const result = native.fail(this.connection.handle, capability, errno, code, message,
				formatHeaders(headers), isNested ? 1 : 0);
			if (isAnswer && typeof result !== 'number' && !this.connection.isClosing)
				throw errorFrom({ ...result, cause: error });
		} catch (invalid) {
			// Only the code and the headers of an ApplicationError can be invalid.
			this.#refuse(capability, request, invalid);
			return;
		}

		// No caller sees the answer to a one-way request.
		if (!isAnswer || request.oneWay)
			this.connection.error(`the handler of service "${request.service}" has failed`, error);
	}

	onClosing() {
		// The listeners of a signal must not run in the context of whoever closes.
		for (const work of this.abortable)
			notify(() => work.abort(this.connection.closedError()));
	}
}

/** @type {api.RequestHandler} */
function unknownService({ service }) {
	throw new DmringError(ERRNO.ENOENT, `the service "${service}" has no handler`);
}

module.exports = { Services };
