// SPDX-License-Identifier: LGPL-2.1-or-later
// The addon and its types. <dmring_mux.h> describes the functions.
'use strict';

/**
 * @import { Data, Topic } from '../api.cjs'
 * @typedef {{ errno: number, message: string }} Failure
 * @typedef {number | Failure} Result 0, or 1 if a record with the result follows
 * @typedef {{ errno?: undefined }} Handle
 *
 * @typedef {object} Functions open(), setService() and close() each end with a call of onJobEnd.
 *   All `headers` are a result of formatHeaders().
 * @property {(name: string, flags: number, scope: number, maxRequests: number, backlog: number,
 *   closeTimeout: number, onBatch: (batch: Buffer | Failure) => void,
 *   onJobEnd: (result: Result) => void) => Handle | Failure} open
 * @property {(h: Handle, timeout: number) => void} close
 * @property {(h: Handle, timeout: number) => Result} linger blocks; close() shares its one result
 * @property {(h: Handle) => void} abandon closes in the background; no callback follows
 * @property {(h: Handle, service: string, isOffered: number, limit: number) => Result} setService
 * @property {(h: Handle, service: string) => Result} hasService blocks during setService()
 * @property {(h: Handle) => Result} hasQuorum
 * @property {(h: Handle, id: number, topic: Topic, flags: number) => Result} subscribe
 * @property {(h: Handle, id: number, unhandled: number) => Result} unsubscribe
 * @property {(h: Handle, id: number) => Buffer | undefined} take
 * @property {(h: Handle, id: number, topic: Topic, data: Data, headers: string, flags: number)
 *   => Result} publish
 * @property {(h: Handle) => [number, number]} position
 * @property {(h: Handle, id: number) => Result} offerWait
 * @property {(h: Handle, id: number, accepted: number, oneWayLosses: number) => Result} flush
 * @property {(h: Handle, id: number, service: string, data: Data, headers: string, flags: number,
 *   timeout: number) => Result} call
 * @property {(h: Handle, id: number, isTimeout: number) => Result} cancel
 * @property {(h: Handle, cap: bigint, data: Data, headers: string) => Result} reply
 * @property {(h: Handle, cap: bigint, errno: number, code: string, text: string, headers: string,
 *   isNested: number) => Result} fail
 * @property {(h: Handle, timeout: number) => Result} drain
 * @property {(name: string, fault: number) => Result} inject
 * @property {(name: string, service: string, topic: Topic, flags: number) => Result} declareGroup
 * @property {(name: string) => Result} clearGroups
 *
 * @typedef {'NO_ECHO' | 'SEND_ONLY' | 'LOSSY' | 'KERNEL' | 'PROCESS' | 'PREFIX' |
 *   'STATE_ATTACHED' | `REQUEST_${'ONE_WAY' | 'EACH' | 'IDEMPOTENT'}` | 'NOT_EXECUTED' |
 *   'OUTCOME_UNKNOWN' | 'HANDLER_FAILED' | 'CONFIRMS' | 'LINGER_MS' |
 *   `FAULT_${'GAP' | 'LOST_MESSAGE' | 'NO_QUORUM' | 'RECOVERY'}` |
 *   `MUX_${'CONFIRM' | 'PIPELINED' | 'GAP' | 'READY' | 'RESULT' | 'REQUEST' | 'STATE' | 'END'}`
 * } Constant
 */

/**
 * @typedef {{ errno?: undefined, result: number, slot: number, load: number, wait: number,
 *   state?: Buffer }} Lookup
 * @typedef {`CACHE_${'HIT' | 'LOAD' | 'JOIN' | 'BYPASS' | 'WAIT' | 'RELOAD' | 'TIMEOUT_MS'}`
 * } CacheConstant
 *
 * @typedef {object} CacheFunctions <dmring_cache.h> describes them. A closed handle is harmless.
 * @property {(name: string, topic: string, scope: number, maxEntries: number, ttlNs: number)
 *   => Handle | Failure} cacheOpen
 * @property {(h: Handle) => void} cacheClose leaves the ring in the background
 * @property {(h: Handle, key: Data, flags: number, state: Buffer | undefined)
 *   => number | Lookup | Failure} cacheLookUp A number is the slot of a hit with nothing pending.
 * @property {(h: Handle, slot: number, load: number, hasValue: number) => void} cacheFinish
 * @property {(h: Handle) => number[]} cacheCollect
 * @property {(h: Handle) => string | undefined} cacheNotice
 * @property {(h: Handle) => import('../api.cjs').CacheStats} cacheStats
 * @property {(h: Handle, key: Data) => number | Failure} cacheInvalidate returns its number
 * @property {(h: Handle, number: number, timeout: number) => Failure | undefined} cacheWait
 * @property {(h: Handle, onProgress: () => void, keepsAlive: number) => void} cacheWatch calls
 *   the first onProgress whenever invalidations have ended, until cacheUnwatch()
 * @property {(h: Handle) => void} cacheUnwatch
 */

/** @type {Functions & CacheFunctions & Record<CacheConstant, number> & Record<Constant, number>} */
exports.native = require('./load.cjs').load();
