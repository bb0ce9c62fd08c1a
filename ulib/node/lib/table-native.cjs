// SPDX-License-Identifier: LGPL-2.1-or-later
// The types of the addon's functions for tables. <dmring_table_mux.h> describes them.
'use strict';

/**
 * @import { Data } from '../api.cjs'
 * @import { Failure, Result } from './native.cjs'
 * @typedef {{ errno?: undefined, kind?: 'table' }} TableHandle
 * @typedef {{ errno?: undefined, kind?: 'transaction' }} TxnHandle
 * @typedef {{ errno?: undefined, kind?: 'hold' }} Hold
 * @typedef {readonly Hold[] | undefined} Guard
 *
 * @typedef {object} Functions A get returns the length of the value in `scratch`, or a bare -ENOENT
 *   or -EAGAIN. The version follows the space for the value, as a double.
 * @property {(id: number, name: string, flags: number, scope: number,
 *   onBatch: (batch: Buffer | Failure) => void) => TableHandle | Failure} tableOpen
 * @property {(t: TableHandle) => void} tableClose also ends the transactions
 * @property {(t: TableHandle) => void} tableFree no callback follows
 * @property {(t: TableHandle, id: number) => void} tableCancel
 * @property {(t: TableHandle, key: Data, scratch: Buffer, isLocal: number) => Result} tableGet
 * @property {(t: TableHandle, id: number) => Result} tableCatchUp 0 if nothing has to wait
 * @property {(t: TableHandle, id: number) => Result} tableSync
 * @property {(t: TableHandle, id: number, guard: Guard, key: Data, value: Data, version: number,
 *   ttl: number, flags: number) => Result} tablePut
 * @property {(t: TableHandle, id: number, guard: Guard, key: Data, version: number, flags: number)
 *   => Result} tableDelete
 * @property {(t: TableHandle, id: number, guard: Guard, conflicts: number) => Result} tablePrepare
 * @property {(t: TableHandle) => TxnHandle | Failure} tableBegin
 * @property {(t: TableHandle, id: number, prefix: Data, since: number, flags: number)
 *   => Result} tableWatch
 * @property {(t: TableHandle, id: number) => Buffer | undefined} tableTake
 * @property {(t: TableHandle, id: number) => void} tableUnwatch
 * @property {(t: TableHandle, id: number, key: Data, value: Data, flags: number)
 *   => Hold | Failure} tableLock
 * @property {(x: TxnHandle, id: number, guard: Guard) => Result} txnCommit
 * @property {(x: TxnHandle) => void} txnAbort
 * @property {(x: TxnHandle) => Result} txnVersion
 * @property {(x: TxnHandle, key: Data, scratch: Buffer) => Result} txnGet
 * @property {(x: TxnHandle, prefix: Data) => Buffer | undefined | Failure} txnList
 * @property {(x: TxnHandle, prefix: Data, after: Data) => Buffer | undefined | Failure} txnListAfter
 * @property {(x: TxnHandle, key: Data) => Result} txnTtl
 * @property {(x: TxnHandle, key: Data, value: Data, ttl: number, flags: number) => Result} txnPut
 * @property {(x: TxnHandle, key: Data) => Result} txnDelete
 * @property {(h: Hold, id: number, value: Data) => Result} holdUpdate
 * @property {(h: Hold, id: number) => Result} holdUnlock
 * @property {(h: Hold) => Result} holdCheck
 *
 * @typedef {'KERNEL' | 'PROCESS' | `TABLE_${'VALUE_MAX' | 'CREATE' | 'MEMORY' | 'LOCAL_READS' |
 *   'LEASE' | `MUX_${'PREFIX' | 'CONTENTS' | 'TRY' | 'RESULT' | 'READY' | 'LOST' | 'LOG' | 'END' |
 *   'PUT' | 'DEL' | 'RELOAD' | 'STALE' | 'FAILED' | 'IN_ORDER'}`}`} Constant
 */

/** @type {Functions & Record<Constant, number>} */
exports.native = /** @type {any} */ (require('./native.cjs').native);
