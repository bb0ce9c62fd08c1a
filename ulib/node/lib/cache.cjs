// SPDX-License-Identifier: LGPL-2.1-or-later
// The class Cache. <dmring_cache.h> has its rules, and this file has the values and the waits.
'use strict';

const { performance } = require('node:perf_hooks');
const { clearTimeout, setTimeout } = require('node:timers');
const { NO_OPTIONS, checkCount, checkNames, checkOptions, checkType } = require('./arguments.cjs');
const { copyOf, isSame, textOf } = require('./cache-keys.cjs');
const { notify, withoutDeadline } = require('./context.cjs');
const { DmringError, ERRNO, errorFrom } = require('./errors.cjs');
const { Invalidations } = require('./invalidations.cjs');
const { throwIfAborted, within } = require('./limits.cjs');
const { native } = require('./native.cjs');
const { privateName } = require('./private.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { Failure, Handle, Lookup } from './native.cjs'
 */

const OPTIONS = new Set(['maxSize', 'ttl', 'timeout', 'closeTimeout', 'private', 'logger']);
const NS_PER_MS = 1e6;
/** The result of a wait that has ended without a value */
const AGAIN = Symbol('again');

/** @type {(text: string) => RangeError} */
const rangeError = (text) => Object.assign(new RangeError(text), { code: 'ERR_OUT_OF_RANGE' });
const closedError = () => new DmringError(ERRNO.ENOTCONN, 'the cache is closed');

/** @param {api.CacheOptions} options */
function checkLimits({ maxSize = 1, ttl = 1 }) {
	checkCount('maxSize', maxSize);
	checkType('ttl', 'number', ttl);
	if (maxSize < 1)
		throw rangeError('maxSize must be at least 1');
	if (ttl <= 0)
		throw rangeError(`ttl must be a positive number of milliseconds or Infinity, but is ${ttl}`);
}

/**
 * For the library, 0 selects the default.
 * @type {(ring: string, topic: string, options: api.CacheOptions) => Handle}
 */
function open(ring, topic, { maxSize = 0, ttl = 0, private: scope }) {
	const ttlNs = ttl * NS_PER_MS < 2 ** 62 ? Math.ceil(ttl * NS_PER_MS) : -1;
	const handle = native.cacheOpen(scope ? privateName(ring, scope) : ring, topic,
		scope ? native.PROCESS : native.KERNEL, maxSize, ttlNs);
	if (handle.errno !== undefined)
		throw errorFrom(handle);
	return handle;
}

/**
 * @template {api.CacheKey} K
 * @template V
 */
class Cache {
	#handle;
	#loader;
	#logger;
	#timeout;
	#invalidations;
	/**
	 * The entries and the running loads, where the library has put them
	 * @type {({ key: K, value: Promise<V> } | undefined)[]}
	 */
	#slots = [];
	/**
	 * Each function fails one waiting lookup.
	 * @type {Set<(error: Error) => void>}
	 */
	#waits = new Set();
	/** Aborts when the handle is closed. */
	#lifetime = new AbortController();
	/** @type {Promise<void> | undefined} */
	#closing;
	/** @type {api.CacheStats | undefined} */
	#finalStats;

	/**
	 * @param {string} ring
	 * @param {string} topic
	 * @param {api.Loader<K, V>} loader
	 * @param {api.CacheOptions} options
	 */
	constructor(ring, topic, loader, options = NO_OPTIONS) {
		checkType('the name of the ring', 'string', ring);
		checkType('the topic', 'string', topic);
		checkType('the loader', 'function', loader);
		checkNames('option', options, OPTIONS);
		checkLimits(options);

		const {
			logger = console, timeout = native.CACHE_TIMEOUT_MS, closeTimeout = native.LINGER_MS,
		} = options;
		checkType('logger.warn', 'function', logger?.warn);
		checkType('logger.error', 'function', logger.error);
		checkType('timeout', 'number', timeout);
		checkType('closeTimeout', 'number', closeTimeout);

		this.#handle = open(ring, topic, options);
		this.#loader = loader;
		this.#logger = logger;
		this.#timeout = timeout;
		this.#invalidations = new Invalidations(this.#handle, closeTimeout, (error) =>
			notify(() => logger.error('dmring: an invalidation may be lost:', error)));
	}

	/** @type {api.Cache<K, V>['get']} */
	get(key, options = NO_OPTIONS) {
		try {
			if (options !== NO_OPTIONS) {
				checkOptions(options);
				throwIfAborted('the lookup', options);
			}

			const found = native.cacheLookUp(this.#handle, textOf(key), 0, undefined);
			const entry = typeof found === 'number' ? this.#slots[found] : undefined;
			return entry && isSame(entry.key, key) ? entry.value : this.#miss(copyOf(key), found, options);
		} catch (error) {
			return Promise.reject(error);
		}
	}

	/**
	 * Nothing is awaited between a lookup and the use of its slot.
	 * @type {(key: K, found: number | Lookup | Failure, options: api.WaitOptions) => Promise<V>}
	 */
	async #miss(key, found, { timeout = Infinity, signal }) {
		const end = performance.now() + timeout;

		for (let flags = 0; ;) {
			if (typeof found === 'number')
				found = { result: native.CACHE_HIT, slot: found, load: 0, wait: 0 };
			if (found.errno !== undefined)
				throw errorFrom(found);

			const { result, wait, state } = found;
			const value = this.#valueFor(key, found);
			this.#warn();

			if (value && result === native.CACHE_HIT)
				return value;
			if (value || result === native.CACHE_WAIT) {
				const isOwn = result === native.CACHE_LOAD || result === native.CACHE_BYPASS;
				const outcome = await this.#await(value, isOwn ? Infinity : wait,
					{ timeout: end - performance.now(), signal });
				if (outcome !== AGAIN)
					return outcome;
			}

			// Without a value, the slot belongs to another key with the same text.
			if (result !== native.CACHE_WAIT)
				flags = value ? 0 : native.CACHE_RELOAD;
			found = native.cacheLookUp(this.#handle, textOf(key), flags, state);
		}
	}

	/** @type {(key: K, lookup: Lookup) => Promise<V> | undefined} */
	#valueFor(key, { result, slot, load }) {
		const entry = result === native.CACHE_HIT || result === native.CACHE_JOIN ? this.#slots[slot] : undefined;

		this.#collect();
		if (result === native.CACHE_BYPASS)
			return this.#callLoader(key);
		if (result === native.CACHE_LOAD)
			return this.#load(key, slot, load);
		return entry && isSame(entry.key, key) ? entry.value : undefined;
	}

	/** @type {(key: K) => Promise<V>} */
	async #callLoader(key) {
		return this.#loader.call(undefined, copyOf(key), { signal: this.#lifetime.signal });
	}

	/**
	 * The slot is set first, because the loader may use this cache.
	 * @type {(key: K, slot: number, load: number) => Promise<V>}
	 */
	#load(key, slot, load) {
		/** @type {PromiseWithResolvers<V>} */
		const { promise, resolve } = Promise.withResolvers();
		const finish = (/** @type {boolean} */ hasValue) => {
			native.cacheFinish(this.#handle, slot, load, Number(hasValue));
			this.#collect();
		};

		this.#slots[slot] = { key, value: promise };
		promise.then(() => finish(true), () => finish(false));
		resolve(withoutDeadline(() => this.#callLoader(key)));
		return promise;
	}

	/**
	 * Waits for a value, if there is one, for up to `patience`.
	 * @type {(value: Promise<V> | undefined, patience: number, options: api.WaitOptions)
	 *   => Promise<V | typeof AGAIN>}
	 */
	async #await(value, patience, options) {
		/** @type {PromiseWithResolvers<V | typeof AGAIN>} */
		const { promise, resolve, reject } = Promise.withResolvers();
		const timer = patience < Infinity ? setTimeout(resolve, patience, AGAIN) : undefined;

		value?.then(resolve, reject);
		this.#waits.add(reject);
		try {
			return await within('the lookup', options, promise);
		} finally {
			this.#waits.delete(reject);
			clearTimeout(timer);
		}
	}

	#collect() {
		for (const slot of native.cacheCollect(this.#handle))
			this.#slots[slot] = undefined;
	}

	#warn() {
		for (let notice; (notice = native.cacheNotice(this.#handle));) {
			const text = `dmring: ${notice}`;
			notify(() => this.#logger.warn(text));
		}
	}

	/** @type {api.Cache<K, V>['invalidate']} */
	async invalidate(key, options = NO_OPTIONS) {
		return this.#invalidate(textOf(key), options);
	}

	/** @type {api.Cache<K, V>['invalidateAll']} */
	async invalidateAll(options = NO_OPTIONS) {
		return this.#invalidate('', options);
	}

	/**
	 * The value has changed already, so even a signal that has aborted ends only the wait.
	 * @type {(text: api.Data, options: api.WaitOptions) => Promise<void>}
	 */
	#invalidate(text, options) {
		checkOptions(options);
		if (this.#closing)
			throw closedError();

		const { timeout = this.#timeout, signal } = options;
		const confirmed = this.#invalidations.wait(this.#invalidations.start(text), { timeout, signal });
		this.#collect();
		this.#warn();
		return confirmed;
	}

	get stats() {
		return this.#finalStats ?? native.cacheStats(this.#handle);
	}

	close() {
		return this.#closing ??= this.#invalidations.close().finally(() => {
			this.#finalStats = { ...this.stats, size: 0 };
			this.#slots = [];
			native.cacheClose(this.#handle);

			for (const fail of this.#waits)
				fail(closedError());
			this.#lifetime.abort(closedError());
		});
	}

	[Symbol.asyncDispose]() {
		return this.close();
	}
}

exports.Cache = Cache;
