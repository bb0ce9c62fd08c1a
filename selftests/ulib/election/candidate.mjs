// SPDX-License-Identifier: GPL-2.0-only
// The candidate in Node.js. history.py describes its output.
import { writeSync } from 'node:fs';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { LockLost, openTable } from '../../../ulib/node/lib/index.cjs';

const table = await openTable('config');
const say = (what, lock, more = '') => writeSync(1, `${what} ${lock.token} ${process.pid} ${more}\n`);

/** Only the library stops these writes. */
async function write(lock) {
	for (;; await sleep(50)) {
		try {
			say('wrote', lock, await table.put('work', ''));
		} catch (error) {
			if (error instanceof LockLost) return;
		}
	}
}

function check(lock) {
	say('asking', lock);
	try {
		lock.check();
		say('held', lock);
	} catch (error) {
		if (!(error instanceof LockLost)) throw error;
	}
}

say('ready', { token: 0 });
await table.lead('leader', async (lock) => {
	say('elected', lock);
	write(lock);

	do {
		check(lock);
		await sleep(10);
	} while (!lock.signal.aborted);
	say('told', lock);
});
