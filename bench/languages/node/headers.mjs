// SPDX-License-Identifier: GPL-2.0-or-later
// The headers of bench/src/headers.h

export const AT_SEQ = 4; // in a message: the messages before this one in all rounds
const SETS = 16; // BENCH_HEADER_SETS

const words = process.argv.slice(11);
const names = words.filter((_, at) => at % 2 === 0);

/** Each set has the values of all names. There are none in a case without headers. */
export const headerSets = Array.from({ length: names.length && SETS }, (_, set) =>
	Object.fromEntries(names.map((name, at) => [name, words[2 * at + 1] + set.toString(16)])));

/** Returns the entry of `sets` for a message. A probe is empty, and has no headers.
 * @template T @param {T[]} sets @param {Uint8Array} data @returns {T | undefined} */
export function setOf(sets, data) {
	return sets.length && data.length ? sets[data[AT_SEQ] % SETS] : undefined;
}

/** Both clients catch the exceptions of a handler.
 * @param {string} why */
export function fail(why) {
	console.error(`node-end: ${why}`);
	process.exit(1);
}

/** Looks up each header with `get`, and returns the message's data.
 * @template {{data: Uint8Array}} M
 * @param {M} message @param {(message: M, name: string) => string | undefined} get */
export function checked(message, get) {
	const data = message.data, expected = setOf(headerSets, data);

	for (let at = 0; expected && at < names.length; at++) {
		if (get(message, names[at]) !== expected[names[at]])
			fail(`header ${names[at]} is missing or wrong`);
	}
	return data;
}
