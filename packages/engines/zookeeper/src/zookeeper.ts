import { FlotillaError } from 'flotilla';
import type { LockStore } from 'flotilla/engine';
import { rejectUnknownOptions } from 'flotilla/internal';
import { zooKeeperLocks } from './locks.ts';
import { Sessions } from './sessions.ts';

/** The ensemble, and the place of an app in it. */
export interface ZooKeeperOptions {
	/** Its servers: `['zk-1:2181', 'zk-2:2181']`. The connections have no TLS and no authentication. */
	readonly servers: readonly string[];
	/** The parent node of all locks. Default: `/flotilla`. Apps that share an ensemble need different ones. */
	readonly root?: string;
}

/**
 * Names a ZooKeeper ensemble as a `lockStore`. Connects at its first use.
 *
 * Locks, queues and tokens survive a restart of the ensemble. `ttlMs` is the timeout of a session, which the servers
 * keep between `minSessionTimeout` and `maxSessionTimeout`: usually 4 and 40 seconds.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a server or the root is invalid.
 * @example
 * await using fleet = await run(shop, { dataDir, lockStore: zookeeper({ servers: ['localhost:2181'] }) });
 */
export function zookeeper(options: ZooKeeperOptions): LockStore {
	rejectUnknownOptions('zookeeper', options, { servers: true, root: true });
	const { servers, root = '/flotilla' } = options;
	const isValid = (server: string): boolean =>
		/^[\w.-]+:\d+$/.test(server) && URL.canParse(`tcp://${server}`);
	if (!Array.isArray(servers) || servers.length === 0 || !servers.every(isValid)) {
		const message = "The servers of zookeeper() must be a list such as ['host:2181'].";
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	if (!/^(?:\/[\w-]+)+$/.test(root)) {
		throw new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			'The root of zookeeper() must be a path such as /apps/shop.',
		);
	}
	return {
		openLocks: (service) => zooKeeperLocks(new Sessions(servers.join(',')), `${root}/${service}`),
	};
}
