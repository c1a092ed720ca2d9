import type { MeshPolicy } from '@flotilla/mesh';
import {
	checkMembers,
	checkName,
	checkSqlite,
	registryOf as configuredRegistry,
	furtherShards,
	groupOf,
	isReplicated,
	type OpenProject,
	onShards,
	type ProcessGroup,
	type Reject,
	type Storage,
	serveOf,
	shardVariable,
	stopTimeoutOf,
	WAYS_OUT,
} from '@flotilla/server/project';
import type { App } from 'flotilla';
import { namesFile, storesSecrets } from 'flotilla/internal';
import { LAUNCHER } from '../build/layout.ts';
import { imagesOf, type Server, serversOf, variableOf } from './servers.ts';

/** Everything that the files of a deployment are made from. It holds no secret. */
export interface Release {
	readonly app: string;
	readonly image: string;
	readonly storage: Storage;
	/** Whether the configuration finds its PostgreSQL server itself. FLOTILLA_DATABASE would replace its options. */
	readonly hasOwnDatabases: boolean;
	/** Whether a service stores secrets, and the configuration names no file for their key. */
	readonly needsEncryptionKey: boolean;
	/** The shards whose URLs come from the environment. */
	readonly shardsWithUrls: readonly number[];
	/** With those of each shard. */
	readonly groups: readonly ProcessGroup[];
	/** Where the processes send telemetry. With `off`, there is no console either. */
	readonly telemetry: 'console' | 'configured' | 'off';
	/** Whether the configuration names a receiver of alerts. Its URL is a secret. */
	readonly hasAlertWebhook: boolean;
	/** The arguments by which a command finds the app, if it is not the usual one. They need no quotes. */
	readonly arguments: readonly string[];
	/** The setting `mesh.policy`. */
	readonly mesh: MeshPolicy | undefined;
	/** The services that run externally, with their configured addresses. */
	readonly elsewhere: Readonly<Record<string, readonly object[]>>;
	/** The servers of its external services. */
	readonly servers: readonly Server[];
	/** The addresses and subnets of the proxies in front of the gateway. They need no quotes. */
	readonly trustedProxies: readonly string[];
	/** How long a process may take to stop. It follows `limits.drainMs`. */
	readonly stopSeconds: number;
	/** That limit of the gateway in a pod. */
	readonly idleLingerMs: number;
}

/** The ports in a container. Each further worker takes the next `transport`, `meshGrpc` and `operations` port. */
export const PORTS = {
	http: 8080,
	transport: 7400,
	members: 7500,
	meshGrpc: 7600,
	operations: 9090,
} as const;

export const USER = 1000;
export const REGISTRY_FILE = '/etc/flotilla/registry.json';

/**
 * Checks the processes against the storage. Without `processes`, one kind of process runs the whole app.
 *
 * @throws {UsageError}
 */
export function releaseOf(
	{ app, settings, groups: configured, reject }: Omit<OpenProject, 'project'>,
	given: Pick<Release, 'image' | 'arguments'> & { readonly storage: Storage | undefined },
): Release {
	const { databases, members, transport, mesh, cpus, trustedProxies = [] } = settings;
	if (typeof databases === 'object' && isReplicated(settings)) {
		reject(
			[],
			'Each pod needs its own member name. Remove `databases`, and add --storage replicated.',
		);
	}
	const embedded = members === undefined ? 'sqlite' : 'replicated';
	const further = furtherShards(settings);
	const hasServer = databases !== undefined || further.length > 0;
	const storage = given.storage ?? (hasServer ? 'postgres' : embedded);
	if (storage !== 'postgres' && further.length > 0)
		reject([], `The setting \`shards\` contradicts --storage ${storage}. Remove one of them.`);
	if (storage !== 'postgres' && databases !== undefined) {
		reject([], `The setting \`databases\` contradicts --storage ${storage}. Remove one of them.`);
	}
	checkDialects(app, storage, reject);
	if (app.name.endsWith('-'))
		reject([], `Kubernetes does not take the name '${app.name}'. Remove the last -.`);
	const entries = configured ?? [
		groupOf(app, 'app', { cpus, instances: storage === 'replicated' ? 3 : 1 }),
	];
	const groups = onShards(app, entries, { further, reject });
	for (const group of groups) {
		if (group.shard) checkName(app.name, group.name, reject);
		if (group.name === 'console')
			reject([group.name], 'The console has this name. Choose another.');
		if (group.name === 'mesh' && mesh?.policy)
			reject([group.name], 'The control plane has this name. Choose another.');
		if (storage === 'sqlite') checkAlone(group, reject);
		if (storage === 'replicated') checkMembers(group, reject);
		if (storage === 'sqlite' && (transport?.registry ?? mesh?.url ?? mesh?.policy) === undefined)
			checkSharing(group, reject);
	}
	const known = configuredRegistry(settings);
	const elsewhere = app.external.map(({ name, version }) => [
		name,
		known?.instancesOf(`${name}@${version}`) ?? [],
	]);
	return {
		...given,
		app: app.name,
		storage,
		hasOwnDatabases: isOwn(databases),
		shardsWithUrls: further.filter((shard) => !isOwn(settings.shards?.[shard]?.databases)),
		needsEncryptionKey: app.services.some(storesSecrets) && !namesFile(settings.encryptionKey),
		telemetry: telemetryOf(settings),
		hasAlertWebhook: settings.alertWebhook !== undefined,
		groups,
		mesh: mesh?.policy,
		elsewhere: Object.fromEntries(elsewhere),
		servers: serversOf(app, groups, reject),
		trustedProxies,
		idleLingerMs: settings.limits?.idleLingerMs ?? 5_000,
		stopSeconds: Math.ceil(stopTimeoutOf(settings) / 1_000),
	};
}

function isOwn(databases: unknown): boolean {
	return typeof databases === 'object' || typeof databases === 'function';
}

function telemetryOf({ telemetry = 'local' }: OpenProject['settings']): Release['telemetry'] {
	if (telemetry === 'local') return 'console';
	return telemetry === 'off' ? 'off' : 'configured';
}

function checkAlone(group: ProcessGroup, reject: Reject): void {
	checkSqlite(group, reject);
	if (group.hasGateway || group.max === 1) return;
	reject(
		[group.name, 'instances'],
		`On SQLite, no server lists ${group.max} instances for their callers. ${WAYS_OUT}`,
	);
}

function checkSharing({ name, hasGateway, crdts, max, cpus }: ProcessGroup, reject: Reject): void {
	if (!hasGateway || !crdts || max * cpus === 1) return;
	reject(
		[name, max > 1 ? 'instances' : 'cpus'],
		'On SQLite, instances of the whole app do not find each other, so their CRDTs would differ. Use --storage postgres, or one instance.',
	);
}

/** Whether the data directory of a process must outlive it. */
export function keepsData({ storage }: Release, { databases, crdts }: ProcessGroup): boolean {
	return crdts || storage === 'replicated' || (storage === 'sqlite' && databases.length > 0);
}

/** Returns the name by which other processes reach a group. */
export function hostOf({ app }: Release, { name }: Pick<ProcessGroup, 'name'>): string {
	return `${app}-${name}`;
}

/**
 * Returns the name that lists the instances of all shards of a group, for a registry on DNS. The name of a gateway must list only
 * gateways, because operators reach them by it.
 */
export function shardsHostOf(release: Release, { shard }: ProcessGroup): string | undefined {
	return shard && `${hostOf(release, shard.entry)}${shard.entry.hasGateway ? '-shards' : ''}`;
}

/** Returns a port for each worker of a process. */
export function portsFrom(first: number, { cpus }: ProcessGroup): readonly number[] {
	return Array.from({ length: cpus }, (_, index) => first + index);
}

/** Returns the text of `REGISTRY_FILE`; `undefined` if the processes find each other without it. */
export function registryOf(release: Release): string | undefined {
	if (release.storage !== 'sqlite' || release.groups.length === 1 || release.mesh) return undefined;
	const own = release.groups.flatMap((group) => {
		const addresses = portsFrom(PORTS.transport, group).map((port) => ({
			host: hostOf(release, group),
			port,
		}));
		return group.services.map((service) => [service, addresses]);
	});
	return `${JSON.stringify({ ...release.elsewhere, ...Object.fromEntries(own) }, null, 2)}\n`;
}

/** Returns the variables that an operator must provide. @param group Only those that its processes need. */
export function secretsOf(
	release: Release,
	group?: Pick<ProcessGroup, 'shard' | 'services'>,
): readonly string[] {
	const shards = release.shardsWithUrls.filter((one) => !group || one === group.shard?.number);
	const { storage, hasOwnDatabases, needsEncryptionKey, mesh } = release;
	return [
		...(mesh ? [] : ['FLOTILLA_FLEET_TOKEN']),
		'FLOTILLA_ADMIN_TOKEN',
		...(storage === 'postgres' && !hasOwnDatabases ? ['FLOTILLA_DATABASE'] : []),
		...shards.map(shardVariable),
		...(needsEncryptionKey ? ['FLOTILLA_ENCRYPTION_KEY'] : []),
		...imagesOf(release.servers, group).map((one) => variableOf(one, 'TOKEN')),
	];
}

/** Returns the variables of a container, except its own address. */
export function variablesOf(
	release: Release,
	group: ProcessGroup,
): Readonly<Record<string, string>> {
	const serve = serveOf(group);
	return {
		...(serve && { FLOTILLA_SERVE: serve }),
		...(group.shard && { FLOTILLA_SHARD: `${group.shard.number}` }),
		...(group.hasGateway && { FLOTILLA_HOST: '0.0.0.0', FLOTILLA_PORT: `${PORTS.http}` }),
		...(group.hasGateway && proxyVariables(release)),
		// Telemetry then shows one deploy for each image, instead of one for each process.
		FLOTILLA_RUN_ID: release.image,
		FLOTILLA_CPUS: `${group.cpus}`,
		// Every user may write to the root of some volumes, which a process rejects.
		FLOTILLA_DATA: `/data/${release.app}`,
		FLOTILLA_OPERATIONS: `0.0.0.0:${PORTS.operations}`,
		...(registryOf(release) && { FLOTILLA_REGISTRY: REGISTRY_FILE }),
	};
}

/** Returns the variable that names the trusted proxies, if there are any. */
export function proxyVariables({ trustedProxies }: Release): Readonly<Record<string, string>> {
	return trustedProxies.length > 0 ? { FLOTILLA_TRUSTED_PROXIES: trustedProxies.join() } : {};
}

export function commandOf(release: Release, verb: 'run' | 'migrate' | 'up'): readonly string[] {
	return ['node', LAUNCHER, verb, ...release.arguments];
}

/** PGlite is for development, so a release needs the engine that each service declares. */
function checkDialects({ services }: App, storage: Storage, reject: Reject): void {
	const other = storage === 'postgres' ? 'sqlite' : 'postgres';
	const found = services.find(({ database }) => database?.dialect === other);
	if (found === undefined) return;
	reject(
		[],
		`'${found.contract.name}' declares the dialect '${other}', which the storage '${storage}' lacks. Use --storage ${other}.`,
	);
}
