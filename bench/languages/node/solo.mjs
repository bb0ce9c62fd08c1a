// SPDX-License-Identifier: GPL-2.0-or-later
// The cases without receivers

import { fail } from "./headers.mjs";

/** @typedef {{run: (i: number) => Promise<void>, close: () => unknown}} Work */

const CACHE_KEYS = Array.from({ length: 1000 }, (_, i) => `entry/${String(i).padStart(10, "0")}`);
const library = () => import("../../../ulib/node/lib/index.cjs");

/** @param {() => Promise<import("./end.mjs").System>} dial @returns {Work} */
function connects(dial) {
	async function run() {
		const system = await dial();
		await system.subscribe("bench.0", () => {});
		await system.close();
	}

	return { run, close() {} };
}

/** @param {string} ring @param {number} size @param {boolean} puts @returns {Promise<Work>} */
async function openTable(ring, size, puts) {
	const table = await (await library()).openTable(ring);
	const key = CACHE_KEYS[0], value = Buffer.alloc(size, "v");

	/** @param {number} i */
	async function put(i) {
		value.writeInt32LE(i);
		await table.put(key, value);
	}

	async function get() {
		const entry = await table.get(key);
		if (!entry || !value.equals(entry.data))
			fail("a read has returned the wrong value");
	}

	await put(0);
	return { run: puts ? put : get, close: () => table.close() };
}

/** @param {string} ring @returns {Promise<Work>} */
async function openCache(ring) {
	let loads = 1;

	/** @param {string} key */
	function load(key) {
		loads++;
		return key;
	}

	// A new cache is bypassed until it has a read lease.
	const cache = new (await library()).Cache(ring, "hits", load);
	while (loads) {
		loads = 0;
		for (const key of CACHE_KEYS)
			await cache.get(key);
	}

	/** @param {number} i */
	async function run(i) {
		const key = CACHE_KEYS[i % CACHE_KEYS.length];
		if (await cache.get(key) !== key || loads)
			fail("a lookup has missed, or has returned the wrong value");
	}

	return { run, close: () => cache.close() };
}

/** Returns an end with the steps of End.
 * @param {() => Promise<import("./end.mjs").System>} dial @param {string} address
 * @param {number[]} numbers @param {string} kind */
export async function openSolo(dial, address, [, , size, , , warmUp], kind) {
	const work = kind === "connect" ? connects(dial) :
		await (kind === "hit" ? openCache(address) : openTable(address, size, kind === "put"));

	/** @param {number} count @returns {Promise<bigint[]>} */
	async function round(count) {
		for (let i = 0; i < count; i++)
			await work.run(i);
		return [];
	}

	return { open() {}, connect: () => round(warmUp), round, close: work.close };
}
