// SPDX-License-Identifier: LGPL-2.1-or-later
// The interface of the package. tsc checks lib/ against it. All times are in milliseconds.
/// <reference types="node" />
import type { EventEmitter } from 'node:events';

/** A string is sent as UTF-8. The bytes are copied before the method returns. */
export type Data = string | Uint8Array;

/** 1 to 255 bytes, or null for the messages without a topic, which reach all members */
export type Topic = string | Uint8Array | null;

/** Up to 4 KiB. The case of a name matters. */
export type Headers = Readonly<Record<string, string>>;

export interface WaitOptions {
	/** Ends the wait with the code ETIMEDOUT. The default is none, or that of the table. */
	timeout?: number | undefined;
	/** Ends the wait with the code ECANCELED, or ETIMEDOUT for `AbortSignal.timeout()`. */
	signal?: AbortSignal | undefined;
}

export interface Logger {
	/** Changes of the connection's state, and gaps that have no `onGap` */
	warn(text: string): void;
	/** Failures of handlers, and of the connection */
	error(text: string, error: unknown): void;
}

export interface ConnectOptions extends WaitOptions {
	/** Do not wait for the ring or the daemon. Later operations wait instead. */
	lazy?: boolean | undefined;
	/** Do not receive this connection's own messages. */
	noEcho?: boolean | undefined;
	/** Receive no messages. Calls and services still work. */
	sendOnly?: boolean | undefined;
	/** Get a gap instead of slowing any sender. */
	lossy?: boolean | undefined;
	/**
	 * Promise to treat no message as sent until `confirm` or a flush has confirmed it. A crash of
	 * this host then causes no gap elsewhere for this connection's sake, and only those two report a
	 * lost message.
	 */
	confirms?: boolean | undefined;
	/** How long `close()` and the exit of the process wait for confirmations. The default is 5000. */
	closeTimeout?: number | undefined;
	/**
	 * Use a ring that needs no daemon, for tests. Each thread has its own rings, and so has each
	 * test file of Jest or Vitest. With 'process', all threads share the ring.
	 */
	private?: boolean | 'process' | undefined;
	/**
	 * The default of this option of `serve()`, for each service. Without either, a service runs at
	 * most 16 jobs at once, and the limit for its calls grows with the load.
	 */
	maxRequests?: number | undefined;
	/** The library's memory for unread messages, in bytes */
	backlog?: number | undefined;
	/** The default is `console`. */
	logger?: Logger | undefined;
}

export interface PublishOptions extends WaitOptions {
	headers?: Headers | undefined;
	/** Wait until every host has the message, so that it can no longer be lost. */
	confirm?: boolean | undefined;
}

export interface SubscribeOptions extends WaitOptions {
	/** Receive all topics that start with this one, which may then be empty. */
	prefix?: boolean | undefined;
	/**
	 * Runs, and is awaited, where messages may be missing. Without it, a loop throws the GapError,
	 * and a subscription with a handler logs it.
	 */
	onGap?: ((gap: GapError) => unknown) | undefined;
}

export interface ServeOptions extends WaitOptions {
	/**
	 * The most handlers of this service that run at once, up to 1024. Further requests wait for
	 * whichever server is free, and the other services go on. A handler no longer counts after its
	 * deadline. Nor does it hold back a later call of this ring, so a service can call itself.
	 */
	maxRequests?: number | undefined;
}

export interface CallOptions extends WaitOptions {
	headers?: Headers | undefined;
	/**
	 * Repeat the request if its server dies: a job up to three times, and a call once.
	 * A call also survives a reconnect.
	 */
	idempotent?: boolean | undefined;
	/** Want no reply. The result is empty, and comes when the ring has taken the request. */
	oneWay?: boolean | undefined;
	/**
	 * Like `oneWay`, but wait only for buffer space, as `publish()` does. A flush, a drain and
	 * `close()` wait until the ring has taken the job, and reject with ECONNRESET if it was refused.
	 */
	pipelined?: boolean | undefined;
	/** Send a one-way request to every other server of the service. */
	each?: boolean | undefined;
	/** With false, a call from a handler may outlast the deadline of the handler's request. */
	inheritDeadline?: boolean | undefined;
}

/**
 * A reply, or the content of a message or request. The data has an ArrayBuffer of its own, so the
 * program may keep, change and transfer it.
 */
export interface Payload {
	readonly data: Buffer;
	readonly headers: Headers;
	/** The data, decoded as UTF-8 */
	string(): string;
	json<T = unknown>(): T;
}

/** A process, as the kernel or dmring-host knows it in the initial namespaces of its host */
export interface Sender {
	readonly pid: number;
	readonly uid: number;
	readonly gid: number;
	/** The node ID of its host */
	readonly node: number;
}

export interface Message extends Payload {
	/** null unless the ring has the option "identify" */
	readonly sender: Sender | null;
	/** The topic, decoded as UTF-8; null if there is none */
	readonly topic: string | null;
	readonly rawTopic: Buffer | null;
}

export interface Request extends Payload {
	readonly service: string;
	readonly oneWay: boolean;
	/** The topic of the message behind a queue group's job, decoded as UTF-8; otherwise null */
	readonly topic: string | null;
	readonly rawTopic: Buffer | null;
	/** null unless the ring has the option "identify" */
	readonly sender: Sender | null;
	/** Aborts at the deadline, or when the ring is closed, unless the handler has ended. */
	readonly signal: AbortSignal;
	/** The time until the caller stops waiting: 0 after that, or Infinity */
	timeLeft(): number;
}

/** Nothing is an empty reply. An object with further fields is an error; use JSON.stringify(). */
export type Reply = Data | { data: Data; headers?: Headers | undefined } | null | undefined | void;
export type RequestHandler = (request: Request) => Reply | PromiseLike<Reply>;
/** The next message waits for a promise that it returns. */
export type MessageHandler = (message: Message) => unknown;

export interface Subscription extends AsyncDisposable {
	/** Ends the subscription at once, and discards its unread messages. A drain reports those. */
	unsubscribe(): void;
}

/** Leaving a loop unsubscribes. After a GapError or a timeout, the subscription goes on. */
export interface MessageIterator extends Subscription {
	next(options?: WaitOptions): Promise<IteratorResult<Message, undefined>>;
	return(): Promise<IteratorResult<Message, undefined>>;
	[Symbol.asyncIterator](): MessageIterator;
}

export interface Service extends AsyncDisposable {
	/** Stops offering the service. The handler still gets the requests that have arrived. */
	withdraw(options?: WaitOptions): Promise<void>;
}

/** A flush position: a place in the sequence of what a ring has sent */
export interface Mark {
	/**
	 * Waits until all messages since this position are confirmed, whoever has sent them.
	 * ECONNRESET: one of them, or a one-way request, may be lost. It also waits for pipelined jobs.
	 */
	flush(options?: WaitOptions): Promise<void>;
}

export interface RingEvents {
	connect: [];
	disconnect: [reason: DmringError];
	/** This host is cut off from the majority. The code is ENOLINK. */
	noQuorum: [reason: DmringError];
	/** It has a quorum again. */
	quorum: [];
	close: [error: DmringError | undefined];
}

/**
 * A connection. It survives outages, and keeps the process alive until it is closed. If the process
 * exits first, it waits for the confirmations. A failure is then logged, and an exit code of 0
 * becomes 1.
 */
export interface Ring extends EventEmitter<RingEvents>, AsyncDisposable {
	readonly name: string;
	readonly connected: boolean;
	readonly reconnects: number;
	/** Resolves when the ring is closed, with the error that has ended it, if any. */
	readonly closed: Promise<DmringError | undefined>;

	/** False while this host is cut off or disconnected, and if that is unknown */
	hasQuorum(): boolean;
	waitConnected(options?: WaitOptions): Promise<void>;

	/**
	 * Waits for buffer space. Messages keep the order of the calls.
	 * ECONNRESET: earlier messages may be lost. Without `confirm`, this one was then not sent.
	 */
	publish(topic: Topic, data?: Data, options?: PublishOptions): Promise<void>;
	mark(): Mark;

	/** Resolves when the subscription is in effect. `timeout` and `signal` limit only that wait. */
	subscribe(topic: Topic, handler: MessageHandler, options?: SubscribeOptions):
		Promise<Subscription>;
	subscribe(topic: Topic, options?: SubscribeOptions): Promise<MessageIterator>;

	/** Rejects with a CallError. The server sees `timeout` as its deadline. */
	call(service: string, data?: Data, options?: CallOptions): Promise<Payload>;
	/**
	 * Resolves when callers on all hosts find the service, whose name has up to 127 bytes. That
	 * takes a lap of the ring, which concurrent calls share.
	 *
	 * Handlers run concurrently. For an expected answer, throw an ApplicationError. Any other
	 * exception is logged, and the caller gets a HandlerError.
	 */
	serve(service: string, handler: RequestHandler, options?: ServeOptions): Promise<Service>;

	/**
	 * Withdraws all services, finishes what has arrived, confirms all messages, and closes. After
	 * `timeout` (30 s) or `signal`, it closes and rejects. The timeout names what is unfinished.
	 * ENOMSG: messages are unread, because their subscription has ended or their reader has left.
	 *
	 * If a handler calls it and still runs 100 ms later, it resolves then; `closed` tells the rest.
	 */
	drain(options?: WaitOptions): Promise<void>;
	/**
	 * Closes without a drain. Whatever waits fails with ENOTCONN, a drain too, and loops end.
	 *
	 * It waits up to `closeTimeout` until all sent messages are confirmed, and 5 s more for a
	 * stopped daemon. If something may be lost, it logs that and rejects with ECONNRESET or
	 * ETIMEDOUT, unless another method has reported it. The ring is closed in any case.
	 */
	close(): Promise<void>;
}

/** Joins a ring. Unless it is `lazy`, it waits until the ring and the daemon exist. */
export declare function connect(name: string, options?: ConnectOptions): Promise<Ring>;

/**
 * - `gap`: each subscription gets a gap.
 * - `lost-message`: the next message reaches nobody. Subscriptions get a gap, and its sender an error.
 * - `no-quorum`: messages and requests are accepted, but neither delivered nor confirmed.
 * - `recovery`: the quorum returns, and what has waited is delivered.
 */
export type Fault = 'gap' | 'lost-message' | 'no-quorum' | 'recovery';

/** Injects a fault into a private ring. It throws ENOENT if nothing is connected to that ring. */
export declare function inject(name: string, fault: Fault,
	options?: { private?: true | 'process' | undefined }): void;

/**
 * Gives a private ring a queue group, like a `group` line in dmring.conf. Each message with the topic
 * becomes one job for the service. The group and its waiting jobs outlast the ring's connections.
 */
export declare function declarePrivateGroup(name: string, service: string, topic: Topic,
	options?: { prefix?: boolean | undefined, private?: true | 'process' | undefined }): void;

/** Removes the queue groups of a private ring, and discards its waiting jobs. */
export declare function clearPrivateGroups(name: string,
	options?: { private?: true | 'process' | undefined }): void;

/** A number must be an integer. An array is the same key as a tuple in Python. */
export type CacheKey = string | number | bigint | boolean | Uint8Array | null | readonly CacheKey[];

/**
 * Returns the value of a key. Lookups share a load, so it has no caller's signal or deadline. It runs
 * in the first caller's async context. `signal` aborts when the cache is closed.
 */
export type Loader<K, V> = (key: K, options: { signal: AbortSignal }) => V | PromiseLike<V>;

export interface CacheOptions extends Pick<ConnectOptions, 'private' | 'logger'> {
	/** The most entries. The least recently used one makes room. The default is 10000. */
	maxSize?: number | undefined;
	/**
	 * How long a value is used, from the start of its load. This limits the harm of a writer that
	 * dies before it has invalidated. The default is 300000, and Infinity is no limit.
	 */
	ttl?: number | undefined;
	/** How long an invalidation waits, unless it has a timeout of its own. The default is 10000. */
	timeout?: number | undefined;
	/** How long `close()` and the exit of the process wait for invalidations. The default is 5000. */
	closeTimeout?: number | undefined;
}

export interface CacheStats {
	/** Includes the lookups that have shared a load. */
	readonly hits: number;
	readonly misses: number;
	/** The lookups while the entries could not be trusted */
	readonly bypasses: number;
	readonly size: number;
}

/**
 * A bounded cache in each process, whose keys any process on any host can invalidate, in any
 * language. It empties itself where invalidations may be missing. While its host cannot know that it
 * gets all of them, each lookup calls the loader. An idle cache does not keep the process alive.
 */
export declare class Cache<K extends CacheKey, V> implements AsyncDisposable {
	/**
	 * It connects to the ring at its first use. The topic carries the invalidations, so all caches of
	 * the same data have the same one.
	 */
	constructor(ring: string, topic: string, loader: Loader<K, V>, options?: CacheOptions);
	readonly stats: CacheStats;

	/**
	 * The cached value, or the loader's result. Do not modify the value: callers share it.
	 *
	 * Concurrent lookups of a key share one call of the loader, and its error, for the first 5 s of
	 * that call. An error is not stored, and nor is a value whose key was invalidated during the
	 * load. `timeout` and `signal` end only this caller's wait.
	 */
	get(key: K, options?: WaitOptions): Promise<V>;
	/**
	 * Removes the key from all caches with this topic. Commit the change of its value first. No lookup
	 * that starts after this has resolved gets the old value, in any process on any host.
	 *
	 * After a timeout or an abort, this cache has dropped the key, but others may keep it for now.
	 * The invalidation goes on until `close()`, even if the signal had aborted before the call.
	 */
	invalidate(key: K, options?: WaitOptions): Promise<void>;
	invalidateAll(options?: WaitOptions): Promise<void>;
	/**
	 * Leaves the ring, and frees the entries. Lookups then fail with ENOTCONN. It first waits up to
	 * `closeTimeout` for unconfirmed invalidations. If one remains, it logs that and rejects.
	 */
	close(): Promise<void>;
	[Symbol.asyncDispose](): Promise<void>;
}

export interface TableOptions extends WaitOptions, Pick<ConnectOptions, 'logger'> {
	/** For opening, and for each read and write that has none; not for locks. The default is 30 s. */
	timeout?: number | undefined;
	/** If the table is missing, wait for its keepers to create it. */
	create?: boolean | undefined;
	/** If it has no keepers, create it in memory. Such a table can lose commits. */
	memory?: boolean | undefined;
	/** Reads outside of transactions never wait, and may miss recent commits of other handles. */
	localReads?: boolean | undefined;
	/** As for `connect()`. The table is created, and ends with its last handle. */
	private?: ConnectOptions['private'];
}

/** The program may keep and change the data. */
export interface Entry {
	/** The key, decoded as UTF-8 */
	readonly key: string;
	readonly rawKey: Buffer;
	readonly data: Buffer;
	/** That of the commit which wrote it; 0 for a transaction's own write */
	readonly version: number;
	/** The data, decoded as UTF-8 */
	string(): string;
	json<T = unknown>(): T;
}

export interface EntryOptions {
	/** Delete the entry after this time, unless it is written again before. */
	ttl?: number | undefined;
	/** Delete the entry when this handle is closed, dies or loses its quorum. */
	lease?: boolean | undefined;
}

export interface DeleteOptions extends WaitOptions {
	/** Reject with ConditionFailed unless the entry is so. `undefined` is a TypeError. */
	ifVersion?: number | 'absent' | 'present';
}

export interface PutOptions extends DeleteOptions, EntryOptions {}

/** A snapshot plus its own writes. No method waits, and all throw once the function has ended. */
export interface Transaction {
	/** That of the snapshot */
	readonly version: number;
	get(key: Data): Entry | undefined;
	list(prefix?: Data): Entry[];
	ttl(key: Data): number | undefined;
	put(key: Data, value: Data, options?: EntryOptions): void;
	delete(key: Data): void;
}

export interface WatchOptions extends WaitOptions {
	/** Begin after this version, which any host may have seen. The default is the present one. */
	since?: number | undefined;
	/**
	 * Begin with a "reload", unless the watch can resume at `since`. Another one replaces each
	 * HistoryLost, and the watch can begin during an outage.
	 */
	contents?: boolean | undefined;
	/** Runs, and is awaited, when an outage stops the changes for now. By default, that is logged. */
	onStale?: ((reason: Unavailable) => unknown) | undefined;
}

/** Only a "put" has data. After "reload", forget all keys: a put follows for each that exists. */
export interface Change extends Entry {
	readonly type: 'put' | 'delete' | 'reload';
	/** The next change belongs to the same transaction or reload. */
	readonly more: boolean;
}

/** Changes in commit order. Leaving a loop closes it, and so does closing the table. */
export interface Watch extends AsyncDisposable {
	/** All changes up to this version have been returned. Pass it as `since` to resume. */
	readonly version: number;
	next(options?: WaitOptions): Promise<IteratorResult<Change, undefined>>;
	return(): Promise<IteratorResult<Change, undefined>>;
	[Symbol.asyncIterator](): Watch;
	close(): void;
}

export interface LockOptions extends WaitOptions {
	/** The value of the key while the lock is held, such as the name of this process */
	value?: Data | undefined;
}

export interface Lock {
	/** The fencing token. Pass it to the guarded resource, which must reject lower ones. */
	readonly token: number;
	/**
	 * Aborts with a LockLost when the lock is lost, and with the option `signal`. If this host was
	 * cut off, the next holder starts 0.4 s later at the earliest. A blocked event loop delays it.
	 */
	readonly signal: AbortSignal;
	/** Throws LockLost unless the lock is held at this moment, even if the event loop was blocked. */
	check(): void;
	/** Changes the value of the lock's key. The token stays. */
	update(value: Data, options?: WaitOptions): Promise<void>;
	/** Guards the writes of a function that runs outside of the lock's context, as handlers do. */
	run<T>(body: () => T): T;
}

/**
 * A replicated key-value store. It survives outages, and keeps the process alive until it is closed.
 * Keys have 1 to 1024 bytes, and values up to 128 KiB.
 *
 * A read sees all commits that were acknowledged before it began, on any host. It rejects with
 * Unavailable during an outage. A write waits instead, and resolves with the table's new version.
 * The puts and deletions of one key take effect in the order of their calls. Other pending writes
 * may commit in any order, and a read does not wait for them.
 */
export interface Table extends AsyncDisposable {
	readonly name: string;

	get(key: Data, options?: WaitOptions): Promise<Entry | undefined>;
	/** The entries of one snapshot whose keys start with the prefix, in key order */
	list(prefix?: Data, options?: WaitOptions): Promise<Entry[]>;
	/** The time until the entry expires; Infinity if it does not, and undefined if it is absent */
	ttl(key: Data, options?: WaitOptions): Promise<number | undefined>;

	put(key: Data, value: Data, options?: PutOptions): Promise<number>;
	/** Deleting an absent key succeeds. */
	delete(key: Data, options?: DeleteOptions): Promise<number>;
	/** Deletes all these keys at once. An empty prefix needs `everything`. */
	deletePrefix(prefix: Data, options?: WaitOptions & { everything?: boolean | undefined }):
		Promise<number>;
	/** Waits for this handle's earlier puts and deletions, and makes unknown outcomes final. */
	sync(options?: WaitOptions): Promise<number>;

	/**
	 * Calls `body` with a new transaction until that commits, and resolves with its result. Only
	 * conflicts are repeated. If `body` throws, nothing is written. `timeout` covers all attempts.
	 */
	transact<T>(body: (txn: Transaction) => T | PromiseLike<T>, options?: WaitOptions): Promise<T>;

	/**
	 * Resolves when the watch is in effect. `timeout` limits only that wait, and `signal` also ends
	 * the loop, with an error. So does HistoryLost, after a long outage or for a very slow reader.
	 */
	watch(prefix?: Data, options?: WatchOptions): Promise<Watch>;

	/**
	 * Takes the lock, runs `body`, and releases the lock. It rejects with LockLost if the lock was
	 * lost meanwhile. From then on, so do all writes to this table that `body` has started or starts,
	 * through any handle. `timeout` limits the wait for the lock. With 0, it rejects with
	 * ConditionFailed if the lock is held. A lock is not reentrant.
	 */
	lock<T>(key: Data, body: (lock: Lock) => T | PromiseLike<T>, options?: LockOptions): Promise<T>;
	/**
	 * An election: as `lock()`, but after each loss it waits for the lock again, and runs `body`
	 * again. `body` must end when `lock.signal` aborts. What it throws after a loss is only logged.
	 */
	lead<T>(key: Data, body: (lock: Lock) => T | PromiseLike<T>,
		options?: Omit<LockOptions, 'timeout'>): Promise<T>;

	/**
	 * Ends the handle's watches, transactions, leases and locks. Whatever waits rejects with
	 * ENOTCONN, or with OutcomeUnknown. The signal of each lock aborts before it is released.
	 */
	close(): Promise<void>;
}

/** Opens the table on a ring of order safe or total. The ring must exist. */
export declare function openTable(name: string, options?: TableOptions): Promise<Table>;

/** One of the six kinds below */
export declare class TableError extends DmringError {}
/** Nothing was changed: `ifVersion` does not hold, or somebody has the lock. */
export declare class ConditionFailed extends TableError {}
/** Nothing was changed: the time is up, this host has no quorum, or the keepers are failing. */
export declare class Unavailable extends TableError {}
/** The write was sent. It may have taken effect, may do so later, or never; see `sync()`. */
export declare class OutcomeUnknown extends TableError {}
/** The lock is no longer held. Stop the work that it guards. */
export declare class LockLost extends TableError {}
/** The key of a put is a held lock, or the key of a lock has data. */
export declare class KeyInUse extends TableError {}
/** The watch has missed changes, and cannot go on. */
export declare class HistoryLost extends TableError {}

/** Any failure except a wrong argument or an unknown option: those are TypeErrors or RangeErrors */
export declare class DmringError extends Error {
	constructor(errnoOrCode: number | string, message: string, options?: { cause?: unknown });
	/** The name of the errno, such as "ETIMEDOUT", or a handler's own code */
	code: string;
	/** Negative, as in the system errors of Node.js. It is missing with a handler's own code. */
	errno: number;
}

/** Messages may be missing here. The code is EOVERFLOW. */
export declare class GapError extends DmringError {}

/** One of the three kinds below. Only the kind tells whether the request has run. */
export declare class CallError extends DmringError {}
/** The request has not run and never will, so it is safe to repeat. */
export declare class CallNotExecuted extends CallError {}
/** The request may have run, or may still run. */
export declare class CallOutcomeUnknown extends CallError {}
/**
 * The handler has failed. The code is that of its error, or EIO. If that was the error of its own
 * call, the code is EREMOTEIO or ETIMEDOUT. A message of over 4 KiB ends with "... [truncated]".
 */
export declare class HandlerError extends CallError {
	readonly headers: Headers;
}
/**
 * An expected answer such as "not found". A handler throws it, and the caller gets it. It is not
 * logged, and does not count as a failure of the service. One that a nested call has thrown is an
 * ordinary failure of the outer handler. To forward it, throw a new one.
 */
export declare class ApplicationError extends HandlerError {
	/** The code has 1 to 63 printable ASCII characters, without spaces and colons. */
	constructor(code: string, message?: string,
		options?: { headers?: Headers | undefined; cause?: unknown });
}
