// SPDX-License-Identifier: LGPL-2.1-or-later
// Checks of the types of arguments. The C library checks their contents.
'use strict';

const { types: { isUint8Array } } = require('node:util');
const { checkNames, checkType, typeError } = require('./checks.cjs');
const { DmringError, ERRNO } = require('./errors.cjs');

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

/**
 * Returns the names and values for the addon, each with a NUL.
 * @param {Headers | undefined} headers
 */
function formatHeaders(headers) {
	if (headers === undefined)
		return '';
	// The entries of a Map are no properties, and would be lost.
	if (typeof headers !== 'object' || headers === null || Symbol.iterator in headers)
		throw typeError('headers', 'a plain object', headers);

	let fields = '';
	for (const name of Object.keys(headers)) {
		const value = headers[name];

		if (typeof value !== 'string')
			throw typeError(`the header "${name}"`, 'a string', value);
		if (name.includes('\0') || value.includes('\0'))
			throw new DmringError(ERRNO.EINVAL, 'a header contains a NUL character');
		fields += name + '\0' + value + '\0';
	}
	return fields;
}

const NO_OPTIONS = Object.freeze({});

module.exports = {
	NO_OPTIONS, typeError, checkType, isData, checkData, checkTopic, checkCount, checkOptions,
	checkNames, waitOptions, formatHeaders,
};
