// SPDX-License-Identifier: GPL-2.0-only
// A TypeScript program for package.sh. tsc also fails if it does not find an expected error.
import { Cache, CallNotExecuted, connect, openTable, type Ring, type Table } from 'dmring';

async function ask(ring: Ring): Promise<string> {
	try {
		return (await ring.call('upper', 'a', { signal: AbortSignal.timeout(60_000) })).string();
	} catch (error) {
		return error instanceof CallNotExecuted ? error.code : 'unknown';
	}
}

export async function misuse(ring: Ring) {
	// @ts-expect-error: an object is no data
	await ring.publish('t', { a: 1 });
	// @ts-expect-error: a number is no reply
	await ring.serve('s', () => 7);
	// @ts-expect-error: a subscription with a handler is no iterator
	await (await ring.subscribe('t', () => {})).next();
}

export async function misuseTable(table: Table) {
	// @ts-expect-error: a missing entry must not remove the condition
	await table.put('k', 'v', { ifVersion: (await table.get('k'))?.version ?? null });
	// @ts-expect-error: an election has no timeout
	await table.lead('L', () => {}, { timeout: 1 });
}

await using table = await openTable('test', { private: true });
await table.lock('L', () => table.transact((txn) => txn.put('k', txn.get('k')?.data ?? 'a')));

await using ring = await connect('test', { private: true });
ring.on('disconnect', (reason) => console.error(reason.code));
await ring.serve('upper', async (request) => ({ data: request.string().toUpperCase() }));

await using loop = await ring.subscribe('t');
await ring.publish('t', await ask(ring));
for await (const message of loop) {
	console.log(message.topic, message.data.toString('hex'));
	break;
}

await using lengths = new Cache('test', 'lengths', async (word: string) => word.length, { private: true });
await lengths.invalidate('word');
(await lengths.get('word')) satisfies number;
// @ts-expect-error: the loader takes a string
await lengths.get(null).catch(() => {});
