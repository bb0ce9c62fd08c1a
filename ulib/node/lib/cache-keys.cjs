// SPDX-License-Identifier: LGPL-2.1-or-later
// The keys of a Cache
'use strict';

const { Buffer } = require('node:buffer');
const { types: { isUint8Array } } = require('node:util');
const { typeError } = require('./arguments.cjs');

/** @import { CacheKey, Data } from '../api.cjs' */

const SEPARATOR = Buffer.from(':');

/**
 * What stands for a key in invalidations. It is the same in all languages. Different keys can have
 * one text, such as 7 and "7", and then share their invalidations.
 * @param {unknown} key
 * @returns {Data}
 */
function textOf(key) {
	if (typeof key === 'string')
		return key;
	if (Number.isSafeInteger(key) || typeof key === 'bigint')
		return String(key);
	if (isUint8Array(key))
		return key;
	if (typeof key === 'boolean')
		return key ? '1' : '0';
	if (key === null)
		return 'None';
	if (!Array.isArray(key))
		throw typeError('a cache key', 'a string, an integer, bytes, null or an array of these', key);

	const parts = Array.from(key, textOf);
	if (parts.every((part) => typeof part === 'string'))
		return parts.join(':');
	return Buffer.concat(parts.flatMap((part) => [SEPARATOR, Buffer.from(part)]).slice(1));
}

/**
 * The program may change an array or a buffer after the call.
 * @type {<K extends CacheKey>(key: K) => K}
 */
function copyOf(key) {
	if (isUint8Array(key))
		return /** @type {any} */ (Uint8Array.prototype.slice.call(key));
	return Array.isArray(key) ? /** @type {any} */ (key.map(copyOf)) : key;
}

/** @type {(a: CacheKey, b: CacheKey) => boolean} */
function isSame(a, b) {
	if (a === b)
		return true;
	if (Array.isArray(a) && Array.isArray(b))
		return a.length === b.length && a.every((part, i) => isSame(part, b[i]));
	return isUint8Array(a) && isUint8Array(b) && Buffer.compare(a, b) === 0;
}

module.exports = { textOf, copyOf, isSame };
