import { setSchemaCompiler } from '../contract/validator.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { nearest } from '../errors/nearest.ts';
import { checkLaneOverrides } from '../features/jobs/model/lane-overrides.ts';
import type { Host } from '../host/host.ts';
import { checkProcessTokens, checkTokens, namesFile, type Tokens } from '../host/secrets.ts';
import { nodeHost } from '../node/node-host.ts';
import { observeProcess } from '../node/process-gauges.ts';
import {
	type App,
	addressesServed,
	contractsOf,
	hasBucket,
	isExternalApi,
} from '../service/app.ts';
import { isDatabaseGroup } from '../service/database-group.ts';
import type { FeatureFactory } from '../service/feature.ts';
import type { Service } from '../service/service.ts';
import { storesSecrets } from '../service/stored-secrets.ts';
import { telemetryLimits } from '../telemetry/limits.ts';
import { Telemetry } from '../telemetry/telemetry.ts';
import { checkPolicies } from '../transport/discovery/policy.ts';
import { planOf } from './features.ts';
import type { Fleet } from './fleet.ts';
import {
	closeDatabases,
	logSharingObstacles,
	openDatabases,
	warnOfConnections,
} from './open-databases.ts';
import { resolveLimits } from './resolve-limits.ts';
import { checkOptionNames, type RunOptions } from './run-options.ts';
import { RunningFleet } from './running-fleet.ts';
import type { SecretFiles } from './secret-files.ts';
import { readSettings } from './service-settings.ts';
import { checkShards, onOwnShard, ownShardOf } from './shard-options.ts';
import { startChecks } from './start-checks.ts';
import { Storage } from './storage.ts';
import { warnOfUnusedFeatures } from './unused-features.ts';

/**
 * Runs an app in this process: locks its data directory, migrates the database of each service, starts
 * the services, and delivers the events that an earlier process had not delivered.
 *
 * @throws {FlotillaError} An option is unknown or out of range, the app, its data or a database is unusable, or the start would ignore existing data
 *   (`FLOTILLA_DATA_MISMATCH`). Everything is closed again; only completed migrations have changed data.
 * @example
 * await using fleet = await run(app('hello', [greeter]), { dataDir: '.flotilla/hello' });
 * const { text } = await fleet.client(Greeter).greet({ name: 'Ada' });
 */
export async function run(app: App, options: RunOptions): Promise<Fleet> {
	const host = options.host ?? nodeHost();
	// Listeners, connections and loops keep the async context in which they start.
	return host.clock.detach(() => start(app, options, host));
}

async function start(
	app: App,
	given: RunOptions,
	host: Host,
	goal: 'assembled' | 'running' = 'running',
): Promise<Fleet> {
	const { services, settings, rerunShare, limits, secretFiles, ...modules } = await checked(
		app,
		given,
		host,
	);
	const options = onOwnShard(given, services);
	const { networking, migrating, admitting, external, transfers } = modules;
	// Code takes no time in a simulation.
	if (host.clock.idleMs !== undefined && usesZod(app))
		setSchemaCompiler((await import('../node/zod-compiler.ts')).busyValidatorOf);
	const secrets = secretFiles ?? options;
	const { policies = {}, middleware } = options;
	const [group, engine] = isDatabaseGroup(options.databases)
		? [options.databases]
		: [undefined, options.databases];
	const transport = await networking?.withToken(
		group ? group.transportOf(secrets.transport) : secrets.transport,
		host,
		app.name,
	);
	const { logLevel } = options;
	const telemetry = new Telemetry({
		...host,
		...(logLevel !== undefined && { logLevel }),
		...(options.telemetry && { spanCapacity: telemetryLimits.exportedSpans }),
	});
	const storage = await Storage.find(app, { ...options, services, host });
	const directory = await storage.openDirectory();
	let close = (): Promise<void> => directory.release();
	try {
		secretFiles?.start(host.clock, telemetry);
		const isEmbedded = options.databases === undefined;
		const member =
			group &&
			(await group.listen({
				host,
				telemetry,
				transport: transport ?? {},
				rerunShare,
				limits,
				directory: `${directory.path}/replicated`,
			}));
		close = () => closeDatabases(new Map(), { directory, member });
		const server = member ?? engine ?? host.databases;
		const databases = await openDatabases(services, {
			databases: server,
			storage,
			rerunShare,
			limits,
		});
		close = () => closeDatabases(databases, { directory, member });
		const isMixed = !isEmbedded && app.external.length > 0;
		const registry = await networking?.openRegistry(member ? undefined : transport, isMixed, {
			databases: server,
			directory,
			host,
			serves: addressesServed(services),
			limits,
		});
		close = async () => {
			await registry?.close();
			await closeDatabases(databases, { directory, member });
		};
		const fleet = new RunningFleet({
			broker: options.broker,
			adminToken: secrets.adminToken,
			encryptionKey: secrets.encryptionKey,
			adminGateways: options.adminGateways,
			appDir: options.appDir,
			isSimulated: options.host !== undefined,
			observers: observersOf(options, secretFiles),
			lockStore: options.lockStore,
			lanes: options.lanes,
			shard: ownShardOf(app, options),
			codeVersion: options.codeVersion,
			appDirectory: storage.appDirectory,
			otherDirectories: storage.otherDirectories,
			app,
			middleware,
			services,
			settings,
			transport,
			networking,
			admitting,
			external,
			transfers,
			registry,
			member,
			policies,
			limits,
			host,
			telemetry,
			directory,
			databases,
		});
		close = () => fleet.close();
		const isOnServer = server !== host.databases;
		const plans = services.flatMap((service) => planOf(app, service, { databases, isOnServer }));
		if (goal === 'assembled') return fleet;
		const { operations = { host: '127.0.0.1', port: 0 } } = options;
		// Opened before the migrations, so that a long migration does not look like a dead process.
		if (operations !== false && options.host === undefined)
			await fleet.openOperations(operations, options.operationsTls);
		if (member !== undefined) await member.join();
		await migrating?.migrateAtStart(plans, { host, limits, telemetry });
		await storage.record(directory);
		storage.warnOfUnused(telemetry);
		if (options.host === undefined) storage.warnOfPglite(telemetry);
		storage.warnOfUnshared(telemetry);
		if (engine?.capacities) await warnOfConnections(engine, [...databases.keys()], telemetry);
		await warnOfUnusedFeatures({ app, services, databases, storage, telemetry });
		await fleet.start();
		if (options.host === undefined) await logSharingObstacles(databases, telemetry);
		return fleet;
	} catch (error) {
		await secretFiles?.close();
		await close().catch(() => {});
		throw error;
	}
}

/**
 * Checks options as `run` does, and opens nothing. For processes that start others, which would all fail.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_SERVICE_INVALID`
 */
export async function checkOptions(app: App, options: Omit<RunOptions, 'dataDir'>): Promise<void> {
	await checked(app, options, options.host ?? nodeHost());
}

/**
 * Checks the implementations of the services as `run` does, and neither migrates nor starts them. For commands that
 * prepare a release. It creates empty databases, so pass a temporary `dataDir`.
 *
 * @param inspect Gets the fleet before it is closed again. Its services cannot be called.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_SERVICE_INVALID`
 */
export async function checkServices(
	app: App,
	options: Omit<RunOptions, 'databases'>,
	inspect?: (fleet: Fleet) => Promise<void>,
): Promise<void> {
	await using fleet = await start(app, options, options.host ?? nodeHost(), 'assembled');
	await inspect?.(fleet);
}

/**
 * Checks as `run` does that a start would find all existing data, and changes nothing. For processes that start others.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`, `FLOTILLA_DATA_NEWER`, or an error of a database.
 */
export async function checkData(
	app: App,
	options: Pick<RunOptions, 'dataDir' | 'appDir' | 'databases'>,
): Promise<void> {
	const host = nodeHost();
	const storage = await Storage.find(app, { ...options, services: app.services, host });
	if (options.databases === undefined) await storage.checkFiles(host.databases);
}

/** An app with another library of schemas does not load zod. */
function usesZod(app: App): boolean {
	return contractsOf(app)
		.flatMap(({ operations }) => [...operations.values()])
		.flatMap(({ input, output }) => [input, output])
		.some((wire) => wire?.schema['~standard'].vendor === 'zod');
}

function hasFiles(app: App): boolean {
	const operations = contractsOf(app).flatMap((contract) => [...contract.operations.values()]);
	return operations.some(({ files }) => files) || app.services.some((one) => hasBucket(app, one));
}

async function checked(app: App, options: Omit<RunOptions, 'dataDir'>, host: Host) {
	checkOptionNames(options);
	const limits = resolveLimits(options.limits);
	const services = servedServices(app, options);
	if (options.transport === undefined) checkNeeds(app, services);
	checkShards(options, app.services);
	const isGroup = isDatabaseGroup(options.databases);
	if (isGroup) rejectPostgresInGroup(services);
	const networking =
		isGroup || options.transport !== undefined ? await import('./networking.ts') : undefined;
	const hasDatabases = services.some(({ migrations }) => migrations !== undefined);
	const migrating = hasDatabases ? await import('./migrate-at-start.ts') : undefined;
	const admitting =
		(networking ?? migrating) && (await import('../call/admission/call-admission.ts'));
	const external = app.externalApis.length > 0 ? await import('./external-apis.ts') : undefined;
	const transfers = hasFiles(app) ? await import('../call/files/file-transfers.ts') : undefined;
	if (!isGroup) networking?.checkRegistry(options.transport, options.databases === undefined);
	if (options.middleware !== undefined && typeof options.middleware !== 'function') {
		throw new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			"'middleware' must be a function: (call, next) => next().",
		);
	}
	const secretFiles = hasSecretFiles(options)
		? new (await import('./secret-files.ts')).SecretFiles(options)
		: undefined;
	const secrets = secretFiles ?? options;
	checkProcessTokens(secrets.transport?.token, secrets.adminToken);
	checkEncryptionKey(services, secrets.encryptionKey);
	checkAdminGateways(options);
	const rerunShare = checkedShare(options);
	const names = contractsOf(app).map(({ name }) => name);
	checkPolicies(options.policies ?? {}, names);
	checkLaneOverrides(options.lanes ?? {}, [
		...contractsOf(app),
		...app.externalApis.map(({ contract }) => contract),
	]);
	const settings = await readSettings(app, services, options.settings, host);
	const modules = { networking, migrating, admitting, external, transfers };
	return { services, settings, rerunShare, limits, secretFiles, ...modules };
}

function rejectPostgresInGroup(services: readonly Service[]): void {
	const found = services.find(({ database }) => database?.dialect === 'postgres');
	if (found === undefined) return;
	const message = `'${found.contract.name}' declares the dialect 'postgres', but replicated databases are SQLite. Nothing was changed. Run it in a process with a PostgreSQL server, or make its SQL portable.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function observersOf(
	{ host, telemetry }: RunOptions,
	secretFiles: SecretFiles | undefined,
): readonly FeatureFactory[] {
	const gauges: FeatureFactory = (parts) => {
		let stop: (() => void) | undefined;
		return {
			start: async () => {
				stop = observeProcess(parts.telemetry.metrics);
			},
			close: async () => stop?.(),
		};
	};
	const [first, last] = host === undefined ? [[gauges], [startChecks]] : [[], []];
	const secrets = secretFiles ? [() => ({ close: () => secretFiles.close() })] : [];
	return [...first, ...secrets, ...(telemetry ? [telemetry] : []), ...last];
}

function hasSecretFiles({
	adminToken,
	encryptionKey,
	transport,
}: Omit<RunOptions, 'dataDir'>): boolean {
	return [adminToken, encryptionKey, transport?.token, ...Object.values(transport?.tls ?? {})].some(
		namesFile,
	);
}

function checkEncryptionKey(services: readonly Service[], keys: Tokens | undefined): void {
	checkTokens("'encryptionKey'", keys);
	const keyless = keys === undefined ? services.find(storesSecrets) : undefined;
	if (keyless === undefined) return;
	const message = `The service '${keyless.contract.name}' handles secret fields, and needs a key to encrypt its stored results. Set 'encryptionKey' or FLOTILLA_ENCRYPTION_KEY to a random string, such as the output of \`openssl rand -hex 32\`, and keep it.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function checkAdminGateways({ adminGateways, adminToken }: Omit<RunOptions, 'dataDir'>): void {
	if (adminGateways === undefined || adminToken !== undefined) return;
	const message =
		"'adminGateways' needs the operator token. Set 'adminToken' or FLOTILLA_ADMIN_TOKEN.";
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function checkedShare({ rerunTransactions = 0 }: Pick<RunOptions, 'rerunTransactions'>): number {
	if (rerunTransactions >= 0 && rerunTransactions <= 1) return rerunTransactions;
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`'rerunTransactions' is ${rerunTransactions}, but must be 0 to 1.`,
	);
}

export function servedServices(app: App, { serve }: Pick<RunOptions, 'serve'>): readonly Service[] {
	if (serve === undefined) return app.services;
	const unknown = serve.find(
		(name) => !app.services.some(({ contract }) => contract.name === name),
	);
	if (unknown !== undefined) {
		const known = app.services.map(({ contract }) => contract.name);
		const message = `'serve' names '${unknown}', which the app '${app.name}' lacks. Did you mean '${nearest(unknown, known)}'?`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	return app.services.filter(({ contract }) => serve.includes(contract.name));
}

/** Without a transport, this process must run every service that its services need. */
function checkNeeds(app: App, services: readonly Service[]): void {
	const present = addressesServed(services);
	for (const { contract, needs } of services) {
		for (const need of Object.values(needs)) {
			if (present.includes(`${need.name}@${need.version}`) || isExternalApi(app, need)) continue;
			throw new FlotillaError(
				'FLOTILLA_SERVICE_INVALID',
				`The service '${contract.name}' needs '${need.name}@${need.version}', which the app '${app.name}' lacks.`,
			);
		}
	}
}
