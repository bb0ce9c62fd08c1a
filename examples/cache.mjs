// SPDX-License-Identifier: GPL-2.0-or-later
// A cache of the files in a directory that all hosts share. It works together with cache.c.
//
// node cache.mjs RING DIR   read the commands "get KEY" and "set KEY VALUE" from stdin, one per line
import { randomUUID } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { Cache } from 'dmring';

/**
 * A key without a file has the empty value.
 * @param {string} key
 */
function readValue(key) {
	return readFile(key, 'utf8').catch((error) => error.code === 'ENOENT' ? '' : Promise.reject(error));
}

/**
 * The rename keeps readers from seeing half a value.
 * @type {(key: string, value: string) => Promise<void>}
 */
async function writeValue(key, value) {
	const name = `.new${randomUUID()}`;

	await writeFile(name, value);
	await rename(name, key);
}

const [ring, directory] = process.argv.slice(2);
if (!ring || !directory) {
	console.error('usage: node cache.mjs RING DIR');
	process.exit(1);
}
process.chdir(directory);

// Without a timeout, "set" waits until no cache can return the old value.
await using cache = new Cache(ring, 'cache.invalidate', readValue, { timeout: Infinity });

for await (const line of createInterface({ input: process.stdin })) {
	const [, command, key = '', value] = /^(get|set) ([a-z\d]+)(?: (.*))?$/i.exec(line) ?? [];

	if (command === 'set' && value !== undefined) {
		await writeValue(key, value);
		await cache.invalidate(key);
	} else if (command === 'get' && value === undefined) {
		console.log(await cache.get(key));
	} else {
		console.error('unknown command; use "get KEY" or "set KEY VALUE"');
	}
}
