// SPDX-License-Identifier: LGPL-2.1-or-later
// The records of the multiplexer, and the objects that programs get for them
'use strict';

const { endianness } = require('node:os');

/** @import * as api from '../api.cjs' */

const IS_LITTLE = endianness() === 'LE';
// The offsets in struct dmring_mux_record
const SIZE = 0, TYPE = 4, NAME_LEN = 6, ID = 8, ERROR = 16, VALUE = 20, HEADERS_LEN = 24, LEN = 28;
const NAME = 32;
// The size of struct dmring_ident, and the top of DMRING_MUX_ONE_WAY
const SENDER_SIZE = 16, ONE_WAY_BITS = 3;
// V8 keeps so many bytes in its own heap, which is fast, until native code touches them.
const ON_HEAP_MAX = 64;
const [ID_LOW, ID_HIGH] = IS_LITTLE ? [ID, ID + 4] : [ID + 4, ID];

/** @type {api.Headers} */
const NO_HEADERS = Object.freeze(Object.create(null));

/**
 * The header names of earlier messages, by position. V8 must look up a new string to use it as a key.
 * @type {string[]}
 */
const knownNames = [];

/** @param {string} text which the library has checked */
function parseHeaders(text) {
	// Without a prototype, no name is special. Object.create(null) would be a slow hash table.
	const headers = Object.setPrototypeOf({}, null);

	for (let i = 0, at = 0, end; (end = text.indexOf('\n', at)) >= 0; i++, at = end + 1) {
		const colon = text.indexOf(':', at), name = text.slice(at, colon);

		if (knownNames[i] !== name)
			knownNames[i] = name;
		headers[knownNames[i]] ??= text.slice(colon + 2, end);
	}
	return Object.freeze(headers);
}

/**
 * A view, or a Buffer of Node's pool, would keep other messages alive, and be unaligned.
 * @type {(bytes: Buffer, start: number, length: number) => Buffer}
 */
function copyOf(bytes, start, length) {
	const copy = Buffer.allocUnsafeSlow(length);

	if (length > ON_HEAP_MAX) {
		bytes.copy(copy, 0, start, start + length);
		return copy;
	}

	for (let i = 0; i < length; i++)
		copy[i] = bytes[start + i];
	return copy;
}

/** A cursor in a batch of records */
class Records {
	#bytes;
	#view;
	#at = 0;
	/** The last name that was decoded, and where its bytes are */
	#name = '';
	#nameAt = 0;
	#nameLength = 0;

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

	/**
	 * Counts the records from here on that are not of that type.
	 * @param {number} type
	 */
	countExcept(type) {
		const start = this.#at;
		let count = 0;

		do
			count += Number(this.type !== type);
		while (this.advance());

		this.#at = start;
		return count;
	}

	/** @param {number} field */
	#u32(field) { return this.#view.getUint32(this.#at + field, IS_LITTLE); }
	/** @param {number} field */
	#u16(field) { return this.#view.getUint16(this.#at + field, IS_LITTLE); }
	get #nameEnd() { return this.#at + NAME + this.#u16(NAME_LEN); }

	get type() { return this.#u16(TYPE); }
	get id() { return this.#u32(ID_HIGH) * 2 ** 32 + this.#u32(ID_LOW); }
	get capability() { return this.#view.getBigUint64(this.#at + ID, IS_LITTLE); }
	get isOneWay() { return this.#u32(ID_HIGH) >>> 28 === ONE_WAY_BITS; }
	get errno() { return this.#u32(ERROR) | 0; }
	get value() { return this.#u32(VALUE) | 0; }
	get rawName() { return copyOf(this.#bytes, this.#at + NAME, this.#u16(NAME_LEN)); }
	get message() { return this.data.toString(); }

	/** Neighbours often have the same name, and decoding it costs more than copying a payload. */
	get name() {
		const bytes = this.#bytes, at = this.#at + NAME, length = this.#u16(NAME_LEN);
		let same = 0;

		while (same < length && bytes[at + same] === bytes[this.#nameAt + same])
			same++;
		if (same === length && length === this.#nameLength)
			return this.#name;

		this.#nameAt = at;
		this.#nameLength = length;
		this.#name = bytes.toString('utf8', at, at + length);
		return this.#name;
	}

	/** Like dmring_mux_sender() */
	get sender() {
		const at = this.#u32(SIZE) - SENDER_SIZE;
		if (at < NAME + this.#u16(NAME_LEN) + this.#u32(HEADERS_LEN) + this.#u32(LEN))
			return null;

		return {
			pid: this.#u32(at), uid: this.#u32(at + 4), gid: this.#u32(at + 8), node: this.#u32(at + 12),
		};
	}

	get headers() {
		const length = this.#u32(HEADERS_LEN);
		if (length === 0)
			return NO_HEADERS;

		return parseHeaders(this.#bytes.toString('utf8', this.#nameEnd, this.#nameEnd + length));
	}

	get data() {
		return copyOf(this.#bytes, this.#nameEnd + this.#u32(HEADERS_LEN), this.#u32(LEN));
	}
}

class Payload {
	/** @param {Pick<Records, 'data' | 'headers'>} record */
	constructor(record) {
		this.data = record.data;
		this.headers = record.headers;
	}

	string() { return this.data.toString(); }
	json() { return JSON.parse(this.string()); }
}

class Message extends Payload {
	/** Only for a topic that may not be UTF-8 */
	#rawTopic;

	/** @param {Records} record */
	constructor(record) {
		super(record);
		this.topic = record.name || null;
		this.sender = record.sender;
		this.#rawTopic = this.topic?.includes('\ufffd') ? record.rawName : null;
	}

	get rawTopic() {
		return this.topic === null ? null : this.#rawTopic ?? Buffer.from(this.topic);
	}
}

/** All pipelined jobs share it. */
exports.EMPTY_REPLY = Object.freeze(new Payload({ data: Buffer.alloc(0), headers: NO_HEADERS }));
exports.copyOf = copyOf;
exports.Records = Records;
exports.Payload = Payload;
exports.Message = Message;
