// SPDX-License-Identifier: LGPL-2.1-or-later
// Checks of the types of arguments. The C library checks their contents.
'use strict';

const { inspect, types: { isUint8Array } } = require('node:util');
const { errorFrom } = require('./errors.cjs');
const { native } = require('./native.cjs');

/** @import { Data, Headers, WaitOptions } from '../api.cjs' */

/** @type {(name: string, expected: string, value: unknown) => TypeError} */
function typeError(name, expected, value) {
	const shown = inspect(value, { depth: -1, maxStringLength: 40 });

	return Object.assign(new TypeError(`${name} must be ${expected}, but is ${shown}`),
		{ code: 'ERR_INVALID_ARG_TYPE' });
}

/** @type {(name: string, type: 'string' | 'number' | 'function', value: unknown) => void} */
function checkType(name, type, value) {
	if (typeof value !== type || Number.isNaN(value))
		throw typeError(name, `a ${type}`, value);
}

/** @type {(value: unknown) => value is Data} */
const isData = (value) => typeof value === 'string' || isUint8Array(value);

/** @type {(name: string, value: unknown) => void} */
function checkData(name, value) {
	if (!isData(value))
		throw typeError(name, 'a string, a Buffer or a Uint8Array', value);
}

/** @param {unknown} topic */
function checkTopic(topic) {
	if (topic !== null)
		checkData('the topic', topic);
}

/** @type {(name: string, value: number) => void} */
function checkCount(name, value) {
	checkType(name, 'number', value);
	if (!Number.isSafeInteger(value) || value < 0)
		throw Object.assign(new RangeError(`${name} must be an integer from 0, but is ${value}`),
			{ code: 'ERR_OUT_OF_RANGE' });
}

/** @param {WaitOptions} options */
function checkOptions(options) {
	// A signal in the place of the options would be ignored.
	if (typeof options !== 'object' || options === null || 'aborted' in options)
		throw typeError('the options', 'an object such as { timeout, signal }', options);

	if (options.timeout !== undefined)
		checkType('timeout', 'number', options.timeout);
	if (options.signal !== undefined && typeof options.signal?.aborted !== 'boolean')
		throw typeError('signal', 'an AbortSignal', options.signal);
}

/** @param {Headers | undefined} headers */
function formatHeaders(headers) {
	if (headers === undefined)
		return '';
	// The entries of a Map are no properties, and would be lost.
	if (typeof headers !== 'object' || headers === null || Symbol.iterator in headers)
		throw typeError('headers', 'a plain object', headers);

	let text = '';
	for (const [name, value] of Object.entries(headers)) {
		checkType(`the header "${name}"`, 'string', value);
		const longer = native.addHeader(text, name, value);
		if (typeof longer !== 'string')
			throw errorFrom(longer);
		text = longer;
	}
	return text;
}

const NO_OPTIONS = Object.freeze({});

module.exports = {
	NO_OPTIONS, typeError, checkType, isData, checkData, checkTopic, checkCount, checkOptions,
	formatHeaders,
};
