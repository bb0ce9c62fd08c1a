// SPDX-License-Identifier: GPL-2.0-or-later
// The back end for the package in ulib/node

import { connect } from "../../../ulib/node/lib/index.cjs";
import { CALL_TIMEOUT_MS, WORK_SERVICE } from "./end.mjs";

/** @param {string} name @returns {Promise<import("./end.mjs").System>} */
export async function open(name) {
	const ring = await connect(name);
	const start = ring.mark();
	const options = { timeout: CALL_TIMEOUT_MS }, pipelined = { pipelined: true };

	return {
		publish: (topic, data) => ring.publish(topic, data),
		flush: () => start.flush(),
		subscribe: (topic, handle) => ring.subscribe(topic, message => handle(message.data)),
		queue: (service, data) => ring.call(service, data, pipelined),
		work: handle => ring.serve(WORK_SERVICE, job => handle(job.data)),
		call: (service, data) => ring.call(service, data, options),
		echo: service => ring.serve(service, request => request.data),
		close: () => ring.close(),
	};
}
