import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type Registry, serviceName } from '../../host/registry.ts';
import type { Limits } from '../../limits.ts';
import type { ClientConnection } from '../client-connection.ts';
import { CalledService, type LinkState } from './called-service.ts';
import { Links, type LinksParts } from './links.ts';
import type { Policy } from './policy.ts';
import type { TenantRoutes } from './tenant-routes.ts';

export interface InstancesParts extends LinksParts {
	readonly registry: Registry;
	readonly zone: string | undefined;
	/** Differences from the usual policy, by name of the called service. */
	readonly policies: Readonly<Record<string, Partial<Policy>>>;
	readonly limits: Limits;
	readonly routes: TenantRoutes;
}

/** An instance as the registry lists it. */
export interface ListedInstance {
	/** `10.0.0.4:7400` */
	readonly address: string;
	readonly services: readonly string[];
	/** Returns its connection, which is opened if necessary. */
	connect(): Promise<ClientConnection>;
}

/** The services in other processes that this one calls, and the connections to their instances. */
export class Instances {
	readonly limits: Limits;
	readonly routes: TenantRoutes;
	readonly #parts: InstancesParts;
	readonly #links: Links;
	readonly #services = new Map<string, CalledService>();
	readonly #unregister: readonly ((() => void) | undefined)[];

	constructor(parts: InstancesParts) {
		this.#parts = parts;
		this.limits = parts.limits;
		this.routes = parts.routes;
		this.#links = new Links(parts);
		const { registry, telemetry } = parts;
		const message = 'the registry cannot be read, so the last known instances count';
		this.#unregister = [
			registry.onFailure?.((error) => telemetry.log('warn', message, { error })),
			registry.onChange?.(() => this.#forgetUnknown()),
		];
		telemetry.metrics.observe(() => this.#setGauges());
	}

	/** @param name With the major version, `orders@1`; or alone, for any version. Either may be a result of `onShard`. */
	service(name: string): CalledService {
		let service = this.#services.get(name);
		if (service === undefined) {
			const { host, registry, zone, policies } = this.#parts;
			const policy = { concurrency: this.limits.callsPerService, ...policies[serviceName(name)] };
			service = new CalledService(name, policy, { host, registry, zone, links: this.#links });
			this.#services.set(name, service);
		}
		return service;
	}

	/**
	 * The instance with that name among those that run a service. Connects to all of them, because only a
	 * connection reveals the name.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: no reachable instance has the name.
	 */
	async named(service: string, instance: string): Promise<ClientConnection> {
		// Any instance can claim a name. In a mesh, it has to prove its services.
		const runs = ({ serves }: ClientConnection): boolean =>
			this.#parts.mesh === undefined || serves.has(serviceName(service));
		const isIt = (one: ClientConnection | undefined): one is ClientConnection =>
			one?.isOpen === true && one.peer === instance && runs(one);
		const links = this.service(service).targets.map(({ link }) => link);
		const connected = links.map(({ connection }) => connection).find(isIt);
		if (connected !== undefined) return connected;
		const attempts = links.map(async (link) => {
			const connection = link.connection ?? (await this.#links.connect(link, true));
			if (isIt(connection)) return connection;
			throw new Error('It is another instance.');
		});
		try {
			return await Promise.any(attempts);
		} catch {
			const message = `The instance ${instance} of ${service} cannot be reached.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { details: { service, instance } });
		}
	}

	/**
	 * The connection to each known instance of a service, or `undefined`. Opens those that are missing and not paused.
	 *
	 * @param mayWait Whether to return promises for these.
	 */
	all(
		service: string,
		mayWait: boolean,
	): readonly (ClientConnection | Promise<ClientConnection> | undefined)[] {
		return this.service(service).targets.map(({ link }) => {
			const opening = link.connection ?? this.#links.connect(link);
			return mayWait ? opening : link.connection;
		});
	}

	/** Resolves when the registry has tried to look up the instances of a service. Until then, some may be missing. */
	async loaded(service: string): Promise<void> {
		await this.#parts.registry.loaded?.(service);
	}

	/** Calls `listener` after each change of the registry, until the function that it returns is called. */
	onChange(listener: () => void): () => void {
		return this.#parts.registry.onChange?.(listener) ?? (() => {});
	}

	/** Lists each instance of these services once, for operators. The services do not count as called by this process. */
	async listed(services: readonly string[]): Promise<readonly ListedInstance[]> {
		const { registry } = this.#parts;
		await Promise.all(services.map((service) => this.loaded(service)));
		const entries = services.flatMap((service) =>
			registry
				.instancesOf(service)
				.map((endpoint) => ({ service, link: this.#links.to(endpoint) })),
		);
		return [...Map.groupBy(entries, ({ link }) => link)].map(([link, own]) => ({
			address: `${link.endpoint.host}:${link.endpoint.port}`,
			services: [...new Set(own.map(({ service }) => service))],
			connect: async () => {
				const connection = link.connection ?? (await this.#links.connect(link, true));
				if (connection?.isOpen) return connection;
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'The process is stopping.');
			},
		}));
	}

	/** The state of the way to each instance of each service in use. */
	get links(): readonly LinkState[] {
		return [...this.#services.values()].flatMap((service) => service.links);
	}

	/** Closes all connections. Requests in progress are lost. */
	close(): void {
		for (const end of this.#unregister) end?.();
		this.#links.close();
	}

	#setGauges(): void {
		const { metrics } = this.#parts.telemetry;
		for (const [name, { openBreakers, bulkhead }] of this.#services) {
			const labels = { 'rpc.service': name };
			const open = 'Instances of a called service whose circuit breaker is not closed.';
			metrics.gauge('flotilla.breakers.open', open, labels).value = openBreakers;
			const used = 'The used share of the limit of calls to a service.';
			metrics.gauge('flotilla.bulkhead.utilization[1]', used, labels).value = bulkhead.utilization;
		}
	}

	/** Retires the connections to instances that the registry no longer lists. */
	#forgetUnknown(): void {
		this.#links.keep([...this.#services.values()].flatMap(({ endpoints }) => endpoints));
		for (const service of this.#services.values()) service.registryChanged();
	}
}
