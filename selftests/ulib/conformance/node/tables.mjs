// SPDX-License-Identifier: GPL-2.0-only
// The driver's commands for tables and locks
import { Buffer } from 'node:buffer';
import {
	ConditionFailed, HistoryLost, KeyInUse, LockLost, OutcomeUnknown, Unavailable, openTable,
} from '../../../../ulib/node/lib/index.cjs';

const KINDS = new Map([
	[ConditionFailed, 'conflict'], [Unavailable, 'unavailable'], [OutcomeUnknown, 'unknown'],
	[LockLost, 'lock_lost'], [KeyInUse, 'key_in_use'], [HistoryLost, 'history_lost'],
]);

export const tableErrorKind = (error) => KINDS.get(error?.constructor);

const bytes = (base64) => Buffer.from(base64 ?? '', 'base64');
const shown = ({ rawKey, data, version }) =>
	({ key: rawKey.toString('base64'), data: data.toString('base64'), version });

function writeOptions({ ttl, lease, if_version: version }) {
	return {
		...typeof ttl === 'number' && { ttl }, ...lease && { lease },
		...typeof version === 'number' && { ifVersion: version === -1 ? 'present' : version },
	};
}

/** The argument has the parts of driver.mjs that the commands need. */
export function tableOperations({ Task, objects, print, log, describe }) {
	/** The options of each later call, by the ID of `open_table`. A transaction has none. */
	const limits = new Map();
	const locks = new Map();
	const tableOf = (command) => objects.get(command.table);
	const optionsOf = (command) => ({ ...limits.get(command.table), ...writeOptions(command) });
	const invoke = (command, method, ...args) =>
		tableOf(command)[method](bytes(command.key), ...args, optionsOf(command));

	function steer(command, event) {
		const task = new Task();

		print({ ...event, source: command.id, task: task.number });
		return task.run();
	}

	async function follow(watch, source) {
		try {
			for await (const change of watch) {
				const { type, more } = change;
				print({ event: 'change', source, ...shown(change), deleted: type === 'delete', more });
			}
			print({ event: 'end', source });
		} catch (error) {
			print({ event: 'end', source, error: describe(error) });
		}
	}

	return {
		async open_table(command) {
			objects.set(command.id, await openTable(command.ring, {
				timeout: command.timeout ?? undefined, private: command.private, memory: command.memory,
				localReads: command.local_reads, logger: { warn: log, error: log },
			}));
			limits.set(command.id, { timeout: command.each_timeout ?? undefined });
		},

		close_table: (command) => tableOf(command).close(),

		async get(command, _, result) {
			const entry = await invoke(command, 'get');

			Object.assign(result, entry && { ...shown(entry), found: true });
		},

		async list(command, _, result) {
			result.entries = (await invoke(command, 'list')).map(shown);
		},

		// JSON has null for Infinity.
		async time_to_live(command, _, result) {
			result.left = await invoke(command, 'ttl');
		},

		async put(command, _, result) {
			result.version = await invoke(command, 'put', bytes(command.data));
		},

		async delete(command, _, result) {
			result.version = await invoke(command, 'delete');
		},

		async delete_prefix(command, _, result) {
			result.version = await invoke(command, 'deletePrefix');
		},

		transact: (command) => tableOf(command).transact((txn) => {
			objects.set(command.id, txn);
			return steer(command, { event: 'attempt' });
		}, optionsOf(command)),

		async increment(command) {
			const key = bytes(command.key);
			const addOne = (txn) => txn.put(key, String(Number(txn.get(key)?.string() ?? 0) + 1));

			for (let i = 0; i < command.count; i++)
				await tableOf(command).transact(addOne, optionsOf(command));
		},

		async watch(command) {
			const watch = await tableOf(command).watch(bytes(command.key), {
				since: command.since ?? undefined,
				onStale: () => print({ event: 'stale', source: command.id }),
			});

			objects.set(command.id, watch);
			follow(watch, command.id);
		},

		unwatch: ({ target }) => objects.get(target).close(),

		lock(command) {
			const controller = new AbortController();

			objects.set(command.id, controller);
			return tableOf(command).lock(bytes(command.key), (lock) => {
				locks.set(command.id, lock);
				lock.signal.addEventListener('abort', () => print({ event: 'lost', source: command.id }));
				return steer(command, { event: 'locked', token: lock.token });
			}, {
				value: bytes(command.data), timeout: command.timeout ?? undefined,
				signal: command.cancellable ? controller.signal : undefined,
			});
		},

		cancel_lock: ({ target }) => objects.get(target).abort(),
		check_lock: ({ target }) => locks.get(target).check(),
		update_lock: ({ target, data }) => locks.get(target).update(bytes(data)),
	};
}
