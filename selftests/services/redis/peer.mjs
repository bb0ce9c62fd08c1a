// SPDX-License-Identifier: GPL-2.0-only
// peer.mjs LIBRARY URL: publishes each line of stdin, and prints what it receives. It prints "ready"
// after each connect.
import { createInterface } from "node:readline";

const [library, url] = process.argv.slice(2);
const report = error => console.error(error.message);

async function nodeRedis(RESP) {
	const { createClient } = await import("redis");
	const [publisher, subscriber] = await Promise.all([1, 2].map(() =>
		createClient({ url, RESP }).on("error", report).connect()));

	await subscriber.pSubscribe("lo?d", text => console.log(text));
	console.log("ready");
	subscriber.on("ready", () => console.log("ready"));
	return text => publisher.publish("load", text);
}

async function ioredis(options = {}) {
	const { Redis } = await import("ioredis");
	const [publisher, subscriber] = [1, 2].map(() => new Redis(url, options).on("error", report));

	subscriber.on("message", (channel, text) => console.log(text));
	await subscriber.subscribe("load");
	console.log("ready");
	subscriber.on("ready", () => console.log("ready"));
	return text => publisher.publish("load", text);
}

// A browser's side. The line "?" asks for the number of users.
async function socketIo() {
	const { io } = await import("socket.io-client");
	const socket = io(url, { transports: ["websocket"] });

	socket.on("connect", () => console.log("ready")).on("chat", text => console.log(text));
	return text => text === "?" ? socket.emit("users", n => console.log(`users ${n}`)) :
		socket.emit("chat", text);
}

const publish = await {
	"node-redis2": () => nodeRedis(2), "node-redis3": () => nodeRedis(3), ioredis, "socket.io": socketIo,
	"ioredis-unchecked": () => ioredis({ enableReadyCheck: false }),
}[library]();

for await (const line of createInterface({ input: process.stdin }))
	await publish(line);
