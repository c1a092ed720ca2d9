import { fileRegistry, type Registry, type TransportOptions } from 'flotilla/run';
import { addressOf } from '../config/address.ts';
import type { Settings } from '../config/config.ts';
import { furtherShards } from '../config/shards.ts';
import { defined } from './defined.ts';

/** Whether clients reach the app here. A process that runs only some of the services has no gateway. */
export function hasGateway({ serve }: Settings): boolean {
	return serve === undefined || serve.length === 0;
}

/** Whether this process is a member of a group that replicates its databases. */
export function isReplicated({ member, members, databases }: Settings): boolean {
	return (
		(member ?? members) !== undefined || (typeof databases === 'object' && 'members' in databases)
	);
}

/** Whether an instance connects to others. Those of the whole app need that for CRDTs, and find each other by their database server. */
export function hasPeers(settings: Settings): boolean {
	const { serve, mesh, transport, databases, cpus, reusePort = cpus > 1 } = settings;
	if (isReplicated(settings) || (transport?.registry ?? serve ?? mesh?.url) !== undefined)
		return true;
	const hasShards = furtherShards(settings).length > 0;
	return databases !== undefined && (reusePort || hasShards || transport?.listen !== undefined);
}

/** Returns `undefined` for a process that runs the whole app alone. */
export function transportOf(settings: Settings): TransportOptions | undefined {
	if (!hasPeers(settings)) return undefined;
	const { serve, transport = {} } = settings;
	const { listen = '127.0.0.1:0', registry, ...others } = transport;
	return {
		...defined(others),
		...defined({
			registry: registryOf(settings),
			listen: serve?.length === 0 ? undefined : addressOf(listen),
		}),
	};
}

export function registryOf({ transport: { registry } = {} }: Settings): Registry | undefined {
	return typeof registry === 'string' ? fileRegistry(registry) : registry;
}
