// SPDX-License-Identifier: LGPL-2.1-or-later
// The error classes of tables
'use strict';

const { DmringError, ERRNO, errorFrom } = require('./errors.cjs');

/** @import { Result } from './native.cjs' */

class TableError extends DmringError {}
class ConditionFailed extends TableError {}
class Unavailable extends TableError {}
class OutcomeUnknown extends TableError {}
class LockLost extends TableError {}
class KeyInUse extends TableError {}
class HistoryLost extends TableError {}

for (const { name, prototype } of [TableError, ConditionFailed, Unavailable, OutcomeUnknown,
	LockLost, KeyInUse, HistoryLost])
	Object.defineProperty(prototype, 'name', { value: name, writable: true, configurable: true });

/** @type {Map<number | undefined, typeof DmringError>} */
const CLASSES = new Map([
	[-ERRNO.EAGAIN, ConditionFailed], [-ERRNO.EINPROGRESS, OutcomeUnknown],
	[-ERRNO.ENOLCK, LockLost], [-ERRNO.EBUSY, KeyInUse], [-ERRNO.EEXIST, KeyInUse],
	[-ERRNO.ERANGE, HistoryLost], [-ERRNO.ENOLINK, Unavailable], [-ERRNO.EROFS, Unavailable],
	[-ERRNO.ESRCH, Unavailable], [-ERRNO.ESTALE, Unavailable], [-ERRNO.ETIMEDOUT, Unavailable],
]);

/** @param {{ errno?: number | undefined, message: string, cause?: unknown }} failure */
function tableError(failure) {
	return errorFrom(failure, CLASSES.get(failure.errno) ?? DmringError);
}

/**
 * Returns the number that the addon has returned, or throws its failure.
 * @param {Result} result
 */
function checked(result) {
	if (typeof result !== 'number')
		throw tableError(result);
	return result;
}

exports.TableError = TableError;
exports.ConditionFailed = ConditionFailed;
exports.Unavailable = Unavailable;
exports.OutcomeUnknown = OutcomeUnknown;
exports.LockLost = LockLost;
exports.KeyInUse = KeyInUse;
exports.HistoryLost = HistoryLost;
exports.tableError = tableError;
exports.checked = checked;
