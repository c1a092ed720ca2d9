import type { AdminPage, AdminRequest } from '../admin/request.ts';
import type { AdminServer } from '../admin/server.ts';
import type * as Admitting from '../call/admission/call-admission.ts';
import { CallPipeline } from '../call/call-pipeline.ts';
import { createClient, type Invoker } from '../call/client.ts';
import type * as Transferring from '../call/files/file-transfers.ts';
import { Seen } from '../context/consistency.ts';
import type { Client } from '../contract/client.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Broker } from '../host/broker.ts';
import type { Database } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { LockStore } from '../host/lock-store.ts';
import type { Address } from '../host/network.ts';
import { eitherRegistry } from '../host/registry.ts';
import type { Tokens } from '../host/secrets.ts';
import type { Limits } from '../limits.ts';
import {
	type App,
	addressesServed,
	contractsOf,
	contractsServed,
	externalApisOf,
	hasBucket,
} from '../service/app.ts';
import type { GroupMember } from '../service/database-group.ts';
import type {
	FeatureFactory,
	FeatureInstance,
	FeatureParts,
	OwnShard,
} from '../service/feature.ts';
import { missingTransactionMembers } from '../service/feature-members.ts';
import { startService } from '../service/running-service.ts';
import type { SkippedTime } from '../service/saga-control.ts';
import type { Service } from '../service/service.ts';
import { cipherOf } from '../service/stored-secrets.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { DatabaseRegistry } from '../transport/discovery/database-registry.ts';
import { Peers, type TransportOptions } from '../transport/discovery/peers.ts';
import type { Policy } from '../transport/discovery/policy.ts';
import { checkingPeer, type PeerHandler } from '../transport/handlers.ts';
import { Quarantine } from '../work/quarantine.ts';
import { UnitOfWork } from '../work/unit-of-work.ts';
import type { DataDirectory } from './data-directory.ts';
import { createFeatures } from './features.ts';
import type { CallOrigin, Fleet, Health } from './fleet.ts';
import { HealthCheck } from './health.ts';
import type * as Networking from './networking.ts';
import { closeDatabases } from './open-databases.ts';
import { OperationsPort, type OperationsPortParts } from './operations-port.ts';
import type { RunOptions } from './run-options.ts';

interface RunningFleetParts {
	readonly app: App;
	/** The services that run here. */
	readonly services: readonly Service[];
	/** The settings of services, by name of the service. */
	readonly settings: ReadonlyMap<string, unknown>;
	readonly transport: TransportOptions | undefined;
	/** Present with a `transport`. */
	readonly networking: typeof Networking | undefined;
	/** Present with a `transport` or a database. */
	readonly admitting: typeof Admitting | undefined;
	/** Present if the app has a bucket. */
	readonly transfers: typeof Transferring | undefined;
	readonly broker: Broker | undefined;
	readonly adminToken: Tokens | undefined;
	readonly encryptionKey: Tokens | undefined;
	readonly adminGateways: RunOptions['adminGateways'];
	readonly isSimulated: boolean;
	readonly appDir: string | undefined;
	/** Loaded if the app has external APIs. */
	readonly external?: typeof import('./external-apis.ts') | undefined;
	/** Features that start first and close last, so that they see all others. */
	readonly observers: readonly FeatureFactory[];
	readonly lockStore: LockStore | undefined;
	readonly lanes: FeatureParts['lanes'];
	readonly shard: OwnShard;
	readonly codeVersion: FeatureParts['codeVersion'];
	/** Surrounds each call, outside of the features of the app and its services. */
	readonly middleware: FeatureInstance['middleware'];
	/** The registry on the database server, if there is one. The fleet closes it. */
	readonly registry: DatabaseRegistry | undefined;
	/** Present if the databases are replicated. The fleet closes it. */
	readonly member: GroupMember | undefined;
	readonly policies: Readonly<Record<string, Partial<Policy>>>;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly directory: DataDirectory;
	readonly appDirectory: string;
	readonly otherDirectories: readonly string[];
	/** Databases by name of the service. */
	readonly databases: ReadonlyMap<string, Database>;
	readonly limits: Limits;
}

/** See `Fleet`. */
export class RunningFleet implements Fleet {
	readonly name: string;
	readonly contracts: readonly Contract[];
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
	readonly admission: Fleet['admission'];
	readonly files: Fleet['files'];
	readonly #directory: DataDirectory;
	readonly #databases: ReadonlyMap<string, Database>;
	readonly #calls: CallPipeline;
	readonly #peers: Peers;
	readonly #registry: DatabaseRegistry | undefined;
	readonly #member: GroupMember | undefined;
	readonly #absentApis: App['externalApis'];
	readonly #features: readonly FeatureInstance[];
	readonly #health: HealthCheck;
	readonly #quarantine: Quarantine;
	/** The session of all clients. */
	readonly #seen = new Seen();
	readonly #described: Pick<OperationsPortParts, 'app' | 'services' | 'adminToken'>;
	/** Loads the operator API at its first use. */
	readonly #adminServer: () => Promise<AdminServer>;
	#operations: OperationsPort | undefined;
	#ready: Promise<unknown> = Promise.resolve();
	#isReady = false;
	#closing: Promise<void> | undefined;

	/** Creates all services, without using a database. */
	constructor(parts: RunningFleetParts) {
		const { app, services, transport, policies, host, telemetry, directory, databases, limits } =
			parts;
		this.name = app.name;
		this.contracts = transport === undefined ? contractsServed(services) : contractsOf(app);
		this.host = host;
		this.telemetry = telemetry;
		this.limits = limits;
		this.#directory = directory;
		this.#databases = databases;
		const admission = parts.admitting && new parts.admitting.CallAdmission(this);
		this.admission = admission?.process;
		const sharded = app.services.flatMap((one) => (one.sharded ? [one.contract.name] : []));
		const mesh = transport?.mesh;
		// A process that does not listen is the only shard.
		const routed = transport?.listen === undefined ? [] : sharded;
		this.#calls = new CallPipeline({ host, telemetry, limits, mesh, admission, sharded: routed });
		this.#registry = parts.registry;
		this.#member = parts.member;
		const { networking } = parts;
		const registry = eitherRegistry(transport?.registry, parts.registry ?? parts.member?.roster);
		this.#peers = new Peers({
			host,
			telemetry,
			policies,
			limits,
			transport: registry &&
				networking && { ...transport, registry, connections: networking.connections },
			instance: transport?.instance ?? directory.instance,
			serves: addressesServed(services),
			sharded: { services: sharded, shard: parts.shard.number },
		});
		this.#health = new HealthCheck({
			host,
			app,
			services,
			databases,
			peers: this.#peers,
			directory: directory.path,
			limits,
			further: () => this.#features.flatMap((one) => Object.entries(one['~health']?.() ?? {})),
		});
		networking?.connectCalls(this.#calls, this.#peers, parts);
		this.#quarantine = new Quarantine(host.clock);
		const units = new Map(
			services.flatMap((service) => this.#unitOf(service, parts.encryptionKey)),
		);
		const calls = this.#calls;
		const { broker, lockStore, lanes, codeVersion, appDirectory, otherDirectories } = parts;
		const given = { app, services, units, host, telemetry, peers: this.#peers, broker, calls };
		const features = createFeatures(
			{
				...given,
				limits,
				lockStore,
				lanes,
				shard: parts.shard,
				codeVersion,
				directory: directory.path,
				appDirectory,
				otherDirectories,
			},
			{
				observers: parts.observers,
				member: parts.member?.feature,
				middleware: parts.middleware,
				settings: parts.settings,
			},
		);
		const neededApis = externalApisOf(app, services);
		this.#absentApis = app.externalApis.filter((api) => !neededApis.includes(api));
		const external = parts.external?.externalApisFeature(neededApis, {
			...parts,
			calls,
			units,
		});
		this.#features = [...(external ? [external] : []), ...features.map(({ instance }) => instance)];
		const files =
			parts.transfers &&
			new parts.transfers.FileTransfers({
				contracts: this.contracts,
				hasBucket: new Map(app.services.map((one) => [one.contract.name, hasBucket(app, one)])),
				local: this.#features.flatMap(({ fileServers = [] }) => fileServers),
				peers: this.#peers,
				host,
			});
		this.files = files;
		for (const { handlers = {} } of this.#features) {
			for (const [name, handler] of Object.entries(handlers)) this.#peers.handle(name, handler);
		}
		this.#described = {
			app: app.name,
			services: services.map(({ contract }) => contract.name),
			adminToken: parts.adminToken,
		};
		this.#adminServer = this.#serveAdmin(parts, units);
		for (const service of services) {
			const unit = units.get(service.contract.name);
			const settings = parts.settings.get(service.contract.name);
			const own = features
				.filter((one) => one.services.includes(service))
				.map(({ instance }) => instance);
			startService({
				service,
				settings,
				unit,
				features: own,
				host,
				telemetry,
				calls,
				files,
				limits,
			});
		}
	}

	/** Opens the operations port; the process is not ready yet. */
	async openOperations(at: Address, tls: OperationsPortParts['tls']): Promise<void> {
		const { host, telemetry } = this;
		this.#operations = await OperationsPort.open(at, {
			host,
			telemetry,
			directory: this.#directory.path,
			health: () => this.health({ cached: true }),
			...this.#described,
			tls,
			admin: async (path, body) => (await this.#adminServer()).http(path, body),
		});
		telemetry.resource['flotilla.operations.url'] = this.#operations.url;
	}

	/** Starts to deliver events and to accept calls from other processes. */
	async start(): Promise<void> {
		for (const feature of this.#features) await feature.load?.();
		for (const feature of this.#features) await feature.start?.();
		for (const [service, { replica }] of this.#databases) {
			replica?.start?.((reason) =>
				this.telemetry.log('warn', 'the standby serves no reads', { service, reason }),
			);
		}
		await this.#peers.listen();
		const { instance, address } = this.#peers;
		if (address !== undefined) {
			if (this.#operations)
				await this.#operations.describe([instance, `${address.host}:${address.port}`]);
			await this.#registry?.enter(address);
		}
		this.#ready = Promise.all(this.#features.map((feature) => feature.ready?.()));
		this.#ready.then(
			() => {
				this.#isReady = true;
			},
			() => {}, // The process closed before, which `ready()` reports.
		);
	}

	get address(): Address | undefined {
		return this.#peers.address;
	}

	get operationsUrl(): string | undefined {
		return this.#operations?.url;
	}

	'~skipSagaTime'(service: string, ms: number): Promise<SkippedTime> {
		for (const feature of this.#features) {
			const skipped = feature['~skipSagaTime']?.(service, ms);
			if (skipped !== undefined) return skipped;
		}
		throw new TypeError(`This process runs no service '${service}' with a database.`);
	}

	async ready(): Promise<void> {
		await this.#ready;
	}

	client<C extends Contract>(
		contract: C,
		caller?: Pick<CallOrigin, 'principal' | 'trace' | 'clientAddress'>,
	): Client<C> {
		if (this.#absentApis.some((api) => api.contract === contract)) {
			throw new TypeError(
				`No service of this process needs the external API '${contract.name}', so it has no client here. Add it to the \`needs\` of one.`,
			);
		}
		const origin = { ...caller, isExternal: caller !== undefined, seen: this.#seen };
		const invoker: Invoker = {
			invoke: (operation, input, options) =>
				this.#calls.invoke(operation, input, options ? { ...options, ...origin } : origin),
			stream: (operation, input, options) =>
				this.#calls.stream(operation, input, { ...options, ...origin }),
		};
		return createClient(contract, this.files?.around(invoker, caller?.principal) ?? invoker);
	}

	invoke(operation: Operation, input: unknown, caller: CallOrigin): Promise<unknown> {
		return this.#calls.invoke(operation, input, {
			...caller,
			wire: true,
			isExternal: !caller.peer,
		});
	}

	stream(operation: Operation, input: unknown, caller: CallOrigin): AsyncIterable<unknown> {
		return this.#calls.stream(operation, input, {
			...caller,
			wire: true,
			isExternal: !caller.peer,
		});
	}

	admin(operation: string, request: AdminRequest = {}): Promise<AdminPage> {
		return this.host.clock.detach(async () => {
			if (this.#closing !== undefined) {
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'This process is stopping.');
			}
			return (await this.#adminServer()).call(operation, JSON.stringify(request));
		});
	}

	async health({ cached = false }: Parameters<Fleet['health']>[0] = {}): Promise<Health> {
		const { ready, parts } = await (cached ? this.#health.cached() : this.#health.run());
		return { ready: ready && this.#isReady && this.#closing === undefined, parts };
	}

	close(): Promise<void> {
		this.#closing ??= this.host.clock.detach(() => this.#close());
		return this.#closing;
	}

	[Symbol.asyncDispose](): Promise<void> {
		return this.close();
	}

	/** Serves the admin operations that other processes forward. Returns the function that loads the operator API. */
	#serveAdmin(parts: RunningFleetParts, units: FeatureParts['units']): () => Promise<AdminServer> {
		const startedAtMs = this.host.clock.wallMs();
		const own = {
			peers: this.#peers,
			units,
			token: parts.adminToken,
			features: this.#features,
			startedAtMs,
			release: parts.transport?.release,
			health: () => this.health({ cached: true }),
		};
		let loading: Promise<AdminServer> | undefined;
		const load = (): Promise<AdminServer> => {
			loading ??= Promise.all([
				import('./admin-server.ts').then((module) => module.loadAdminServer({ ...parts, ...own })),
				// An import takes more microtasks the first time. Continuing in a later turn keeps simulations deterministic.
				new Promise<void>((resolve) => this.host.clock.defer(resolve)),
			]).then(([server]) => server);
			return loading;
		};
		const forwarded: PeerHandler = async (body, peer) => {
			const text = new TextDecoder().decode(body);
			return (await load()).forwarded(text, peer);
		};
		this.#peers.handle('admin', checkingPeer(forwarded));
		return load;
	}

	#unitOf(service: Service, keys: Tokens | undefined): readonly (readonly [string, UnitOfWork])[] {
		const { contract } = service;
		const database = this.#databases.get(contract.name);
		if (database === undefined) return [];
		const { host, telemetry, limits } = this;
		const unit = new UnitOfWork({
			contract,
			database,
			host,
			telemetry,
			limits,
			cipher: cipherOf(service, keys, host.crypto),
			quarantine: this.#quarantine,
			isSharded: service.sharded !== undefined,
			admission: this.#calls.admission,
		});
		const missing = missingTransactionMembers(service);
		if (missing !== undefined) unit.join(missing);
		return [[contract.name, unit]];
	}

	async #close(): Promise<void> {
		const left = this.#registry?.leave();
		this.#quarantine.close();
		for (const feature of this.#features) await feature.drain?.();
		await this.#peers.drain();
		await this.#calls.close();
		// An instance that does not respond must not delay shutdown. It gets its events again.
		const late = this.host.clock.setTimer(this.limits.drainMs, () => this.#peers.close());
		for (const feature of this.#features.toReversed()) await feature.close?.();
		late.cancel();
		await this.#peers.empty();
		this.#peers.close();
		await left;
		await this.#registry?.close();
		await this.#operations?.close();
		await this.telemetry.flush();
		await closeDatabases(this.#databases, { directory: this.#directory, member: this.#member });
	}
}
