// SPDX-License-Identifier: LGPL-2.1-or-later
// The package, for both require() and import. Node.js finds the names in the last statement.
'use strict';

const { Cache } = require('./cache.cjs');
const {
	DmringError, GapError, CallError, CallNotExecuted, CallOutcomeUnknown, HandlerError,
	ApplicationError,
} = require('./errors.cjs');
const { inject, declarePrivateGroup, clearPrivateGroups } = require('./private.cjs');
const { connect } = require('./ring.cjs');
const {
	TableError, ConditionFailed, Unavailable, OutcomeUnknown, LockLost, KeyInUse, HistoryLost,
} = require('./table-errors.cjs');
const { openTable } = require('./table.cjs');

/** @type {typeof import('../api.cjs')} */
module.exports = {
	connect, DmringError, GapError, CallError, CallNotExecuted, CallOutcomeUnknown, HandlerError,
	ApplicationError, inject, declarePrivateGroup, clearPrivateGroups, Cache,
	openTable, TableError, ConditionFailed, Unavailable, OutcomeUnknown, LockLost, KeyInUse,
	HistoryLost,
};
