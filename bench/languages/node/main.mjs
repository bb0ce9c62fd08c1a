// SPDX-License-Identifier: GPL-2.0-or-later
// A sender or receiver of bench/compare, on dmring or on NATS.
// bench/src/languages.c describes its arguments and its steps.

import { End } from "./end.mjs";
import { openSolo } from "./solo.mjs";

// The steps of bench/src/timed.c. A positive number is a round of so many messages.
const STEP_CLOSE = 0, STEP_OPEN = -1, STEP_CONNECT = -2;
const DONE = Buffer.alloc(1);

// bench/src/cpu.c finds the process by this name.
process.title = "node-end";

const [name, address] = process.argv.slice(2), work = process.argv[10];
const numbers = process.argv.slice(4, 10).map(Number), [, receivers] = numbers;
const backEnd = await (name === "nats" ? import("./nats.mjs") : import("./dmring.mjs"));
const dial = () => backEnd.open(address);
const end = receivers ? new End(await dial(), numbers, work) :
	await openSolo(dial, address, numbers, work);

/** Returns what follows the confirmation.
 * @param {number} step @returns {Promise<bigint[]>} */
async function take(step) {
	if (step > 0) {
		const delays = await end.round(step);
		return [BigInt(delays.length), ...delays];
	}

	if (step === STEP_OPEN)
		await end.open();
	else if (step === STEP_CONNECT)
		await end.connect();
	else if (step === STEP_CLOSE)
		await end.close();
	return [];
}

// Each step waits for its confirmation, so a chunk has one.
for await (const chunk of process.stdin) {
	const results = BigInt64Array.from(await take(Number(chunk.readBigInt64LE())));
	process.stdout.write(Buffer.concat([DONE, new Uint8Array(results.buffer)]));
}
