// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Browser client that makes a web page a member of a ring, and takes locks. See ringapp-js(7).
 *
 *   import { attach } from "/dmring.js";
 *   const ring = await attach("fleet");
 *   ring.on("message", text => console.log(text));
 *   await ring.send("hello");
 *   await ring.subscribe("room.1", text => console.log(text));
 *   await ring.publish("room.1", "hello");
 */

/** @typedef {string | Uint8Array} Data - text if it is UTF-8, unless attached with `binary` */
/** @typedef {Uint8Array<ArrayBuffer>} Bytes - not in shared memory, which fetch() rejects */
/** @typedef {(data: Data) => unknown} Server - its result, awaited, is the reply */
/** @typedef {string | (() => string | Promise<string>)} TicketSource */
/** @typedef {{url?: string | URL, token?: string, ticket?: TicketSource, binary?: boolean}} Options */
/** @typedef {{page: string, gateway: string, max: number}} Session */
/** @typedef {{bytes: Bytes, topic: Bytes}} Message - the topic may be empty */
/** @typedef {{resolve: () => void, reject: (e: unknown) => void}} Pending */
/** @typedef {Message & Pending} Outgoing */
/** @typedef {string | Bytes | Blob | FormData | URLSearchParams | ReadableStream} Content */
/** @typedef {{type: string, id?: string, topic?: string, data: string[]}} StreamEvent */
/** @typedef {(data: Data, topic: Data) => void} Subscriber */

const SILENCE_MS = 40000;	// the gateway sends a keep-alive comment every 15 s
const COMMAND_TIMEOUT_MS = 30000;	// including all retries
const BACKOFF_MIN_MS = 50;
const BACKOFF_MAX_MS = 5000;
const COMMAND_BYTES = 128;	// for a command's JSON line
const BATCH_BYTES = 160;	// for a batch's JSON line, without the message lengths
const LENGTH_BYTES = 10;	// for the lengths of a message and its topic
const TOPIC_MAX = 255;
const SUBSCRIPTIONS_MAX = 4096;	// of the gateway; more could never be restored
const ERROR_TEXT_BYTES = 4096;
const CUT_MARK = "... [truncated]";
const NO_ANSWER = `the gateway has not answered for ${COMMAND_TIMEOUT_MS / 1000} s`;
const CONNECTION_LIMIT = "a browser has only six connections to a site, so close some tabs if many are open";
const GATEWAY_OPTIONS = ["url", "token", "ticket", "binary"];
const LOCK_WAIT_S = 20;	// of one request; reverse proxies time out after 30 s or more

// Reasons to end a stream that are no failures
const FROZEN = new Error("the page is frozen");
const NEW_TICKET = new Error("the page has a new ticket");

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** An error response from the gateway */
export class RingError extends Error {
	/**
	 * @param {string} message
	 * @param {number} status - the HTTP status
	 */
	constructor(message, status) {
		super(message);
		this.name = "RingError";
		this.status = status;
		/** @type {string | undefined} The code of a handler's error, if it has one */
		this.code = undefined;
		/** @type {Record<string, string>} Its headers. Received names are in lower case. */
		this.headers = {};
	}
}

/** An expected answer such as "not found". A server throws it, and call() rejects with it. */
export class ApplicationError extends RingError {
	/**
	 * @param {string} code
	 * @param {string} [message]
	 * @param {{headers?: Record<string, string>}} [options]
	 */
	constructor(code, message = "", options = {}) {
		super(message, 0);	// only an answer to this page's own call has a status
		this.name = "ApplicationError";
		this.code = code;
		this.headers = { ...checkOptions(options, ["headers"]).headers };
	}
}

/**
 * A misspelt option would otherwise have no effect, and nobody would know.
 * @template {object} T
 * @param {T} options
 * @param {string[]} known
 */
function checkOptions(options, known) {
	const unknown = Object.keys(options).find(name => !known.includes(name));

	if (unknown !== undefined)
		throw new TypeError(`unknown option "${unknown}"; the known ones are ${known.join(", ")}`);
	return options;
}

/** @param {Response} response */
async function errorOf(response) {
	const { status, headers } = response, code = headers.get("X-Dmring-Error") ?? undefined;
	const text = await response.text();
	const error = code && status < 500 ? new ApplicationError(code, text) :
		new RingError(text.trim(), status);

	headers.forEach((value, name) => {
		if (name.startsWith("x-dmring-header-"))
			error.headers[name.slice("x-dmring-header-".length)] = value;
	});
	return Object.assign(error, { status, code });
}

/**
 * The arguments and the text of the command "refuse". The error of the server's own call is an
 * ordinary failure, so that no caller takes it for the answer to its request.
 * @param {any} error
 * @returns {[object, string]}
 */
function refusalFor(error) {
	if (error instanceof ApplicationError && !error.status) {
		const lines = Object.entries(error.headers).map(([name, value]) => `${name}: ${value}`);

		// a newline would add a header, whereas the gateway rejects a carriage return
		const headers = lines.map(line => `${line.replace(/[\n\0]/g, "\r")}\n`).join("");

		return [{ application: true, code: error.code, headers }, error.message];
	}
	if (error instanceof ApplicationError)
		return [{}, `a nested call failed: ${error.code}: ${error.message}`];

	const hasCode = typeof error?.code === "string" && !(error instanceof RingError);

	return [hasCode ? { code: error.code } : {}, String(error)];
}

/**
 * @param {string} text
 * @param {number} max - bytes
 */
function cutText(text, max) {
	const bytes = encoder.encode(text);

	if (bytes.length <= max)
		return bytes;

	const { read } = encoder.encodeInto(text, new Uint8Array(Math.max(max - CUT_MARK.length, 0)));

	return encoder.encode(text.slice(0, read) + CUT_MARK);
}

/**
 * Tracks whether the browser has frozen the page, as in the back/forward cache. A frozen page keeps
 * its connections, and a site has only six. So requests that wait must end before the page freezes.
 */
class Lifecycle {
	constructor() {
		this.frozen = false;
		/** @type {Set<AbortController>} Aborted when the page freezes */
		this.waiting = new Set();
		/** @type {(() => void)[]} */
		this.sleepers = [];
		for (const type of ["pagehide", "freeze"])
			globalThis.addEventListener?.(type, () => this.freeze(), { capture: true });
		for (const type of ["pageshow", "resume"])
			globalThis.addEventListener?.(type, () => this.thaw(), { capture: true });
	}

	freeze() {
		this.frozen = true;
		this.waiting.forEach(request => request.abort(FROZEN));
	}

	thaw() {
		this.frozen = false;
		this.sleepers.splice(0).forEach(wake => wake());
	}

	async running() {
		while (this.frozen)
			await new Promise(resolve => this.sleepers.push(() => resolve(null)));
	}
}

const lifecycle = new Lifecycle();

/** @param {ArrayBufferView} view */
function copyBytes(view) {
	return new Uint8Array(view.buffer, view.byteOffset, view.byteLength).slice();
}

/** @param {FormData} form */
function copyForm(form) {
	const copy = new FormData();

	form.forEach((value, name) => copy.append(name, value));
	return copy;
}

/**
 * Returns a copy of `data` if fetch() accepts it as a body, and otherwise null. The caller may
 * change `data` afterwards. Unlike instanceof, the tag also identifies the objects of other frames.
 * @param {any} data
 * @returns {Content | null}
 */
function contentOf(data) {
	if (ArrayBuffer.isView(data))
		return copyBytes(data);
	switch (data?.[Symbol.toStringTag]) {
	case "ArrayBuffer":
	case "SharedArrayBuffer":
		return new Uint8Array(data).slice();
	case "FormData":
		return copyForm(data);
	case "URLSearchParams":
		return new URLSearchParams(data);
	case "Blob":
	case "File":
	case "ReadableStream":
		return data;
	default:
		return typeof data === "string" ? data : null;
	}
}

/**
 * Returns the bytes that fetch() would send, or JSON. The result is a function if they must be read.
 * @param {unknown} data
 * @returns {Bytes | (() => Promise<Bytes>)}
 */
function bytesOf(data) {
	const content = contentOf(data) ?? JSON.stringify(data) ?? "";

	if (typeof content === "string")
		return encoder.encode(content);
	if (content instanceof Uint8Array)
		return content;
	return async () => new Uint8Array(await new Response(content).arrayBuffer());
}

/**
 * Adds `data` to the request of a call. fetch() chooses the Content-Type, except for JSON.
 * @param {unknown} data
 * @param {RequestInit} init
 * @returns {Promise<RequestInit>}
 */
async function withBody(data, { method = "POST", ...init }) {
	const headers = new Headers(init.headers);
	let body = contentOf(data);

	if (data === undefined || (data === null && /^(GET|HEAD)$/i.test(method)))
		return { method, ...init };
	if (body === null && !headers.has("Content-Type"))
		headers.set("Content-Type", "application/json");
	// browsers stream a request only over HTTP/2
	if (Object(body)[Symbol.toStringTag] === "ReadableStream")
		body = await new Response(body).blob();
	return { method, body: body ?? JSON.stringify(data), ...init, headers };
}

/**
 * @param {Data} topic
 * @param {number} [least] - bytes
 */
function topicBytes(topic, least = 1) {
	if (typeof topic !== "string" && !ArrayBuffer.isView(topic))
		throw new TypeError("a topic must be a string or a Uint8Array");
	const bytes = typeof topic === "string" ? encoder.encode(topic) : copyBytes(topic);

	if (bytes.length < least || bytes.length > TOPIC_MAX)
		throw new RangeError(`a topic must have ${least} to ${TOPIC_MAX} bytes, not ${bytes.length}`);
	return bytes;
}

/** @param {Bytes} bytes */
function toPercent(bytes) {
	return Array.from(bytes, byte => "%" + byte.toString(16).padStart(2, "0")).join("");
}

/** @param {string} text */
function fromPercent(text) {
	return Uint8Array.from(text.match(/%..|./g) || [],
		part => part.length > 1 ? parseInt(part.slice(1), 16) : part.charCodeAt(0));
}

/** @param {Bytes} bytes */
function textIfValid(bytes) {
	try {
		return decoder.decode(bytes);
	} catch {
		return bytes;
	}
}

/** @param {string} text */
function fromBase64(text) {
	return Uint8Array.from(atob(text), c => c.charCodeAt(0));
}

/**
 * Exponential back-off with jitter, so that pages do not all reconnect at once
 * @param {number} failures
 */
function backOff(failures) {
	const ms = Math.min(BACKOFF_MIN_MS * 2 ** failures, BACKOFF_MAX_MS);

	return new Promise(resolve => setTimeout(resolve, ms * (0.5 + Math.random())));
}

/**
 * Replaces EventSource, which cannot send a token in a header, hides the reason for a rejection,
 * and does not detect a stalled connection.
 * @param {ReadableStream<Bytes>} body
 * @param {(event: StreamEvent) => void} take
 * @param {() => void} alive
 */
async function readEvents(body, take, alive) {
	const reader = body.pipeThrough(new TextDecoderStream()).getReader();
	/** @type {StreamEvent} */
	let event = { type: "message", data: [] };
	let rest = "";

	for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
		const lines = (rest + chunk.value).split("\n");

		alive();
		rest = lines.pop() || "";
		for (const line of lines) {
			const value = line.slice(line.indexOf(": ") + 2);

			if (line.startsWith("data: ")) {
				event.data.push(value);
			} else if (line.startsWith("id: ")) {
				event.id = value;
			} else if (line.startsWith("event: ")) {
				event.type = value;
			} else if (line.startsWith("topic: ")) {
				event.topic = value;
			} else if (!line) {
				take(event);
				event = { type: "message", data: [] };
			}
		}
	}
}

/**
 * @param {unknown} error
 * @returns {error is RingError}
 */
function isDenial(error) {
	return error instanceof RingError && error.status === 403;
}

/** The current ticket. Only the gateway decides when it has expired: a page's clock may be wrong. */
class Tickets {
	/** @param {TicketSource} source */
	constructor(source) {
		this.source = source;
		this.renewable = typeof source === "function";
		/** @type {Promise<string> | null} */
		this.current = null;
	}

	/** Concurrent requests share one call of the source. */
	get() {
		this.current = this.current || this.obtain();
		return this.current;
	}

	async obtain() {
		const ticket = typeof this.source === "function" ? await this.source() : this.source;

		if (typeof ticket !== "string" || !ticket)
			throw new TypeError('"ticket" must be a string, or a function that resolves with one');
		return ticket.trim();
	}

	/** @param {Promise<string> | null | undefined} ticket - ignored if it was replaced already */
	discard(ticket) {
		if (ticket === this.current)
			this.current = null;
	}
}

/**
 * Like `promise`, but rejects as soon as `signal` is aborted.
 * @template T
 * @param {Promise<T>} promise
 * @param {AbortSignal | null | undefined} signal
 * @returns {Promise<T>}
 */
function abortable(promise, signal) {
	return new Promise((resolve, reject) => {
		const abort = () => reject(signal?.reason);

		if (signal?.aborted)
			abort();
		signal?.addEventListener("abort", abort);
		promise.then(resolve, reject).finally(() => signal?.removeEventListener("abort", abort));
	});
}

/** The HTTP requests of one member or lock */
class Gateway {
	/**
	 * @param {string} ring
	 * @param {Options} options
	 */
	constructor(ring, { url, token, ticket }) {
		const base = url ? new URL(url, location.href) : new URL(".", import.meta.url);

		this.url = `${base.href.replace(/\/$/, "")}/${encodeURIComponent(ring)}/`;
		this.headers = { "X-Requested-With": "dmring", ...token && { "X-Dmring-Token": token } };
		this.tickets = ticket === undefined ? null : new Tickets(ticket);
		this.changes = 0;
	}

	/**
	 * @param {string} path
	 * @param {RequestInit} init
	 * @param {Promise<string>} [ticket]
	 */
	async fetch(path, init, ticket) {
		const headers = new Headers(this.headers);

		new Headers(init.headers).forEach((value, name) => headers.set(name, value));
		try {
			if (ticket)
				headers.set("X-Dmring-Ticket", await abortable(ticket, init.signal));
		} catch (error) {
			// the source has failed, or may never answer
			this.tickets?.discard(ticket);
			throw error;
		}
		return fetch(this.url + path, { cache: "no-store", ...init, headers });
	}

	/**
	 * A request whose ticket the gateway rejects has not run, so it is repeated with a new ticket.
	 * @param {string} path - relative to the ring's URL
	 * @param {RequestInit} [init]
	 */
	async request(path, init = {}) {
		const ticket = this.tickets?.get();
		let response = await this.fetch(path, init, ticket);

		if (this.tickets?.renewable && response.status === 401 &&
		    response.headers.get("WWW-Authenticate") === "Dmring-Ticket") {
			this.tickets.discard(ticket);
			response = await this.fetch(path, init, this.tickets.get());
		}
		if (!response.ok)
			throw await errorOf(response);
		return response;
	}

	/**
	 * Sends a command to the process that holds the page's stream, through any gateway.
	 * Commands are idempotent, but only within that process.
	 * @param {Session} session
	 * @param {object} args
	 * @param {Bytes[]} [data]
	 */
	async command(session, args, data = []) {
		const body = new Blob([JSON.stringify({ page: session.page, ...args }), "\n", ...data]);
		const signal = AbortSignal.timeout(COMMAND_TIMEOUT_MS);

		for (let failures = 0; ; failures++) {
			try {
				const response = await this.request(`${session.gateway}/`, { method: "POST", body, signal });

				return await response.text();
			} catch (error) {
				if (signal.aborted)
					throw new DOMException(failures ? `${NO_ANSWER}; check the network` :
						`${NO_ANSWER}; ${CONNECTION_LIMIT}`, "TimeoutError");
				if (error instanceof RingError && (error.status < 500 || failures))
					throw error;
				await backOff(failures);
			}
		}
	}

	/**
	 * Sends a command that changes the page's state; one at a time. Its number lets the gateway
	 * reject a delayed copy.
	 * @param {Session} session
	 * @param {object} args
	 * @param {Bytes[]} [data]
	 */
	change(session, args, data) {
		return this.command(session, { ...args, change: ++this.changes }, data);
	}
}

/** Sends messages in order, in batches of whatever has queued up */
class Outbox {
	/**
	 * @param {Gateway} gateway
	 * @param {() => Promise<Session>} session
	 * @param {() => void} checkAttached - throws if the page is detached
	 */
	constructor(gateway, session, checkAttached) {
		this.gateway = gateway;
		this.session = session;
		this.checkAttached = checkAttached;
		this.sender = crypto.getRandomValues(new Uint32Array(3)).join("-");
		this.first = 0;	// sequence number of queue[0]
		this.batches = 0;	// number of the last batch; the gateway runs each number once
		/** @type {Outgoing[]} */
		this.queue = [];
		this.running = false;
		/** @type {Promise<void> | null} Resolves when all messages are in the queue */
		this.reading = null;
	}

	/**
	 * A message that must be read first, such as a Blob, delays the later ones.
	 * @param {Bytes} topic
	 * @param {unknown} data
	 * @param {Pending} pending
	 */
	add(topic, data, pending) {
		const bytes = bytesOf(data);

		if (!this.reading && bytes instanceof Uint8Array) {
			this.enqueue({ topic, bytes, ...pending });
			return;
		}
		const reading = this.reading = Promise.resolve(this.reading).then(async () => {
			this.enqueue({ topic, bytes: bytes instanceof Uint8Array ? bytes : await bytes(), ...pending });
		}).catch(pending.reject).then(() => {
			if (this.reading === reading)
				this.reading = null;
		});
	}

	/** @param {Outgoing} message */
	enqueue(message) {
		this.queue.push(message);
		if (!this.running)
			this.run();
	}

	async run() {
		this.running = true;
		while (this.queue.length) {
			const waiting = this.queue.length;

			await this.session().then(session => this.sendNext(session), error => this.fail(waiting, error));
		}
		this.running = false;
	}

	/** @param {Session} session */
	async sendNext(session) {
		const batch = this.batch(session.max);

		try {
			await (batch.length ? this.sendBatch(session, batch) : this.sendLarge());
		} catch (error) {
			if (isDenial(error) && batch.length > 1)
				await this.sendSingly(session, batch.length);
			else
				this.fail(batch.length || 1, error);
		}
	}

	/**
	 * One denied topic fails a whole batch, but must not fail the other messages. An earlier copy of
	 * the batch may have run, and only the process of the same session can detect the duplicates.
	 * Any other error fails the rest at once, because that process does not remember them for long.
	 * @param {Session} session
	 * @param {number} count
	 */
	async sendSingly(session, count) {
		const end = this.first + count;

		while (this.first < end) {
			try {
				this.checkAttached();
				await this.sendBatch(session, this.queue.slice(0, 1));
			} catch (error) {
				this.fail(isDenial(error) ? 1 : end - this.first, error);
			}
		}
	}

	/**
	 * @param {number} count
	 * @param {unknown} error
	 */
	fail(count, error) {
		this.take(count).forEach(message => message.reject(error));
	}

	/** @param {number} count */
	take(count) {
		this.first += count;
		return this.queue.splice(0, count);
	}

	/**
	 * Either all messages of a batch have a topic, or none.
	 * @param {number} max - bytes
	 */
	batch(max) {
		let space = max - BATCH_BYTES;
		const end = this.queue.findIndex(({ bytes, topic }) =>
			!topic.length !== !this.queue[0].topic.length ||
			(space -= topic.length + bytes.length + LENGTH_BYTES) < 0);

		return this.queue.slice(0, end < 0 ? undefined : end);
	}

	/**
	 * The gateway accepts as many messages as fit into the ring, and returns the next number.
	 * @param {Session} session
	 * @param {Message[]} batch
	 */
	async sendBatch(session, batch) {
		const { sender, first } = this;
		const lengths = batch.map(({ bytes, topic }) => topic.length + bytes.length);
		const topics = batch.map(({ topic }) => topic.length);
		const operation = topics[0] ? { op: "publish", topics } : { op: "send" };
		const args = { sender, batch: ++this.batches, first, lengths, ...operation };
		const data = batch.flatMap(({ bytes, topic }) => [topic, bytes]);
		const accepted = Number(await this.gateway.command(session, args, data)) - first;

		if (accepted > 0)
			this.take(accepted).forEach(message => message.resolve());
		else
			await backOff(0);
	}

	async sendLarge() {
		const { bytes, topic } = this.queue[0];

		await this.gateway.request(topic.length ? `?topic=${toPercent(topic)}` : "",
			{ method: "POST", body: bytes });
		this.take(1)[0].resolve();
	}
}

/** A page's subscriptions. Each has a key, which is its query parameter for the gateway. */
class Subscriptions {
	constructor() {
		/** @type {Map<string, Set<{subscriber: Subscriber}>>} */
		this.byKey = new Map();
	}

	/**
	 * @param {Bytes} topic
	 * @param {boolean} prefix
	 */
	static key(topic, prefix) {
		return `${prefix ? "prefix" : "topic"}=${toPercent(topic)}`;
	}

	/** @param {string} key */
	static parse(key) {
		const [kind, topic] = key.split("=");

		return { topic: textIfValid(fromPercent(topic)), prefix: kind === "prefix" };
	}

	/**
	 * Returns a function that removes the subscriber.
	 * @param {string} key
	 * @param {Subscriber} subscriber
	 */
	add(key, subscriber) {
		const all = this.byKey.get(key) || new Set(), entry = { subscriber };

		if (!all.size && this.byKey.size === SUBSCRIPTIONS_MAX)
			throw new RangeError(`a page may have ${SUBSCRIPTIONS_MAX} subscriptions; use prefixes`);
		this.byKey.set(key, all.add(entry));
		return () => {
			if (all.delete(entry) && !all.size)
				this.byKey.delete(key);
		};
	}

	/**
	 * As with events, a subscriber's exception does not affect the others.
	 * @param {Bytes} topic
	 * @param {Data} data
	 */
	deliver(topic, data) {
		const keys = [Subscriptions.key(topic, false)], whole = Subscriptions.key(topic, true);

		for (let cut = 0; cut <= topic.length; cut++)
			keys.push(whole.slice(0, whole.length - "%00".length * cut));
		for (const { subscriber } of keys.flatMap(key => [...this.byKey.get(key) || []])) {
			try {
				subscriber(data, textIfValid(topic));
			} catch (error) {
				reportError(error);
			}
		}
	}

	/**
	 * Removes all subscribers of `key`. Returns false if there were none.
	 * @param {string} key
	 */
	drop(key) {
		this.byKey.get(key)?.clear();
		return this.byKey.delete(key);
	}

	/** @param {number} max - bytes of each group's query string */
	groups(max) {
		/** @type {string[][]} */
		const groups = [];
		let space = 0;

		for (const key of this.byKey.keys()) {
			if (key.length >= space) {
				groups.push([]);
				space = max;
			}
			groups[groups.length - 1].push(key);
			space -= key.length + 1;
		}
		return groups;
	}
}

class Ring {
	/**
	 * @param {string} name
	 * @param {Options} options
	 */
	constructor(name, options) {
		this._gateway = new Gateway(name, options);
		this._outbox = new Outbox(this._gateway, async () =>
			(lifecycle.frozen && this._beforeFreeze) || this._connected(), () => this._checkAttached());
		this._binary = options.binary;
		this._events = new EventTarget();
		this._stream = new AbortController();
		this._detached = false;
		this._lastId = "";
		/** @type {Session | null} */
		this._session = null;
		/** @type {Session | null} Messages need no stream, so a "pagehide" handler can still send. */
		this._beforeFreeze = null;
		/** @type {Map<string, Server>} */
		this._servers = new Map();
		this._subscriptions = new Subscriptions();
		this._paused = false;	// the stream waits until the subscriptions are restored
		/** @type {object | null} */
		this._status = null;
		/** @type {Promise<unknown>} Serialises changes of subscriptions, services and status */
		this._changes = Promise.resolve();
	}

	/**
	 * "message" (Data), "missed" ({count}), "view" ({view, quorum}), "open", "error" (Error),
	 * "denied" ({topic, prefix, why})
	 * @param {string} type
	 * @param {(what: any) => void} handler
	 * @returns {() => void} removes the handler
	 */
	on(type, handler) {
		/** @param {Event} event */
		const listener = event => handler(/** @type {CustomEvent} */ (event).detail);

		this._events.addEventListener(type, listener);
		return () => this._events.removeEventListener(type, listener);
	}

	/**
	 * Broadcasts a message. Resolves when it can no longer be lost. If the promise is rejected, the
	 * message may still have been sent.
	 * @param {unknown} data
	 * @returns {Promise<void>}
	 */
	send(data) {
		return new Promise((resolve, reject) => {
			this._outbox.add(new Uint8Array(), data, { resolve, reject });
		});
	}

	/**
	 * Like send(), but only the subscribers of `topic` receive the message.
	 * @param {Data} topic
	 * @param {unknown} data
	 * @returns {Promise<void>}
	 */
	publish(topic, data) {
		return new Promise((resolve, reject) => {
			this._outbox.add(topicBytes(topic), data, { resolve, reject });
		});
	}

	/**
	 * Calls `subscriber` for each message on `topic` that is published after this has resolved.
	 * @param {Data} topic
	 * @param {Subscriber} subscriber
	 * @param {{prefix?: boolean}} [options] - `prefix`: all topics that start with `topic`
	 * @returns {Promise<() => Promise<void>>} resolves with a function that unsubscribes
	 */
	async subscribe(topic, subscriber, options = {}) {
		const { prefix = false } = checkOptions(options, ["prefix"]);
		const key = Subscriptions.key(topicBytes(topic, prefix ? 0 : 1), prefix);
		// a message may overtake the response to the command
		const remove = this._subscriptions.add(key, subscriber);
		const update = () => this._change(async session => {
			const op = this._subscriptions.byKey.has(key) ? "subscribe" : "unsubscribe";

			await this._gateway.change(session, { op }, [encoder.encode(key)]);
		});

		await update().catch(error => {
			remove();
			throw error;
		});
		return async () => {
			remove();
			await update();
		};
	}

	/**
	 * Resolves with the reply of one server.
	 * @param {string} service
	 * @param {unknown} [data]
	 * @param {RequestInit & {path?: string}} [init] - for an application; the default is "POST /"
	 */
	async call(service, data, { path = "/", ...init } = {}) {
		const url = encodeURIComponent(service) + path.replace(/^\/?/, "/");
		const response = await this._gateway.request(url, await withBody(data, init));

		return this._data(new Uint8Array(await response.arrayBuffer()));
	}

	/**
	 * Serves requests while the page is attached. If `server` throws, the request is rejected.
	 * If the promise is rejected, the page serves what it served before.
	 * @param {string} service
	 * @param {Server} server
	 */
	offer(service, server) {
		return this._change(async session => {
			await this._gateway.change(session, { op: "offer", service });
			this._servers.set(service, server);
		}).catch(async error => {
			if (!isDenial(error))
				await this._change(session => this._rollBackOffer(session, service));
			throw error;
		});
	}

	/** @param {string} service */
	withdraw(service) {
		return this._change(async session => {
			await this._gateway.change(session, { op: "withdraw", service });
			this._servers.delete(service);
		});
	}

	/**
	 * Sets this member's status. Without arguments, resolves with the ring's status ("?status").
	 * @param {string} [text]
	 * @param {{state?: number, progress?: number}} [numbers]
	 */
	async status(text, numbers) {
		if (text === undefined)
			return (await this._gateway.request("?status")).json();

		checkOptions(numbers ?? {}, ["state", "progress"]);
		return this._change(async session => {
			const args = { ...numbers, op: "status", text: String(text) };

			await this._gateway.change(session, args);
			this._status = args;
		});
	}

	/**
	 * Replaces the ticket before it expires, for example to get more rights. No message is lost.
	 * Later operations use the new ticket.
	 */
	async refresh() {
		const { tickets } = this._gateway;

		if (!tickets?.renewable)
			throw new TypeError('refresh() needs a function as the option "ticket"');
		await this._change(async () => {
			const ticket = await tickets.obtain();

			tickets.current = Promise.resolve(ticket);
			this._session = null;
			this._stream.abort(NEW_TICKET);
		});
	}

	/** Leaves the ring. Queued messages that are not yet in flight are rejected. */
	detach() {
		this._detached = true;
		this._beforeFreeze = null;
		this._stream.abort();
		this._emit("detached");
	}

	/**
	 * @param {string} type
	 * @param {unknown} [detail]
	 */
	_emit(type, detail) {
		this._events.dispatchEvent(new CustomEvent(type, { detail }));
	}

	/**
	 * Resolves with the detail of the first event of these types.
	 * @param {string[]} types
	 */
	_next(...types) {
		return new Promise(resolve => {
			/** @type {(() => void)[]} */
			const offs = types.map(type => this.on(type, what => {
				offs.forEach(off => off());
				resolve(what);
			}));
		});
	}

	/** @param {Bytes} bytes */
	_data(bytes) {
		return this._binary ? bytes : textIfValid(bytes);
	}

	_checkAttached() {
		if (this._detached)
			throw new Error("the page is detached from the ring");
	}

	async _connected() {
		for (;;) {
			this._checkAttached();
			if (this._session)
				return this._session;
			await this._next("open", "detached");
		}
	}

	/**
	 * A change that fails because the stream broke is retried on the next stream.
	 * @param {(session: Session) => Promise<void>} change
	 */
	_change(change) {
		const done = this._changes.then(async () => {
			for (;;) {
				const session = await this._connected();

				try {
					return await change(session);
				} catch (error) {
					if (session === this._session)
						throw error;
				}
			}
		});

		this._changes = Promise.allSettled([done]);
		return done;
	}

	/**
	 * A failed offer may have run, or may still arrive. The page would then reject its share of the
	 * requests. If the withdrawal fails too, the end of the stream removes the offer.
	 * @param {Session} session
	 * @param {string} service
	 */
	async _rollBackOffer(session, service) {
		if (this._servers.has(service))
			return;

		try {
			await this._gateway.change(session, { op: "withdraw", service });
		} catch (error) {
			if (session === this._session)
				this._stream.abort(error);
		}
	}

	/**
	 * Restores subscriptions. Those that a new ticket no longer allows end with a "denied" event.
	 * @param {Session} session
	 * @param {string[]} keys
	 */
	async _resubscribe(session, keys) {
		try {
			await this._gateway.change(session, { op: "subscribe" }, [encoder.encode(keys.join("&"))]);
		} catch (error) {
			if (!isDenial(error) || !this._gateway.tickets)
				throw error;
			if (keys.length > 1) {
				await this._resubscribe(session, keys.slice(0, keys.length >> 1));
				await this._resubscribe(session, keys.slice(keys.length >> 1));
			} else if (this._subscriptions.drop(keys[0])) {
				this._emit("denied", { ...Subscriptions.parse(keys[0]), why: error.message });
			}
		}
	}

	/**
	 * A stream that stayed paused would be silent forever, so a failure starts a new one.
	 * @param {Session} session
	 */
	async _resume(session) {
		try {
			for (const keys of this._subscriptions.groups(session.max - COMMAND_BYTES))
				await this._resubscribe(session, keys);
			await this._gateway.change(session, { op: "resume" });
			if (session === this._session)
				this._paused = false;
		} catch (error) {
			if (session === this._session)
				this._stream.abort(error);
			throw error;
		}
	}

	/**
	 * @param {Session} session
	 * @param {Set<string>} restored - the commands that have succeeded in this session, as JSON
	 */
	async _restore(session, restored) {
		if (this._paused)
			await this._resume(session);

		const offers = Array.from(this._servers.keys(), service => ({ op: "offer", service }));
		let failure;

		// one rejected service must not block the others
		for (const args of this._status ? [...offers, this._status] : offers) {
			const command = JSON.stringify(args);

			if (restored.has(command))
				continue;

			try {
				await this._gateway.change(session, args);
				restored.add(command);
			} catch (error) {
				failure = error;
				if (session !== this._session)
					break;
			}
		}
		if (failure)
			throw failure;
	}

	/** A stream may last for days, so the page must not wait for the next one to serve again. */
	async _restoreWithRetries() {
		const session = this._session, restored = new Set();

		for (let failures = 0; session === this._session; failures++) {
			try {
				return await this._change(current =>
					this._restore(current, current === session ? restored : new Set()));
			} catch (error) {
				this._emit("error", error);
				await backOff(failures);
			}
		}
	}

	/**
	 * @param {Session} session
	 * @param {{request: string, service: string, data: string}} event
	 */
	async _serve(session, { request, service, data }) {
		let args = { op: "reply" }, reply;

		try {
			// the request may have overtaken the response to the offer
			await this._changes;
			const server = this._servers.get(service);

			if (!server)
				throw new Error("the page has withdrawn this service");
			const bytes = bytesOf(await server(this._data(fromBase64(data))));

			reply = bytes instanceof Uint8Array ? bytes : await bytes();
			if (reply.length > session.max - COMMAND_BYTES)
				throw new Error(`the page's reply is too large: ${reply.length} bytes`);
		} catch (error) {
			const [details, text] = refusalFor(error);
			const room = session.max - COMMAND_BYTES - encoder.encode(JSON.stringify(details)).length;

			args = { ...details, op: "refuse" };
			reply = cutText(text, Math.min(room, ERROR_TEXT_BYTES));
		}
		if (request !== "0")
			await this._gateway.command(session, { ...args, request }, [reply]);
	}

	/** @param {StreamEvent} event */
	_take({ type, id, topic, data }) {
		const text = data.join("\n");

		this._lastId = id || this._lastId;
		if (!data.length || this._detached)
			return;
		if (type === "message" || type === "binary") {
			const message = type === "binary" ? this._data(fromBase64(text)) :
				this._binary ? encoder.encode(text) : text;

			if (topic)
				this._subscriptions.deliver(fromPercent(topic), message);
			else
				this._emit("message", message);
		} else if (type === "page") {
			this._session = JSON.parse(text);
			this._restoreWithRetries();
			this._emit("open");
		} else if (type === "request" && this._session) {
			this._serve(this._session, JSON.parse(text)).catch(error => this._emit("error", error));
		} else if (type === "end") {
			const { why, expired } = JSON.parse(text);

			throw new RingError(why, expired ? 401 : 503);
		} else {
			this._emit(type, JSON.parse(text));
		}
	}

	/** Runs one connection. Resolves with the error that ended it. */
	async _listen() {
		const stream = this._stream = new AbortController();
		const headers = { "Accept": "text/event-stream", "Last-Event-ID": this._lastId };
		const { tickets } = this._gateway;
		let watchdog = 0, ticket;
		const alive = () => {
			clearTimeout(watchdog);
			watchdog = setTimeout(() => stream.abort(new Error("the gateway stopped responding")),
				SILENCE_MS);
		};

		try {
			alive();
			lifecycle.waiting.add(stream);
			this._paused = this._subscriptions.byKey.size > 0;
			const query = this._paused ? "?page&paused" : "?page";
			const { body } = await this._gateway.request(query, { headers, signal: stream.signal });

			ticket = tickets?.current;
			if (body)
				await readEvents(body, event => stream.signal.aborted || this._take(event), alive);
			return new Error("the gateway closed the event stream");
		} catch (error) {
			if (!ticket || !tickets?.renewable || !(error instanceof RingError) || error.status !== 401)
				return stream.signal.reason ?? error;
			tickets.discard(ticket);
			return NEW_TICKET;
		} finally {
			lifecycle.waiting.delete(stream);
			clearTimeout(watchdog);
			stream.abort();
		}
	}

	async _run() {
		for (let failures = 0; ; await backOff(failures)) {
			await lifecycle.running();
			if (this._detached)
				return;
			const error = await this._listen(), planned = error === FROZEN || error === NEW_TICKET;

			failures = planned || (this._session && !this._paused) ? 0 : failures + 1;
			this._beforeFreeze = error === FROZEN ? this._session : null;
			this._session = null;
			if (!this._detached && !planned)
				this._emit("error", error);
			// a fixed ticket never becomes valid again
			if (this._gateway.tickets?.renewable === false && error instanceof RingError && error.status === 401)
				this.detach();
		}
	}
}

/**
 * Joins a ring, or rejects with the reason. After joining, it reconnects automatically.
 * @param {string} name
 * @param {Options} [options] - `url` names the gateway if this module was loaded from elsewhere
 */
export async function attach(name, options = {}) {
	const ring = new Ring(name, checkOptions(options, GATEWAY_OPTIONS));
	const first = ring._next("open", "error");

	ring._run();
	const error = await first;

	if (!error)
		return ring;
	ring.detach();
	throw error;
}

/** A lock in a table. It is renewed four times per `ttl`, and given up a quarter before its end. */
class Lock {
	/**
	 * @param {Gateway} gateway
	 * @param {string} key
	 * @param {number} ttl - seconds
	 * @param {Lock[]} outer - locks of the same table, which guard this one's writes too
	 */
	constructor(gateway, key, ttl, outer) {
		this._gateway = gateway;
		this._key = key;
		/** @type {Lock[]} */
		this._guards = [...outer, this];
		this._path = `?table/${encodeURIComponent(key)}&`;
		this._ttl = ttl;
		this._quarterMs = ttl * 250;
		this._end = new AbortController();
		this._until = { monotonic: 0, date: 0 };	// the monotonic clock may stop during sleep
		this._timer = 0;
		this._renewals = 0;
		/** The fencing token */
		this.token = 0;
		/** Aborted when the work must stop */
		this.signal = this._end.signal;
	}

	/** Unlike `signal`, this does not depend on timers, which a browser may delay. */
	get held() {
		if (performance.now() >= this._until.monotonic || Date.now() >= this._until.date)
			this._expire();
		return !this.signal.aborted;
	}

	/**
	 * Writes an entry. Like all writes of a lock, it is rejected with status 412 if that is lost.
	 * @param {string} key
	 * @param {BodyInit} value
	 * @param {{ttl?: number}} [options] - seconds
	 */
	async put(key, value, options = {}) {
		const { ttl } = checkOptions(options, ["ttl"]);
		const expiry = ttl === undefined ? "" : `&ttl=${ttl}`;

		await this._write("PUT", `/${encodeURIComponent(key)}${expiry}`, value);
	}

	/**
	 * Deletes an entry, if it exists.
	 * @param {string} key
	 */
	async delete(key) {
		await this.transact([{ op: "del", key }]);
	}

	/** @param {string} prefix */
	async deletePrefix(prefix) {
		await this._write("DELETE", `&prefix=${encodeURIComponent(prefix)}`);
	}

	/**
	 * Runs a list of operations as one transaction, and returns the gateway's response.
	 * @param {object[]} ops - see ringapp-table(7)
	 */
	async transact(ops) {
		return (await this._write("POST", "", JSON.stringify(ops))).json();
	}

	/**
	 * Changes the description of the holder in the lock's value.
	 * @param {string} holder - not empty
	 */
	async update(holder) {
		await this._request(`renew=${this.token}`, { body: holder });
	}

	/**
	 * A write is not aborted with the lock, because its outcome would then be unknown.
	 * @param {string} method
	 * @param {string} target - follows "?table"
	 * @param {BodyInit} [body]
	 */
	_write(method, target, body) {
		const lost = this._guards.find(lock => !lock.held);
		const held = this._guards.map(lock => `&held=${lock.token}:${encodeURIComponent(lock._key)}`);

		if (lost)
			throw new RingError(`cannot write: ${lost.signal.reason.message}`, 412);
		return this._gateway.request(`?table${target}${held.join("")}`, { method, body });
	}

	_expire() {
		this._end.abort(new Error("the lock is lost: it could not be renewed in time"));
	}

	/**
	 * The gateway's promise counts from the time of the request.
	 * @param {string} query
	 * @param {RequestInit} [more]
	 */
	async _request(query, more) {
		const monotonic = performance.now(), date = Date.now();
		const init = { method: "POST", signal: this.signal, ...more };
		const { token, held } = await (await this._gateway.request(this._path + query, init)).json();
		const ms = held * 1000 - this._quarterMs;

		this.token = token;
		if (monotonic + ms <= this._until.monotonic)
			return;
		this._until = { monotonic: monotonic + ms, date: date + ms };
		clearTimeout(this._timer);
		this._timer = setTimeout(() => this._expire(), monotonic + ms - performance.now());
	}

	/**
	 * @param {number} wait - seconds
	 * @param {string} holder
	 */
	async _acquire(wait, holder) {
		const end = performance.now() + wait * 1000;

		while (!this.token) {
			await lifecycle.running();
			const left = Math.min(Math.max(end - performance.now(), 0) / 1000, LOCK_WAIT_S);
			const query = `lock&ttl=${this._ttl}&wait=${left.toFixed(3)}`;
			const request = new AbortController();

			lifecycle.waiting.add(request);
			await this._request(query, { body: holder, signal: request.signal }).catch(error => {
				if (!request.signal.aborted && (error.status !== 409 || left < LOCK_WAIT_S))
					throw error;
			}).finally(() => lifecycle.waiting.delete(request));
		}
		this._renewals = setInterval(() => this._renew(), this._quarterMs);
	}

	/** After another error, the next renewal may still come in time. */
	_renew() {
		this._request(`renew=${this.token}`).catch(error => {
			if (error.status === 412)
				this._end.abort(error);
		});
	}

	/** If the request fails, the lock expires by itself. */
	async _release() {
		const init = { method: "POST", signal: AbortSignal.timeout(Math.ceil(this._quarterMs)) };

		this._end.abort(new Error("the lock was released"));
		clearInterval(this._renewals);
		clearTimeout(this._timer);
		await Promise.allSettled([this._gateway.request(`${this._path}unlock=${this.token}`, init)]);
	}
}

/**
 * Waits for a lock, runs `work`, and releases the lock. Rejects if the lock was lost meanwhile.
 * @template T
 * @param {string} table
 * @param {string} key
 * @param {(lock: Lock) => T | Promise<T>} work
 * @param {Options & {ttl?: number, wait?: number, holder?: string, within?: Lock}} [options] -
 * times in seconds
 */
export async function withLock(table, key, work, options = {}) {
	const { ttl = 10, wait = Infinity, holder = "", within } =
		checkOptions(options, [...GATEWAY_OPTIONS, "ttl", "wait", "holder", "within"]);
	const lock = new Lock(new Gateway(table, options), key, ttl, within?._guards ?? []);

	await lock._acquire(wait, holder);
	try {
		const result = lock.held ? await work(lock) : undefined;

		if (!lock.held)
			throw lock.signal.reason;
		return /** @type {T} */ (result);
	} finally {
		await lock._release();
	}
}
