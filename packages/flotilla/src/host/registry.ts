import type { Address } from './network.ts';

/** The address of an instance. */
export interface Endpoint extends Address {
	/** The name to verify in its certificate. Default: `host`. */
	readonly serverName?: string;
	/** The location of the instance, such as a data centre. Callers prefer instances in the same zone. */
	readonly zone?: string;
	/** The version of its app, such as `1.4.0`. Releases get calls in proportion to their weights. */
	readonly release?: string;
	/** The share of this instance in the weight of its release. Default: 1. */
	readonly weight?: number;
}

/** Lists the instances of services. It is read often, so it must respond from memory. */
export interface Registry {
	/**
	 * The instances that run a service, in any order; empty when there are none. Return the same array until
	 * it changes.
	 *
	 * @param service The name with its major version, `orders@1`; or alone, for any version.
	 */
	instancesOf(service: string): readonly Endpoint[];

	/**
	 * For a registry that reads its source only on demand: resolves when its first read for a service has ended, with or
	 * without success. Until then `instancesOf` may be incomplete.
	 */
	loaded?(service: string): Promise<void>;

	/** Calls `listener` after each change, until the function that it returns is called. */
	onChange?(listener: () => void): () => void;

	/**
	 * Calls `listener` when its source can no longer be read, once for each outage, until the function that it returns is
	 * called. The process logs a warning.
	 */
	onFailure?(listener: (reason: string) => void): () => void;

	/** Called when a connection to an endpoint has failed or ended, so that the registry can check whether it still runs. */
	suspect?(endpoint: Endpoint): void;
}

/**
 * Creates a registry that never changes.
 *
 * @param instances The instances by name of the service, `orders`, or by name and major version,
 *   `orders@1`, which takes precedence.
 * @example
 * staticRegistry({ orders: [{ host: '10.0.0.4', port: 7400 }, { host: '10.0.0.5', port: 7400 }] });
 */
export function staticRegistry(instances: Readonly<Record<string, readonly Endpoint[]>>): Registry {
	const known = new Map(Object.entries(instances));
	const inAnyVersion = new Map<string, Endpoint[]>();
	for (const [service, endpoints] of known) {
		const name = serviceName(service);
		inAnyVersion.set(name, [...(inAnyVersion.get(name) ?? []), ...endpoints]);
	}
	return {
		instancesOf: (service) => {
			const name = serviceName(service);
			if (service === name) return inAnyVersion.get(name) ?? [];
			return known.get(service) ?? known.get(name) ?? [];
		},
	};
}

/** Joins two registries: the second one counts for services of which the first one lists no instance. */
export function eitherRegistry(
	first: Registry | undefined,
	second: Registry | undefined,
): Registry | undefined {
	if (first === undefined || second === undefined) return first ?? second;
	return {
		instancesOf: (service) => {
			const endpoints = first.instancesOf(service);
			return endpoints.length > 0 ? endpoints : second.instancesOf(service);
		},
		loaded: async (service) =>
			void (await Promise.all([first.loaded?.(service), second.loaded?.(service)])),
		onChange: (listener) => both(first.onChange?.(listener), second.onChange?.(listener)),
		onFailure: (listener) => both(first.onFailure?.(listener), second.onFailure?.(listener)),
		suspect: (endpoint) => {
			first.suspect?.(endpoint);
			second.suspect?.(endpoint);
		},
	};
}

function both(first?: () => void, second?: () => void): () => void {
	return () => {
		first?.();
		second?.();
	};
}

/** The name of a service without its major version and its shard: `orders` for `orders@1`, `orders#2` and `orders`. */
export function serviceName(service: string): string {
	const version = service.indexOf('@');
	const end = version < 0 ? service.indexOf('#') : version;
	return end < 0 ? service : service.slice(0, end);
}

/** The shard that keeps the map of a sharded service, and serves callers without a tenant. */
export const homeShard = 1;

/** Names the instances of a service that serve one shard: `orders@1#2`. Only connections know these names, registries do not. */
export function onShard(service: string, shard: number): string {
	return `${service}#${shard}`;
}

/** Inverts `onShard`. */
export function withoutShard(name: string): string {
	const end = name.indexOf('#');
	return end < 0 ? name : name.slice(0, end);
}
