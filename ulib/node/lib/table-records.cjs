// SPDX-License-Identifier: LGPL-2.1-or-later
// The records of a table multiplexer, and the entries and changes that programs get for them
'use strict';

const { endianness } = require('node:os');
const { ERRNO } = require('./errors.cjs');
const { copyOf } = require('./records.cjs');
const { checked } = require('./table-errors.cjs');
const { native } = require('./table-native.cjs');

/**
 * @import * as api from '../api.cjs'
 * @import { Result } from './native.cjs'
 */

const IS_LITTLE = endianness() === 'LE';
// The offsets in struct dmring_table_record
const SIZE = 0, TYPE = 4, MORE = 5, KEY_LEN = 6, ID = 8, VERSION = 16, ERROR = 24, LEN = 28, KEY = 32;
const [LOW, HIGH] = IS_LITTLE ? [0, 4] : [4, 0];

/** @type {Record<number, api.Change['type']>} */
const CHANGE_TYPES = {
	[native.TABLE_MUX_PUT]: 'put', [native.TABLE_MUX_DEL]: 'delete',
	[native.TABLE_MUX_RELOAD]: 'reload',
};

/** A cursor in a batch of records */
class TableRecords {
	#bytes;
	#view;
	#at = 0;

	/** @param {Buffer} bytes */
	constructor(bytes) {
		this.#bytes = bytes;
		this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
	}

	/** Moves to the next record, and returns false if there is none. */
	advance() {
		this.#at += this.#u32(SIZE);
		return this.#at < this.#bytes.length;
	}

	/** @param {number} field */
	#u32(field) { return this.#view.getUint32(this.#at + field, IS_LITTLE); }
	/** @param {number} field */
	#u53(field) { return this.#u32(field + HIGH) * 2 ** 32 + this.#u32(field + LOW); }
	get #keyLength() { return this.#view.getUint16(this.#at + KEY_LEN, IS_LITTLE); }

	get type() { return this.#view.getUint8(this.#at + TYPE); }
	get more() { return this.#view.getUint8(this.#at + MORE) !== 0; }
	get id() { return this.#u53(ID); }
	get version() { return this.#u53(VERSION); }
	get errno() { return this.#u32(ERROR) | 0; }
	get data() { return copyOf(this.#bytes, this.#at + KEY + this.#keyLength, this.#u32(LEN)); }
	get message() { return this.data.toString(); }

	/** A string, unless that may lose bytes */
	get key() {
		const start = this.#at + KEY, text = this.#bytes.toString('utf8', start, start + this.#keyLength);

		return text.includes('\ufffd') ? copyOf(this.#bytes, start, this.#keyLength) : text;
	}
}

class Entry {
	#rawKey;

	/**
	 * @param {string | Buffer} key
	 * @param {Buffer} data
	 * @param {number} version
	 */
	constructor(key, data, version) {
		this.key = key.toString();
		this.data = data;
		this.version = version;
		this.#rawKey = typeof key === 'string' ? undefined : key;
	}

	get rawKey() { return this.#rawKey ?? Buffer.from(this.key); }
	string() { return this.data.toString(); }
	json() { return JSON.parse(this.string()); }
}

class Change extends Entry {
	/** @param {TableRecords} record */
	constructor(record) {
		super(record.key, record.data, record.version);
		this.type = CHANGE_TYPES[record.type] ?? 'put';
		this.more = record.more;
	}
}

/**
 * Where the addon stores the value that it reads. That is faster than a Buffer made in C.
 * @type {Buffer | undefined}
 */
let space;

function scratch() {
	space ??= Buffer.alloc(native.TABLE_VALUE_MAX + Float64Array.BYTES_PER_ELEMENT);
	return space;
}

/**
 * The entry that a get has just stored in scratch()
 * @type {(key: api.Data, result: Result) => Entry | undefined}
 */
function entryFrom(key, result) {
	if (result === -ERRNO.ENOENT)
		return undefined;

	const bytes = scratch(), data = copyOf(bytes, 0, checked(result));
	const version = IS_LITTLE ? bytes.readDoubleLE(native.TABLE_VALUE_MAX) :
		bytes.readDoubleBE(native.TABLE_VALUE_MAX);
	return new Entry(typeof key === 'string' ? key : Buffer.from(key), data, version);
}

/** @param {Buffer | undefined} batch */
function* entriesOf(batch) {
	if (!batch)
		return;

	const record = new TableRecords(batch);
	do
		yield new Entry(record.key, record.data, record.version);
	while (record.advance());
}

exports.TableRecords = TableRecords;
exports.Entry = Entry;
exports.Change = Change;
exports.scratch = scratch;
exports.entryFrom = entryFrom;
exports.entriesOf = entriesOf;
