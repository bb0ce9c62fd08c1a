// SPDX-License-Identifier: LGPL-2.1-or-later
// The basic checks of arguments, which need no other file of the package
'use strict';

const { inspect } = require('node:util');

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

/**
 * A misspelt or unsupported field would otherwise have no effect, and nobody would know.
 * @type {(kind: string, object: unknown, known: ReadonlySet<string>) => void}
 */
function checkNames(kind, object, known) {
	// A signal or a Map in its place would be ignored.
	if (typeof object !== 'object' || object === null || 'aborted' in object ||
		Symbol.iterator in object)
		throw typeError(`the ${kind}s`, `an object such as { ${[...known].join(', ')} }`, object);

	for (const name in object) {
		if (!known.has(name))
			throw Object.assign(
				new TypeError(`unknown ${kind} "${name}"; the known ones are ${[...known].join(', ')}`),
				{ code: 'ERR_INVALID_ARG_VALUE' });
	}
}

module.exports = { typeError, checkType, checkNames };
