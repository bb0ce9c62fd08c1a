// SPDX-License-Identifier: LGPL-2.1-or-later
// The options of a table's methods, and their values for the addon
'use strict';

const { checkCount, checkOptions, checkType, typeError } = require('./arguments.cjs');
const { throwIfAborted } = require('./limits.cjs');
const { tableError } = require('./table-errors.cjs');
const { native } = require('./table-native.cjs');

/** @import * as api from '../api.cjs' */

// DMRING_TABLE_ABSENT and its two siblings, as signed numbers
const ABSENT = 0, PRESENT = -2, ANY = -1;

/** @type {(what: string, options: api.WaitOptions, known?: ReadonlySet<string>) => void} */
function checkStart(what, options, known) {
	checkOptions(options, known);
	try {
		throwIfAborted(what, options);
	} catch (error) {
		throw tableError(/** @type {api.DmringError} */ (error));
	}
}

/** @param {api.DeleteOptions} options */
function conditionOf(options) {
	if (!('ifVersion' in options))
		return ANY;

	// With `ifVersion: entry?.version`, a missing entry must not remove the condition.
	const { ifVersion } = options;
	if (ifVersion === 'absent' || ifVersion === 'present')
		return ifVersion === 'absent' ? ABSENT : PRESENT;
	if (typeof ifVersion !== 'number')
		throw typeError('ifVersion', 'a version, "absent" or "present"', ifVersion);

	checkCount('ifVersion', ifVersion);
	return ifVersion;
}

/**
 * The time to live and the flags of a put
 * @type {(options: api.EntryOptions) => [number, number]}
 */
function lifeOf({ ttl = Infinity, lease }) {
	checkType('ttl', 'number', ttl);
	if (ttl === Infinity)
		return [0, lease ? native.TABLE_LEASE : 0];
	if (lease)
		throw typeError('ttl', 'undefined for a lease', ttl);

	// To the library, 0 means no limit. It rejects -1 in its own words.
	return [ttl > 0 ? Math.ceil(ttl) : -1, 0];
}

module.exports = { ANY, checkStart, conditionOf, lifeOf };
