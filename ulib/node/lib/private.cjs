// SPDX-License-Identifier: LGPL-2.1-or-later
// Private rings: their isolation between tests, their faults and their queue groups
'use strict';

const { checkOptions, checkTopic, checkType, typeError } = require('./arguments.cjs');
const { errorFrom } = require('./errors.cjs');
const { followFakeTimers } = require('./limits.cjs');
const { native } = require('./native.cjs');

/** @import * as api from '../api.cjs' */

const NAME_MAX = 31;
const SHOWN_MAX = 20;
const PRIVATE_OPTIONS = new Set(['private']);
const GROUP_OPTIONS = new Set(['private', 'prefix']);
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

/** @param {ReturnType<typeof native.inject>} result */
function check(result) {
	if (typeof result !== 'number')
		throw errorFrom(result);
}

/** @type {typeof api.inject} */
function inject(name, fault, options = {}) {
	checkOptions(/** @type {object} */ (options), PRIVATE_OPTIONS);
	checkType('the name of the ring', 'string', name);
	const number = FAULTS.get(fault);
	if (number === undefined)
		throw typeError('the fault', `one of ${[...FAULTS.keys()].join(', ')}`, fault);

	check(native.inject(privateName(name, options.private), number));
}

/** @type {typeof api.declarePrivateGroup} */
function declarePrivateGroup(name, service, topic, options = {}) {
	checkOptions(/** @type {object} */ (options), GROUP_OPTIONS);
	checkType('the name of the ring', 'string', name);
	checkType('the service', 'string', service);
	checkTopic(topic);

	const flags = options.prefix ? native.PREFIX : 0;
	check(native.declareGroup(privateName(name, options.private), service, topic, flags));
}

/** @type {typeof api.clearPrivateGroups} */
function clearPrivateGroups(name, options = {}) {
	checkOptions(/** @type {object} */ (options), PRIVATE_OPTIONS);
	checkType('the name of the ring', 'string', name);

	check(native.clearGroups(privateName(name, options.private)));
}

module.exports = { privateName, inject, declarePrivateGroup, clearPrivateGroups };
