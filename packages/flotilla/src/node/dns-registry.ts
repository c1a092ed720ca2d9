import { lookup, Resolver } from 'node:dns/promises';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { rejectUnknownOptions } from '../errors/unknown-options.ts';
import { BackgroundTask } from '../host/background-task.ts';
import { type Endpoint, type Registry, serviceName } from '../host/registry.ts';
import { RegistryListeners } from '../host/registry-listeners.ts';
import { NodeClock } from './clock.ts';

/** How often the instances of each service are looked up. */
const LOOK_UP_EVERY_MS = 5_000;

/** How `dns` finds the instances of a service. */
export interface DnsOptions {
	/**
	 * Returns the domain name of a service, such as `orders.shop.svc` for `orders`. The search domains of the system
	 * complete it; but without `port`, or with `servers`, it must be complete.
	 */
	readonly name: (service: string) => string;
	/**
	 * The port of all instances. The name then has an address record for each instance, as that of a headless
	 * service in Kubernetes. Without a port, the name has service records (SRV) with host and port.
	 */
	readonly port?: number;
	/** Other DNS servers than those of the system, such as `127.0.0.1:8600`. */
	readonly servers?: readonly string[];
}

/**
 * Creates a registry that looks instances up in DNS every 5 s. While DNS fails or names no instance, the last
 * ones count: a call finds out whether they live.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the port is out of range.
 * @example
 * dns({ name: (service) => `${service}.shop.svc`, port: 7400 });
 */
export function dns(options: DnsOptions): Registry {
	rejectUnknownOptions('dns', options, { name: true, port: true, servers: true });
	const { port = 1, servers } = options;
	if (!(Number.isInteger(port) && port > 0 && port <= 65_535)) {
		const message = `'port' of dns() is ${port}, but must be a whole number from 1 to 65535.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	const resolver = new Resolver({ timeout: 2_000, tries: 2 });
	if (servers !== undefined) resolver.setServers(servers);
	const known = new Map<string, readonly Endpoint[]>();
	const listeners = new RegistryListeners();
	const lookUp = async (service: string): Promise<void> => {
		try {
			const found = await instancesOf(service, resolver, options);
			listeners.read(service);
			if (found.length === 0 || JSON.stringify(found) === JSON.stringify(known.get(service)))
				return;
			known.set(service, found);
			listeners.changed();
		} catch (error) {
			listeners.failed(service, error);
		}
	};
	const poll = (service: string): Promise<void> => {
		const run = (): Promise<void> => lookUp(service);
		const task = new BackgroundTask({ clock: new NodeClock(), intervalMs: LOOK_UP_EVERY_MS, run });
		task.start(Infinity);
		return task.runNow();
	};
	const firstLookUps = new Map<string, Promise<void>>();
	const follow = (service: string): Promise<void> => {
		const first = firstLookUps.get(service) ?? poll(service);
		firstLookUps.set(service, first);
		return first;
	};
	return {
		instancesOf: (service) => {
			const plain = serviceName(service);
			const instances = known.get(plain);
			if (instances !== undefined) return instances;
			known.set(plain, []);
			void follow(plain);
			return known.get(plain) ?? [];
		},
		loaded: (service) => follow(serviceName(service)),
		onChange: listeners.onChange,
		onFailure: listeners.onFailure,
	};
}

/** Returns all instances in a stable order, because DNS servers rotate their records. */
async function instancesOf(
	service: string,
	resolver: Resolver,
	options: DnsOptions,
): Promise<readonly Endpoint[]> {
	const { port, servers } = options;
	const name = options.name(service);
	if (port === undefined) {
		const records = await resolver.resolveSrv(name);
		const weight = (one: number) => (one > 0 ? { weight: one } : {});
		return sorted(
			records.map((one) => ({ host: one.name, port: one.port, ...weight(one.weight) })),
		);
	}
	if (servers === undefined) {
		// A `Resolver` ignores the search domains, on which the names of Kubernetes rely.
		const found = await lookup(name, { all: true });
		return sorted(found.map(({ address }) => ({ host: address, port })));
	}
	const results = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
	const hosts = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
	if (hosts.length === 0 && results[0].status === 'rejected') throw results[0].reason;
	return sorted(hosts.map((host) => ({ host, port })));
}

function sorted(endpoints: readonly Endpoint[]): readonly Endpoint[] {
	const key = ({ host, port }: Endpoint): string => `${host} ${port}`;
	return endpoints.toSorted((a, b) => (key(a) < key(b) ? -1 : 1));
}
