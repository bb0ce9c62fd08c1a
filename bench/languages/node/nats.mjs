// SPDX-License-Identifier: GPL-2.0-or-later
// The back end for nats.js. It is loaded through $NODE_PATH, so the linters need no download.

import { createRequire } from "node:module";
import { CALL_TIMEOUT_MS, WORK_SERVICE, WORK_TOPIC } from "./end.mjs";
import { checked, headerSets, setOf } from "./headers.mjs";

/** @typedef {{data: Uint8Array, headers?: {get: (name: string) => string},
 *             respond: (data: Uint8Array) => boolean}} Message */

const { connect, headers } = createRequire(import.meta.url)("@nats-io/transport-node");

// publish() never waits. Without flushes, a whole stream would pile up in the sender's memory.
const FLUSH_EVERY = 10_000;

const publishOptions = headerSets.map(set => {
	const own = headers();
	for (const [name, value] of Object.entries(set))
		own.set(name, value);
	return { headers: own };
});
const callOptions = publishOptions.map(options => ({ ...options, timeout: CALL_TIMEOUT_MS }));

/** @param {Message} message @param {string} name */
const getHeader = (message, name) => message.headers?.get(name);

/** @param {string} url @returns {Promise<import("./end.mjs").System>} */
export async function open(url) {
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
			nats.publish(topic, data, setOf(publishOptions, data));
			return ++published % FLUSH_EVERY ? undefined : nats.flush();
		},
		publishConfirmed(topic, data) {
			nats.publish(topic, data, setOf(publishOptions, data));
			return nats.flush();
		},
		flush: () => nats.flush(),
		subscribe: (topic, handle) => listen(topic, message => handle(checked(message, getHeader))),
		queue() { throw new Error("NATS has no jobs"); },
		work: handle =>
			listen(WORK_TOPIC, message => handle(checked(message, getHeader)), WORK_SERVICE),
		call: (service, data) => nats.request(service, data, setOf(callOptions, data) ?? options),
		echo: service => listen(service, message => message.respond(checked(message, getHeader))),
		close: () => nats.close(),
	};
}
