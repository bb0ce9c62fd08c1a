// SPDX-License-Identifier: LGPL-2.1-or-later
// Private rings: their isolation between tests, and their faults
'use strict';

const { checkOptions, checkType, typeError } = require('./arguments.cjs');
const { errorFrom } = require('./errors.cjs');
const { followFakeTimers } = require('./limits.cjs');
const { native } = require('./native.cjs');

/** @import * as api from '../api.cjs' */

const NAME_MAX = 31;
const SHOWN_MAX = 20;
const INJECT_OPTIONS = new Set(['private']);
const FAULTS = new Map([
	['gap', native.FAULT_GAP], ['lost-message', native.FAULT_LOST_MESSAGE],
	['no-quorum', native.FAULT_NO_QUORUM], ['recovery', native.FAULT_RECOVERY],
]);

// Each thread has its own copy of this module, and so has each file of Jest or Vitest.
/** @type {string | undefined} */
let salt;

/**
 * The library's name for a private ring or table. The library shares a name in the whole process.
 * @param {string} name
 * @param {api.ConnectOptions['private']} scope
 */
function privateName(name, scope = true) {
	followFakeTimers();

	// The library rejects an invalid name in its own words.
	if (scope === 'process' || Buffer.byteLength(name) > NAME_MAX || /^$|[/\0]/.test(name))
		return name;

	// Loading this takes milliseconds, which only tests should spend.
	const { hash, randomUUID } = require('node:crypto');
	salt ??= randomUUID();

	const shown = name.replace(/[^!-~]/g, '_').slice(0, SHOWN_MAX);
	return `${shown}.${hash('sha256', salt + name, 'base64url').slice(0, NAME_MAX - SHOWN_MAX - 1)}`;
}

/** @type {typeof api.inject} */
function inject(name, fault, options = {}) {
	checkOptions(/** @type {object} */ (options), INJECT_OPTIONS);
	checkType('the name of the ring', 'string', name);
	const number = FAULTS.get(fault);
	if (number === undefined)
		throw typeError('the fault', `one of ${[...FAULTS.keys()].join(', ')}`, fault);

	const result = native.inject(privateName(name, options.private), number);
	if (typeof result !== 'number')
		throw errorFrom(result);
}

module.exports = { privateName, inject };
