// SPDX-License-Identifier: GPL-2.0-only
// The conformance driver for Node.js. ../README.md describes its protocol.
import { AsyncLocalStorage } from 'node:async_hooks';
import { Buffer } from 'node:buffer';
import process from 'node:process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import {
	ApplicationError, CallNotExecuted, CallOutcomeUnknown, GapError, HandlerError, connect,
} from '../../../../ulib/node/lib/index.cjs';
import { tableErrorKind, tableOperations } from './tables.mjs';
import { cacheOperations } from './caches.mjs';

const POLL_MS = 20;
const KINDS = { not_executed: CallNotExecuted, unknown: CallOutcomeUnknown, handler: HandlerError };

const variable = new AsyncLocalStorage();
/** Rings, subscriptions and abort controllers, by the ID of their command */
const objects = new Map();
const tasks = new Map();

const print = (line) => process.stdout.write(`${JSON.stringify(line)}\n`);
const bytes = (base64) => Buffer.from(base64 ?? '', 'base64');
const topicOf = ({ topic }) => typeof topic === 'string' ? bytes(topic) : null;
const limitsOf = ({ timeout }) => ({ timeout: timeout ?? undefined });
const headersOf = ({ headers }) => headers ?? undefined;
const contentOf = ({ data, headers }, head) =>
	({ data: data.toString('base64', 0, head || data.length), headers });
const log = (text, error) => print({ event: 'log', text: `${text} ${error ?? ''}` });

function describe(error) {
	const kind = Object.keys(KINDS).find((name) => error instanceof KINDS[name]) ??
		tableErrorKind(error);

	return {
		text: error.errno ? String(error) : `${error} (${error.code})`, errno: -error.errno || 0, kind,
		code: error.errno ? '' : error.code, reason: error.message, headers: error.headers,
		application: error instanceof ApplicationError,
	};
}

class Task {
	static #count = 0;
	number = ++Task.#count;
	#commands = [];
	#wake = () => {};

	constructor() {
		tasks.set(this.number, this);
	}

	add(command) {
		this.#commands.push(command);
		this.#wake();
	}

	/** Executes commands until "return". The result is that of a handler. */
	async run() {
		for (;;) {
			while (this.#commands.length === 0)
				await new Promise((resolve) => { this.#wake = resolve; });

			const command = this.#commands.shift();
			if (command.op === 'return')
				return this.#end(command);

			if (command.op === 'set') {
				variable.enterWith(command.value);
				print({ id: command.id });
			} else {
				this.lastError = await execute(command, this) ?? this.lastError;
			}
		}
	}

	#end(command) {
		print({ id: command.id });
		tasks.delete(this.number);

		if (command.rethrow)
			throw this.lastError;
		if (command.code)
			throw new ApplicationError(command.code, command.fail, { headers: headersOf(command) });
		if (command.fail)
			throw Object.assign(new Error(command.fail), command.errno && { errno: -command.errno });
		return { data: bytes(command.data), headers: headersOf(command) };
	}
}

/** Returns a handler that prints the event of `eventOf`, and is a task the first `hold` times. */
function handlerFor({ id, hold = 0, skip = 0, expire }, eventOf) {
	if (expire)
		return ({ signal }) => sleep(2 ** 30, undefined, { signal });

	return (received) => {
		const task = skip-- <= 0 && hold-- > 0 ? new Task() : undefined;

		print({
			...eventOf(received), source: id, sender: received.sender, context: variable.getStore(),
			topic: received.rawTopic?.toString('base64'), task: task?.number,
		});
		return task ? task.run() : received;
	};
}

async function poll(subscription, handler, onGap) {
	for (;;) {
		try {
			const { done, value } = await subscription.next({ timeout: POLL_MS });
			if (done)
				return;
			await handler(value);
		} catch (error) {
			if (error instanceof GapError)
				onGap();
			else if (error.code !== 'ETIMEDOUT')
				log('the loop has failed', error);
		}
	}
}

async function subscribeOne(ring, command, topic, handler) {
	const onGap = () => print({ event: 'gap', source: command.id });
	const options = { prefix: command.prefix, ...limitsOf(command) };
	if (command.manual)
		return ring.subscribe(topic, options);
	if (!command.poll)
		return ring.subscribe(topic, handler, { ...options, onGap });

	const subscription = await ring.subscribe(topic, options);
	poll(subscription, handler, onGap);
	return subscription;
}

const OPERATIONS = {
	...tableOperations({ Task, objects, print, log, describe }),

	...cacheOperations(objects, log),
	ping() {},

	async connect(command) {
		objects.set(command.id, await connect(command.ring, {
			...limitsOf(command), lazy: command.lazy, noEcho: command.no_echo,
			sendOnly: command.send_only, lossy: command.lossy, private: command.private,
			maxRequests: command.max_requests, backlog: command.backlog,
			confirms: command.confirms, closeTimeout: command.close_timeout,
			logger: { warn: log, error: log },
		}));

		for (const [name, quorum] of command.watch ? [['quorum', true], ['noQuorum', false]] : [])
			objects.get(command.id).on(name, () => print({ event: 'state', source: command.id, quorum }));
	},

	state(command, ring, result) {
		result.connected = ring.connected;
		result.quorum = ring.hasQuorum();
		result.reconnects = ring.reconnects;
	},

	async publish(command, ring, result) {
		const { count, size = 0, confirm } = command;
		const options = { ...limitsOf(command), headers: headersOf(command), confirm };

		for (result.sent = 0; result.sent < (count || 1); result.sent++) {
			const data = count ? String(result.sent).padEnd(size) : bytes(command.data);
			await ring.publish(topicOf(command), data, options);
		}
	},

	async subscribe(command, ring) {
		const topic = topicOf(command);
		const topics = !command.count ? [topic] : Array.from({ length: command.count },
			(_, i) => Buffer.concat([topic, Buffer.from(String(i))]));
		const handler = handlerFor(command,
			(message) => ({ event: 'message', ...contentOf(message, command.head) }));

		objects.set(command.id,
			await Promise.all(topics.map((each) => subscribeOne(ring, command, each, handler))));
	},

	unsubscribe({ target }) {
		for (const subscription of objects.get(target))
			subscription.unsubscribe();
	},

	async serve(command, ring) {
		// JSON has null for Infinity.
		await ring.serve(command.service, handlerFor(command,
			(request) => ({ event: 'request', ...contentOf(request), left: request.timeLeft() })),
		{ maxRequests: command.max_requests });
	},

	async call(command, ring, result) {
		const controller = command.cancellable ? new AbortController() : undefined;
		if (controller)
			objects.set(command.id, controller);

		Object.assign(result, contentOf(await ring.call(command.service, bytes(command.data), {
			...limitsOf(command), headers: headersOf(command), signal: controller?.signal,
			idempotent: command.idempotent, oneWay: command.one_way, each: command.each,
			pipelined: command.pipelined,
		})));
	},

	cancel: ({ target }) => objects.get(target).abort(),
	async next({ target }, ring, result) {
		result.data = (await objects.get(target)[0].next()).value.data.toString('base64');
	},

	drain: (command, ring) => ring.drain(limitsOf(command)),
	close: (command, ring) => ring.close(),
	flush: (command, ring, result, task) => task.position.flush(limitsOf(command)),

	begin(command, ring, result) {
		const task = Object.assign(new Task(), { position: ring.mark() });

		result.task = task.number;
		variable.run(undefined, () => task.run());
	},
};

/** Prints the command's result, and returns its error. */
async function execute(command, task) {
	const result = { id: command.id };

	try {
		await OPERATIONS[command.op](command, objects.get(command.conn), result, task);
		print(result);
	} catch (error) {
		print({ ...result, error: describe(error) });
		return error;
	}
}

print({ lacks: {} });
createInterface({ input: process.stdin }).on('close', () => process.exit()).on('line', (line) => {
	const command = JSON.parse(line);

	if (command.in)
		tasks.get(command.in).add(command);
	else
		execute(command);
});
