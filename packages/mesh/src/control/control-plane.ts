import { app, type Contract, FlotillaError } from 'flotilla';
import { type Administration, administer } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { feature } from 'flotilla/feature';
import { makeDataDirectory } from 'flotilla/internal';
import { type Address, type RunOptions, run } from 'flotilla/run';
import { MeshAdmin, MeshControlAdmin } from '../admin.ts';
import { certifiedClients } from '../identity/certified-clients.ts';
import { meshLimits } from '../limits.ts';
import { checkedServices } from '../policy/names.ts';
import type { MeshPolicy } from '../policy/policy.ts';
import { syncWithCluster } from './cluster-sync.ts';
import { controlService } from './control-service.ts';
import { ControlStore } from './control-store.ts';
import type { KubernetesOptions } from './kubernetes.ts';
import type { MeshStatus } from './messages.ts';

/** The options of a control plane. */
export interface ControlPlaneOptions
	extends Pick<RunOptions, 'dataDir' | 'logLevel' | 'operations' | 'adminToken'> {
	/** The contracts of all services, with which the names of each policy are compared. */
	readonly contracts: readonly Contract[];
	readonly listen: Address;
	/** The lifetime of certificates, 30 seconds to 24 hours. Default: 24 hours. */
	readonly certificateMs?: number | undefined;
	readonly kubernetes?: KubernetesOptions | undefined;
}

/** A running control plane. A change is on its disk when the promise resolves. */
export interface ControlPlane extends AsyncDisposable {
	/** `https://10.0.0.3:7401` */
	readonly url: string;
	status(): MeshStatus;
	/** Makes a token with which one process of these services can join, within 10 minutes. */
	token(services: readonly string[]): Promise<string>;
	/** Replaces the policy. If it has a mistake, or its promise rejects, the last one holds: this rejects, and `status` shows why. */
	setPolicy(policy: MeshPolicy | Promise<MeshPolicy>): Promise<void>;
	/** Begins to replace the authority. Each step waits for every process whose certificate may be valid. */
	rotate(): Promise<void>;
	/** Takes a process, and those that it let join, out of the registry and ends their renewals. Its certificate counts until it expires, or until a rotation. */
	remove(process: string): Promise<void>;
}

/**
 * Starts the authority and control plane of a mesh. The first start creates the authority in the data directory.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the policy is invalid. Or an error of the address or the directory.
 */
export async function serveMesh(
	policy: MeshPolicy,
	options: ControlPlaneOptions,
): Promise<ControlPlane> {
	const { dataDir, contracts, kubernetes, operations, adminToken, logLevel = 'info' } = options;
	const certificateMs = checkedLife(options);
	checkedServices(policy, contracts);
	// Not at the top: agents and proxies import this package too, and need no gateway.
	const { gateway, listen } = await import('@flotilla/gateway');
	await using opened = new AsyncDisposableStack();
	const listener = opened.use(
		await listen({ ...options.listen, limits: { connections: limits.connections } }),
	);
	const parts = { host: nodeHost(), policy, contracts, certificateMs };
	await makeDataDirectory(parts.host.disk, dataDir);
	const store = opened.use(await ControlStore.open(`${dataDir}/authority`, parts));
	if (kubernetes !== undefined) opened.use(syncWithCluster(store, kubernetes, parts.host));
	const actions = actionsOf(store);
	const features = [
		feature({ name: 'meshControl', create: () => ({ admin: () => administerMesh(actions) }) }),
	];
	const own = app('mesh', [controlService(store, kubernetes)], { features });
	// Each process reports every ten seconds, which must not fill the log.
	const fleet = opened.use(
		await run(own, {
			dataDir,
			logLevel: logLevel === 'info' ? 'warn' : logLevel,
			...(operations !== undefined && { operations }),
			operationsTls: () => store.tls.current,
			...(adminToken !== undefined && { adminToken }),
		}),
	);
	const server = await gateway(fleet, {
		listener,
		limits,
		docs: false,
		auth: certifiedClients(store.trust),
		tls: { current: () => store.tls.current, connectionMs: certificateMs, isMutual: false },
		rates: [
			{
				by: 'address',
				requests: meshLimits.joinsPerMinute,
				perSeconds: 60,
				operations: ['mesh.join'],
			},
			{
				by: 'principal',
				requests: meshLimits.requestsPerMinute,
				perSeconds: 60,
				operations: ['mesh.renew', 'mesh.report', 'mesh.follow'],
			},
			{
				by: 'principal',
				requests: meshLimits.requestsPerMinute,
				perSeconds: 60,
				operations: ['mesh.status', 'mesh.delegate'],
			},
		],
	});
	opened.use(server);
	const running = opened.move();
	return { url: server.url, ...actions, [Symbol.asyncDispose]: () => running.disposeAsync() };
}

const limits = {
	connections: 3 * meshLimits.processes,
	streams: meshLimits.processes,
	bodyBytes: 200 * meshLimits.countedPairs,
	jsonEntries: 7 * meshLimits.countedPairs,
};

type Actions = Omit<ControlPlane, 'url' | typeof Symbol.asyncDispose>;

function actionsOf(store: ControlStore): Actions {
	const { state } = store;
	return {
		status: () => structuredClone(state.status),
		token: async (services) => store.saved(state.newToken(services)),
		rotate: async () => store.saved(state.rotate()),
		remove: async (process) => store.saved(state.remove(process)),
		setPolicy: async (policy) => {
			try {
				state.setPolicy(await policy);
			} catch (error) {
				state.policyError = String((error as Error).message);
				throw error;
			}
			await store.saved(undefined);
		},
	};
}

function administerMesh({ status, token, rotate, remove }: Actions): readonly Administration[] {
	const control = administer(MeshControlAdmin, {
		commands: {
			token: async ({ services }) => ({ token: await token(services) }),
			rotate: () => rotate().then(status),
			remove: ({ process }) => remove(process).then(status),
		},
	});
	return [administer(MeshAdmin, { queries: { status } }), control];
}

function checkedLife({ certificateMs = meshLimits.certificateMs }: ControlPlaneOptions): number {
	if (certificateMs >= meshLimits.certificateMinMs && certificateMs <= meshLimits.certificateMs)
		return certificateMs;
	const message = `The life of certificates is ${certificateMs / 1_000} seconds, but must be 30 seconds to 24 hours.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}
