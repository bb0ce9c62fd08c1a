// SPDX-License-Identifier: GPL-2.0-only
// worker.mjs RING DIR: a cache for services/ringapp/caches.py, which describes the commands.
import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cache } from 'dmring';

const SLOW_LOAD_MS = 300;
const isSlow = new AsyncLocalStorage();

function load(key) {
	const value = readFileSync(key, 'utf8');

	return isSlow.getStore() ? sleep(SLOW_LOAD_MS, value) : value;
}

process.chdir(process.argv[3]);
await using cache = new Cache(process.argv[2], 'cache.invalidate', load, { timeout: Infinity });

for await (const line of createInterface({ input: process.stdin })) {
	const [command, key, value] = line.split(' ');

	if (command === 'get') {
		console.log(await cache.get(key));
	} else if (command === 'touch') {
		isSlow.run(true, () => cache.get(key));
	} else {
		const name = `.new${randomUUID()}`;

		writeFileSync(name, value);
		renameSync(name, key);
		await cache.invalidate(key);
	}
}
