import { FlotillaError } from 'flotilla';
import type { LockStore } from 'flotilla/engine';
import { rejectUnknownOptions } from 'flotilla/internal';
import { JsonGateway } from './json-gateway.ts';
import { etcdLocks } from './locks.ts';

/** The cluster, and the place of an app in it. */
export interface EtcdOptions {
	/** The client URLs of its members: `['https://etcd-1:2379']`. After a failure, requests go to the next one. */
	readonly endpoints: readonly string[];
	/** The prefix of all keys. Default: `flotilla/`. Apps that share a cluster need different ones. */
	readonly prefix?: string;
	/** For `https://`, as PEM: the authority of the members, and the certificate and key of this client. */
	readonly tls?: { readonly ca?: string; readonly cert?: string; readonly key?: string };
}

/**
 * Names an etcd cluster as a `lockStore`. Connects at its first use.
 *
 * Locks, queues and tokens survive a restart of the cluster, which restarts the lifetime of each claim.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an endpoint is invalid.
 * @example
 * await using fleet = await run(shop, { dataDir, lockStore: etcd({ endpoints: ['http://localhost:2379'] }) });
 */
export function etcd(options: EtcdOptions): LockStore {
	rejectUnknownOptions('etcd', options, { endpoints: true, prefix: true, tls: true });
	const { endpoints, prefix = 'flotilla/', tls } = options;
	const form = tls === undefined ? /^https?:\/\/[^/@]+\/?$/ : /^https:\/\/[^/@]+\/?$/;
	const isValid = (url: string): boolean => form.test(url) && URL.canParse(url);
	if (!Array.isArray(endpoints) || endpoints.length === 0 || !endpoints.every(isValid)) {
		const message =
			"The endpoints of etcd() must be a list such as ['http://host:2379'], and use https:// with 'tls'.";
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	return {
		openLocks: (service) => etcdLocks(new JsonGateway(endpoints, tls), `${prefix}${service}/`),
	};
}
