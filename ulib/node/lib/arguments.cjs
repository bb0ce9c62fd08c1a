// SPDX-License-Identifier: LGPL-2.1-or-later
// Checks of the types of arguments. The C library checks their contents.
'use strict';

const { types: { isUint8Array } } = require('node:util');
const { checkNames, checkType, typeError } = require('./checks.cjs');
const { errorFrom } = require('./errors.cjs');
const { native } = require('./native.cjs');

/** @import { Data, Headers, WaitOptions } from '../api.cjs' */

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

/**
 * The options of a function that waits, for checkOptions()
 * @type {(...names: string[]) => ReadonlySet<string>}
 */
const waitOptions = (...names) => new Set(['timeout', 'signal', ...names]);

const WAIT_OPTIONS = waitOptions();

/** @param {WaitOptions} options */
function checkOptions(options, known = WAIT_OPTIONS) {
	if (options === NO_OPTIONS)
		return;

	checkNames('option', options, known);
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
	checkNames, waitOptions, formatHeaders,
};
