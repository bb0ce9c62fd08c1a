// SPDX-License-Identifier: GPL-2.0-or-later
// The back end for nats.js. It is loaded through $NODE_PATH, so the linters need no download.

import { createRequire } from "node:module";
import { CALL_TIMEOUT_MS, WORK_SERVICE, WORK_TOPIC } from "./end.mjs";

/** @typedef {{data: Uint8Array, respond: (data: Uint8Array) => boolean}} Message */

// publish() never waits. Without flushes, a whole stream would pile up in the sender's memory.
const FLUSH_EVERY = 10_000;

/** @param {string} url @returns {Promise<import("./end.mjs").System>} */
export async function open(url) {
	const { connect } = createRequire(import.meta.url)("@nats-io/transport-node");
	// An asynchronous trace costs an Error object for each request.
	const nats = await connect({ servers: url, reconnect: false, noAsyncTraces: true });
	const options = { timeout: CALL_TIMEOUT_MS };
	let published = 0;

	/** A callback is cheaper than the iterator.
	 * @param {string} subject @param {(message: Message) => unknown} handle
	 * @param {string} [queue] */
	function listen(subject, handle, queue) {
		/** @param {Error | null} error @param {Message} message */
		function callback(error, message) {
			if (error)
				throw error;
			handle(message);
		}

		nats.subscribe(subject, { callback, queue });
		return nats.flush();
	}

	return {
		publish(topic, data) {
			nats.publish(topic, data);
			return ++published % FLUSH_EVERY ? undefined : nats.flush();
		},
		flush: () => nats.flush(),
		subscribe: (topic, handle) => listen(topic, message => handle(message.data)),
		queue() { throw new Error("NATS has no jobs"); },
		work: handle => listen(WORK_TOPIC, message => handle(message.data), WORK_SERVICE),
		call: (service, data) => nats.request(service, data, options),
		echo: service => listen(service, message => message.respond(message.data)),
		close: () => nats.close(),
	};
}
