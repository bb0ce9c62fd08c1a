// SPDX-License-Identifier: GPL-2.0-only
// The routes of shop.py. At SIGTERM, it takes a moment to save its state, unless it is $NAIVE.
// It exits after $CRASH seconds.
import { createServer } from "node:http";
import { setTimeout } from "node:timers/promises";

createServer(async (request, response) => {
	const [, verb, number] = request.url.split("/");

	if (verb !== "tokens") {
		await setTimeout(1000 * (number ?? 0));
		response.end("done");
		return;
	}

	response.setHeader("Content-Type", "text/event-stream");
	for (let i = 0; i < Number(number); i++) {
		await setTimeout(500);
		response.write("data: x\n\n");
	}
	response.end();
}).listen(process.env.PORT, "127.0.0.1");

async function saveState() {
	await setTimeout(300);
	console.log("state saved");
	process.exit();
}

if (!process.env.NAIVE)
	process.on("SIGTERM", saveState);
if (process.env.CRASH)
	setTimeout(1000 * process.env.CRASH).then(() => process.exit(3));
