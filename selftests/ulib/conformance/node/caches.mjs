// SPDX-License-Identifier: GPL-2.0-only
// The commands of caches
import { atob } from 'node:buffer';
import { Cache } from '../../../../ulib/node/lib/index.cjs';

export const cacheOperations = (objects, log) => ({
	cache(command, ring) {
		const load = async (key) => (await ring.call(command.service, key)).data;

		objects.set(command.id, new Cache(command.ring, atob(command.topic), load, {
			maxSize: command.max_size, ttl: command.max_age, timeout: command.timeout,
			logger: { warn: log, error: log },
		}));
	},

	async cache_get({ id, cache, cache_key: key, cancellable, count = 1 }, ring, result) {
		const controller = cancellable ? new AbortController() : undefined;
		if (controller)
			objects.set(id, controller);

		let data;
		for (let i = 0; i < count; i++)
			data = await objects.get(cache).get(key, { signal: controller?.signal });
		result.data = data.toString('base64');
	},

	cache_invalidate: ({ cache, cache_key: key }) => key === undefined ?
		objects.get(cache).invalidateAll() : objects.get(cache).invalidate(key),
	cache_stats: ({ cache }, ring, result) => Object.assign(result, objects.get(cache).stats),
	cache_close: ({ cache }) => objects.get(cache).close(),
});
