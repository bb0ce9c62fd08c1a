// SPDX-License-Identifier: GPL-2.0-or-later
// A Socket.IO chat server that runs on any number of hosts. It works with Redis too.
//
//   npm install socket.io @socket.io/redis-adapter redis
//   node socketio.mjs
import { createAdapter } from "@socket.io/redis-adapter";
import { createClient } from "redis";
import { Server } from "socket.io";

const publisher = createClient({ url: process.env.REDIS_URL ?? "redis://127.0.0.1:6379" });
const subscriber = publisher.duplicate();

for (const client of [publisher, subscriber]) {
	client.on("error", error => console.error(`Redis: ${error.message}`));
	await client.connect();
}

// The adapter does not catch the errors of PUBLISH, so each of them would end the process.
process.on("unhandledRejection", error => console.error(`a broadcast has failed: ${error}`));

const io = new Server(Number(process.env.PORT ?? 3000), {
	adapter: createAdapter(publisher, subscriber),
	maxHttpBufferSize: 100000,	// below the size limit of a message
});

io.on("connection", socket => {
	socket.on("chat", (/** @type {string} */ text) => io.emit("chat", text));
	socket.on("users", async (/** @type {(count: number) => void} */ answer) => {
		try {
			answer((await io.fetchSockets()).length);
		} catch (error) {
			console.error(`cannot count the users: ${error}`);
		}
	});
});
