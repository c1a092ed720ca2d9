import { explainLoadFailure } from '@flotilla/loader';
import type { App } from 'flotilla';
import type { Broker, Databases, Host } from 'flotilla/engine';
import type { Replicated, ReplicatedOptions } from 'flotilla/replication';
import type { Fleet, RunOptions } from 'flotilla/run';
import type { OwnEngine } from '../database/embedded-storage.ts';
import { loadApp, loadIncarnation } from '../modules/incarnation.ts';
import type { LoadOptions } from '../modules/load-options.ts';
import { withSimulatedApis, withSimulatedServers } from './api-doubles.ts';

/** The app of a process, and the options to run it. */
export interface MachineApp {
	/** The URL of the module whose default export is the app. */
	readonly appUrl: string;
	readonly serve: readonly string[] | undefined;
	readonly settings: RunOptions['settings'];
	readonly limits: RunOptions['limits'];
	readonly encryptionKey: RunOptions['encryptionKey'];
	readonly rerunTransactions: number;
	/** Makes the host. It gets the embedded database engine of the process. */
	readonly hostWith: (engine: OwnEngine) => Host;
	readonly brokerWith: (host: Host) => Broker;
	/** Whether the databases are on other machines. */
	readonly isStateless: boolean;
	/** Present if the process is a member of a group. */
	readonly group: ReplicatedOptions | undefined;
	/** Present if the process serves one of several shards. */
	readonly shardsWith: ((engine: OwnEngine) => Pick<RunOptions, 'shard' | 'shards'>) | undefined;
	readonly transport: NonNullable<RunOptions['transport']>;
	readonly load: LoadOptions;
	/** Wraps the handlers of the app for monitoring. */
	readonly watched: (app: App, engine: OwnEngine) => App;
	/** Gets the replicated databases before the first is opened. */
	readonly watchDatabases: (databases: Databases) => void;
}

/** The path of the data directory on every machine. */
export const DATA_DIRECTORY = '/data';

/** The last incarnation in this thread. Every process of every run gets its own modules. */
let lastIncarnation = 0;

/** Starts a process: loads its own copies of the modules, and runs the app with them. */
export async function start(app: MachineApp): Promise<Fleet> {
	const { appUrl, serve, settings, limits, hostWith, isStateless, transport, load, watched } = app;
	const incarnation = ++lastIncarnation;
	const own = (url: string) => loadIncarnation(url, incarnation, load);
	const { run } = (await own(runUrl)) as typeof import('flotilla/run');
	const databases =
		app.group &&
		((await own(replicationUrl)) as typeof import('flotilla/replication')).replicated(app.group);
	const engine: OwnEngine = {
		...((await own(engineUrl)) as typeof import('flotilla/engine')),
		...((await own(internalUrl)) as typeof import('flotilla/internal')),
	};
	const host = hostWith(engine);
	const loaded = appOf(appUrl, await loadApp(appUrl, incarnation, load));
	return run(watched(withSimulatedApis(loaded), engine), {
		dataDir: DATA_DIRECTORY,
		host,
		transport,
		broker: app.brokerWith(host),
		logLevel: 'warn',
		encryptionKey: app.encryptionKey ?? 'the key of all simulated machines',
		rerunTransactions: app.rerunTransactions,
		...(isStateless && { databases: host.databases }),
		...(databases && { databases: watchedGroup(databases, app.watchDatabases) }),
		...app.shardsWith?.(engine),
		...(serve !== undefined && { serve }),
		...(settings !== undefined && { settings }),
		...(limits !== undefined && { limits }),
	});
}

/** Loads the modules of a process that moves tenants. */
export async function loadMover(
	load: LoadOptions,
): Promise<OwnEngine & typeof import('flotilla/internal/shards')> {
	const incarnation = ++lastIncarnation;
	const modules = {};
	for (const url of [engineUrl, internalUrl, shardsUrl])
		Object.assign(modules, await loadIncarnation(url, incarnation, load));
	return modules as never;
}

function watchedGroup(group: Replicated, watch: MachineApp['watchDatabases']): Replicated {
	return {
		...group,
		listen: (parts) => {
			const listening = group.listen(parts);
			listening.then(watch, () => {});
			return listening;
		},
	};
}

const runUrl = import.meta.resolve('flotilla/run');
const replicationUrl = import.meta.resolve('flotilla/replication');
const engineUrl = import.meta.resolve('flotilla/engine');
const shardsUrl = import.meta.resolve('flotilla/internal/shards');
const internalUrl = import.meta.resolve('flotilla/internal');

/** Loads an app to read its list of services, without running it. */
export async function inspectApp(appUrl: string, load: LoadOptions): Promise<App> {
	let module: Readonly<Record<string, unknown>>;
	try {
		module = await loadApp(appUrl, ++lastIncarnation, load);
	} catch (error) {
		throw new TypeError(`${appUrl} cannot be imported: ${explainLoadFailure(error)}`, {
			cause: error,
		});
	}
	return appOf(appUrl, module);
}

/** Empties the caches by which earlier runs of this thread could change the next one. */
export async function clearPlatformCaches(load: LoadOptions): Promise<void> {
	if (load.ownPlatform) return;
	const internal = await loadIncarnation(internalUrl, ++lastIncarnation, load);
	(internal as typeof import('flotilla/internal')).clearSqlTemplates();
}

function appOf(url: string, module: Readonly<Record<string, unknown>>): App {
	const app = module.default as App | undefined;
	if (typeof app?.name === 'string' && Array.isArray(app.services))
		return withSimulatedServers(app);
	throw new TypeError(
		`${url} has no app as its default export, such as \`export default app(…)\`.`,
	);
}
