// SPDX-License-Identifier: GPL-2.0-or-later
// A cache, a watched flag and an elected leader. README.md shows how to run it.
import console from 'node:console';
import { once } from 'node:events';
import { Cache, openTable } from 'dmring';

const table = await openTable('config');
const prices = new Cache('fleet', 'prices', async (/** @type {string} */ key) => table.get(key));

async function followFlag() {
	let sale = '';
	for await (const change of await table.watch('flags/sale', { contents: true })) {
		if (change.type === 'reload' || change.key === 'flags/sale') sale = change.string();
		if (change.more) continue;

		const price = await prices.get('price/tea').catch(console.error);
		console.log(`sale: ${sale}, price: ${price?.string()}`);
	}
}

await Promise.all([followFlag(), table.lead('leader', async ({ signal }) => {
	await prices.invalidateAll().catch(console.error);
	console.log('leading');
	if (!signal.aborted) await once(signal, 'abort');
})]);
