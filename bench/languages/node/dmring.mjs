// SPDX-License-Identifier: GPL-2.0-or-later
// The back end for the package in ulib/node

import { connect } from "../../../ulib/node/lib/index.cjs";
import { CALL_TIMEOUT_MS, WORK_SERVICE } from "./end.mjs";
import { checked, headerSets, setOf } from "./headers.mjs";

/** Returns a function that has the options for a message: `options`, and its headers.
 * @template {object | undefined} T @param {T} options */
function withHeaders(options) {
	const sets = headerSets.map(headers => ({ ...options, headers }));
	return (/** @type {Uint8Array} */ data) => setOf(sets, data) ?? options;
}

/** @param {{headers: Readonly<Record<string, string>>}} message @param {string} name */
const getHeader = (message, name) => message.headers[name];

const plain = withHeaders(undefined), confirmed = withHeaders({ confirm: true });
const timed = withHeaders({ timeout: CALL_TIMEOUT_MS });
const pipelined = withHeaders({ pipelined: true });

/** @param {string} name @returns {Promise<import("./end.mjs").System>} */
export async function open(name) {
	const ring = await connect(name);
	const start = ring.mark();

	return {
		publish: (topic, data) => ring.publish(topic, data, plain(data)),
		publishConfirmed: (topic, data) => ring.publish(topic, data, confirmed(data)),
		flush: () => start.flush(),
		subscribe: (topic, handle) =>
			ring.subscribe(topic, message => handle(checked(message, getHeader))),
		queue: (service, data) => ring.call(service, data, pipelined(data)),
		work: handle => ring.serve(WORK_SERVICE, job => handle(checked(job, getHeader))),
		call: (service, data) => ring.call(service, data, timed(data)),
		echo: service => ring.serve(service, request => checked(request, getHeader)),
		close: () => ring.close(),
	};
}
