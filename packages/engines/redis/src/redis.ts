import { FlotillaError } from 'flotilla';
import type { LockStore, RateStore } from 'flotilla/engine';
import { rejectUnknownOptions } from 'flotilla/internal';
import { RedisConnection } from './connection.ts';
import { RedisLocks } from './locks.ts';
import { redisRates } from './rates.ts';

/** The server, and the place of an app on it. */
export interface RedisOptions {
	/** `redis://user:password@host:6379/0`, or `rediss://` for TLS. One server, no cluster. */
	readonly url: string;
	/** The prefix of all keys. Default: `flotilla:`. Apps that share a server need different ones. */
	readonly prefix?: string;
}

/**
 * Names a Redis server, as a `rateStore` or a `lockStore`. Connects at its first use.
 *
 * A server that restarts or fails over may forget its locks and grant them again at once. `t.fence` holds even then.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the URL is not one of Redis.
 * @example
 * await using server = await gateway(fleet, { rates, rateStore: redis({ url: 'redis://localhost' }) });
 */
export function redis(options: RedisOptions): RateStore & LockStore {
	rejectUnknownOptions('redis', options, { url: true, prefix: true });
	const { url, prefix = 'flotilla:' } = options;
	if (!/^rediss?:\/\/[^/]/.test(url) || !URL.canParse(url)) {
		const message = 'The url of redis() must look like redis://host:6379, or rediss:// for TLS.';
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	return {
		openRates: () => redisRates(new RedisConnection(url), `${prefix}rate:`),
		openLocks: (service) => new RedisLocks(url, `${prefix}lock:${service}:`),
	};
}
