import { join } from 'node:path';
import type { Gateway, GatewayListener } from '@flotilla/gateway';
import type { Collector } from '@flotilla/opentelemetry/collector';
import { type Address, type Fleet, type RunOptions, run } from 'flotilla/run';
import { addressOf } from '../config/address.ts';
import type { Settings } from '../config/config.ts';
import { gatewayLimitsOf, runLimitsOf } from '../config/limits.ts';
import { loadMesh } from '../mesh/load-mesh.ts';
import { lockPath, readLock, requireLocked } from '../project/lock-file.ts';
import { CurrentVerifier } from './current-verifier.ts';
import { directoriesOf } from './data-directory.ts';
import { databasesOf, shardsOf } from './database.ts';
import { defined } from './defined.ts';
import { followConfiguration } from './follow-configuration.ts';
import { gatewayRulesOf, grpcOf } from './gateway-rules.ts';
import type { Launch } from './launch.ts';
import { hasGateway, isReplicated, transportOf } from './part.ts';
import { adviseOn } from './port-in-use.ts';
import { RUNNING_FILE } from './running-description.ts';
import { telemetryOf } from './telemetry.ts';
import { writeRunning } from './write-running.ts';

/** A running app. Close it, or declare it with `await using`. */
export interface Server extends AsyncDisposable {
	/** The services. With `cpus`, those of the main thread. */
	readonly fleet: Fleet;
	/** `undefined` if `serve` names services. */
	readonly gateway: Gateway | undefined;
	/** The absolute path of the data directory. */
	readonly dataDir: string;
	/** Where other processes reach each instance. Empty if they cannot. */
	readonly addresses: readonly Address[];
	/** The collector of `telemetry: 'local'`, on which `openConsole` of `@flotilla/console` can serve. */
	readonly collector: Collector | undefined;
	/** Closes the gateway, then the services. Each step waits up to `limits.drainMs` for work in flight. */
	close(): Promise<void>;
}

/** Starts one instance in this thread. Binds the port before it opens any data, so that a port in use changes nothing. */
export async function startInstance(launch: Launch): Promise<Server> {
	const { app, settings } = launch;
	requireLocked(app, settings);
	const databases = await databasesOf(app, settings);
	const { shard } = settings;
	const shards = await shardsOf(app, settings, shard ?? 1);
	await using opened = new AsyncDisposableStack();
	// A member may wait long for its group, and would hold its share of the connections to a shared port until then.
	const bindsLate = settings.reusePort === true && isReplicated(settings);
	const early = hasGateway(settings) && !bindsLate ? opened.use(await bind(settings)) : undefined;
	const directories = directoriesOf(app, settings);
	const { dataDir } = directories;
	const telemetry = await telemetryOf(settings, dataDir);
	const options = {
		...directories,
		...defined({ databases, shard, shards, telemetry: telemetry?.feature }),
	};
	const verifier = new CurrentVerifier();
	const features = hasGateway(settings) ? [...app.features, verifier.feature] : app.features;
	const fleet = opened.use(await runServices({ ...launch, app: { ...app, features } }, options));
	const listener = bindsLate ? opened.use(await bind(settings)) : early;
	const gateway =
		listener && opened.use(await openGateway(settings, { fleet, listener, verifier }));
	if (gateway !== undefined) {
		opened.use(followConfiguration(launch, fleet, gateway));
		await writeRunning(fleet, dataDir, { url: gateway.url, hasDeveloper: false });
		opened.defer(() => fleet.host.disk.remove(join(dataDir, RUNNING_FILE)));
	}
	const addresses = fleet.address === undefined ? [] : [fleet.address];
	const collector = telemetry?.collector;
	const resources = opened.move();
	return closingWith({ fleet, gateway, dataDir, addresses, collector }, () =>
		resources.disposeAsync(),
	);
}

/** Returns a server that calls `close` once, however often it is closed. */
export function closingWith(
	server: Omit<Server, 'close' | typeof Symbol.asyncDispose>,
	close: () => Promise<void>,
): Server {
	let closing: Promise<void> | undefined;
	const closeOnce = (): Promise<void> => {
		closing ??= close();
		return closing;
	};
	return { ...server, close: closeOnce, [Symbol.asyncDispose]: closeOnce };
}

async function bind(settings: Settings): Promise<GatewayListener> {
	const { host, port, reusePort = false, cpus } = settings;
	const { listen } = await import('@flotilla/gateway');
	const isShared = reusePort || cpus > 1;
	return listen({ host, port, isShared, limits: gatewayLimitsOf(settings) }).catch(adviseOn(port));
}

async function runServices({ app, settings }: Launch, given: RunOptions): Promise<Fleet> {
	const { serve, logLevel, broker, lockStore, policies, middleware, rerunTransactions } = settings;
	const { operations, adminToken, mesh } = settings;
	let codeVersion: Promise<string | undefined> | undefined;
	const options = {
		...given,
		...defined({ serve, logLevel, broker, lockStore, policies, middleware, rerunTransactions }),
		...defined({
			adminToken: adminToken || undefined,
			adminGateways: adminGatewaysOf(settings),
			encryptionKey: settings.encryptionKey,
			lanes: settings.lanes,
			settings: settings.settings,
			transport: transportOf(settings),
			operations:
				operations === false || operations === undefined ? operations : addressOf(operations),
		}),
		limits: runLimitsOf(settings),
		// Only a service with unfinished sagas or with aggregates asks for it.
		codeVersion: () => {
			codeVersion ??= import('./code-version.ts').then(({ codeVersionOf }) =>
				codeVersionOf(settings.projectDir),
			);
			return codeVersion;
		},
	};
	if (mesh?.url === undefined) return run(app, options);
	const { runInMesh } = await loadMesh();
	const lock = readLock(lockPath(settings.projectDir));
	return runInMesh(app, { ...options, mesh: { ...mesh, url: mesh.url, lock } });
}

function adminGatewaysOf({ adminGateways, adminToken }: Settings): RunOptions['adminGateways'] {
	if (adminToken === '') return undefined;
	if (typeof adminGateways !== 'object') return adminGateways;
	return async () => (await import('../admin/look-up.ts')).lookUpEach(adminGateways);
}

interface GatewayParts {
	readonly fleet: Fleet;
	readonly listener: GatewayListener;
	readonly verifier: CurrentVerifier;
}

async function openGateway(
	settings: Settings,
	{ fleet, listener, verifier }: GatewayParts,
): Promise<Gateway> {
	const { tls, rateStore } = settings;
	const { gateway } = await import('@flotilla/gateway');
	const rules = await gatewayRulesOf(settings, fleet);
	const opened = await gateway(fleet, {
		listener,
		limits: gatewayLimitsOf(settings),
		...defined({ tls, rateStore, grpc: grpcOf(settings) }),
		...rules,
	});
	return verifier.follow(opened, rules);
}
