// SPDX-License-Identifier: GPL-2.0-or-later
// The loops of a sender or receiver, which are the same for both systems

import { setTimeout as sleep } from "node:timers/promises";
import { AT_SEQ, fail } from "./headers.mjs";

/**
 * A connection to dmring or to NATS. `publish` returns a promise if its caller has to wait.
 * `flush` ends a stream. `echo` serves requests by returning them. `queue` is `publish` for a
 * pipelined job. `work` serves the jobs, and those of the queue group. Each function sends or
 * checks the headers that belong to a message.
 *
 * @typedef {object} System
 * @property {(topic: string, data: Uint8Array) => Promise<unknown> | undefined} publish
 * @property {(topic: string, data: Uint8Array) => Promise<unknown> | undefined} publishConfirmed
 * @property {() => Promise<unknown> | undefined} flush
 * @property {(topic: string, handle: (data: Uint8Array) => void) => Promise<unknown>} subscribe
 * @property {(service: string, data: Uint8Array) => Promise<unknown> | undefined} queue
 * @property {(handle: (data: Uint8Array) => void) => Promise<unknown>} work
 * @property {(service: string, data: Uint8Array) => Promise<{data: Uint8Array}>} call
 * @property {(service: string) => Promise<unknown>} echo
 * @property {() => Promise<unknown>} close
 */

export const CALL_TIMEOUT_MS = 10_000;
export const WORK_SERVICE = "bench";
export const WORK_TOPIC = "work"; // BENCH_GROUP_TOPIC
const TOPIC = "bench.0";
const MAX_DELAYS = 2048; // BENCH_DELAYS_MAX
const WARM_UP_IN_FLIGHT = 64;
const PROBE_ATTEMPTS = 1000;
const PROBE_PAUSE_MS = 10;

// The offsets in a message, whose other bytes are 0
const AT_LAST = 0; // 1 in the last message of a round
const AT_TOTAL = 0; // in a job instead: the jobs of all rounds, including this one
const AT_TIMED = 1; // 1 if the message has its send time
const AT_SENT = 8; // in ns
const AT_REST = 16;
const LOOP_MAX = 256; // bytes; a longer message is cheaper to compare in C

/** It is odd, so that every position in a batch is sampled.
 * @param {number} count */
function stride(count) {
	return (Math.floor(count / MAX_DELAYS) + 1) | 1;
}

/** A Buffer or DataView for each message would add to the cost of both systems.
 * @param {Uint8Array} data @param {number} at */
function numberAt(data, at) {
	return data[at] | data[at + 1] << 8 | data[at + 2] << 16 | data[at + 3] << 24;
}

export class End {
	#seq = 0;
	#sum = 0; // of the numbers of the jobs, which run in any order
	/** @type {bigint[]} */
	#delays = [];
	/** @type {(delays: bigint[]) => void} */
	#endRound = () => {};
	#arrival = this.#nextArrival();

	/** @param {System} system @param {number[]} numbers the arguments after the address
	 * @param {string} work see bench/src/languages.c */
	constructor(system, [number, receivers, size, inFlight, rate, warmUp], work) {
		this.system = system;
		this.number = number;
		this.receivers = receivers;
		this.size = size;
		this.inFlight = inFlight;
		this.rate = rate;
		this.warmUp = warmUp;
		this.work = work;
		this.hasWorker = work === "jobs" || work === "group";
		this.zeros = Buffer.alloc(size);
		this.isSender = number === receivers;
	}

	async open() {
		if (this.isSender)
			return;

		if (this.hasWorker)
			await this.system.work(data => this.#doJob(data));
		else if (!this.inFlight)
			await this.system.subscribe(TOPIC, data => this.#receive(data));
		await this.system.echo(`echo${this.number}`);
	}

	async connect() {
		for (let receiver = 0; this.isSender && receiver < this.receivers; receiver++)
			await this.#probe(receiver);
		await this.round(this.warmUp, this.inFlight && WARM_UP_IN_FLIGHT, 0);
	}

	close() {
		return this.system.close();
	}

	/** Returns the latencies that this end has measured, in ns.
	 * @param {number} count @returns {Promise<bigint[]>} */
	async round(count, inFlight = this.inFlight, rate = this.rate) {
		if (inFlight)
			return this.isSender ? this.#call(count, inFlight) : [];
		if (this.isSender) {
			await (this.hasWorker ? this.#sendJobs(count) : this.#publish(count, rate));
			return [];
		}

		return this.#arrival.finally(() => { this.#arrival = this.#nextArrival(); });
	}

	/** @returns {Promise<bigint[]>} */
	#nextArrival() {
		return new Promise(resolve => { this.#endRound = resolve; });
	}

	/** Waits until this host knows the receiver's service, and so its earlier subscription.
	 * @param {number} receiver */
	async #probe(receiver) {
		for (let attempt = 1; ; attempt++) {
			try {
				return await this.system.call(`echo${receiver}`, new Uint8Array());
			} catch (error) {
				if (attempt === PROBE_ATTEMPTS)
					throw error;
			}
			await sleep(PROBE_PAUSE_MS);
		}
	}

	/** @param {number} count @param {number} rate */
	async #publish(count, rate) {
		const began = performance.now(), every = stride(count);
		const publish = this.work === "confirmed" ? this.system.publishConfirmed : this.system.publish;

		for (let i = 0; i < count; i++) {
			const pause = rate && began + 1000 * (i + 1) / rate - performance.now();
			if (pause > 0)
				await sleep(pause);

			// nats.js keeps the buffer until it is written, so each message needs its own.
			const data = Buffer.allocUnsafe(this.size).fill(0);
			data[AT_LAST] = Number(i === count - 1);
			data.writeInt32LE(this.#seq++, AT_SEQ);
			if (i % every === 0) {
				data[AT_TIMED] = 1;
				data.writeBigInt64LE(process.hrtime.bigint(), AT_SENT);
			}

			const space = publish(TOPIC, data);
			if (space)
				await space;
		}
		await this.system.flush();
	}

	/** @param {number} count */
	async #sendJobs(count) {
		const total = this.#seq + count, isGroup = this.work === "group";

		while (this.#seq < total) {
			const data = Buffer.allocUnsafe(this.size).fill(0);
			data.writeInt32LE(total, AT_TOTAL);
			data.writeInt32LE(this.#seq++, AT_SEQ);

			const space = isGroup ? this.system.publish(WORK_TOPIC, data) :
				this.system.queue(WORK_SERVICE, data);
			if (space)
				await space;
		}
		await this.system.flush();
	}

	/** @param {Uint8Array} data */
	#doJob(data) {
		this.#check(data, numberAt(data, AT_SEQ));
		this.#sum += numberAt(data, AT_SEQ);
		if (++this.#seq < numberAt(data, AT_TOTAL))
			return;

		if (this.#sum !== this.#seq * (this.#seq - 1) / 2)
			fail(`one of the first ${this.#seq} jobs is lost or repeated`);
		this.#endRound([]);
	}

	/** @param {Uint8Array} data @param {number} seq */
	#check(data, seq) {
		let rest = 0;
		if (data.length > LOOP_MAX) {
			rest = this.zeros.compare(data, AT_REST, data.length, AT_REST);
		} else {
			for (let at = AT_REST; at < data.length; at++)
				rest |= data[at];
		}

		if (data.length !== this.size || numberAt(data, AT_SEQ) !== seq || rest)
			fail(`message ${seq} is lost, out of order or corrupt`);
	}

	/** @param {Uint8Array} data */
	#receive(data) {
		this.#check(data, this.#seq++);

		if (data[AT_TIMED]) {
			const sent = new DataView(data.buffer, data.byteOffset).getBigInt64(AT_SENT, true);
			this.#delays.push(process.hrtime.bigint() - sent);
		}
		if (data[AT_LAST])
			this.#endRound(this.#delays.splice(0));
	}

	/** @param {number} count @param {number} inFlight */
	async #call(count, inFlight) {
		/** @type {bigint[]} */
		const delays = [];
		const every = stride(count);
		let begun = 0;

		const caller = async () => {
			const data = Buffer.alloc(this.size);

			for (let i = begun++; i < count; i = begun++) {
				const sent = i % every === 0 && process.hrtime.bigint();
				data.writeInt32LE(i, AT_SEQ);
				this.#check((await this.system.call("echo0", data)).data, i);
				if (sent)
					delays.push(process.hrtime.bigint() - sent);
			}
		};

		await Promise.all(Array.from({ length: inFlight }, caller));
		return delays;
	}
}
