import { join } from 'node:path';
import type { Collector } from '@flotilla/opentelemetry/collector';
import type { App } from 'flotilla';
import { addressLines, type GatewayAddresses } from '../commands/addresses.ts';
import type { Settings } from '../config/config.ts';
import type { Flags } from '../config/flags.ts';
import { stopTimeoutOf } from '../config/limits.ts';
import { exitCodes } from '../exit-codes.ts';
import { warnOfConnectionTotal } from '../project/connection-total.ts';
import { openProject } from '../project/open-project.ts';
import { serveOf } from '../project/process-groups.ts';
import { appDirOf } from '../serve/data-directory.ts';
import { databasesOf } from '../serve/database.ts';
import { runId, telemetryDirectory } from '../serve/telemetry.ts';
import { Interruption } from '../terminal/interruption.ts';
import { paint } from '../terminal/paint.ts';
import { warn } from '../terminal/warn.ts';
import { admitData, admitFleet } from './admission.ts';
import { Autoscaling } from './autoscaling.ts';
import type { MemberMessage } from './messages.ts';
import { type Planned, planOf } from './plan.ts';
import { Processes } from './processes.ts';
import { RegistryFile } from './registry-file.ts';

export interface UpRequest {
	readonly path: string | undefined;
	readonly flags: Flags;
	/** `products=3,orders=2` */
	readonly instances: string | undefined;
	readonly json: boolean;
	readonly tools: UpTools | undefined;
}

/** The additions of `@flotilla/cli`. Production has neither a console nor injected faults. */
export interface UpTools {
	/** The entry point of the processes, without its extension. */
	readonly entry: URL;
	readonly openConsole: (collector: Collector, fleet: FleetPlace) => Promise<AsyncDisposable>;
}

/** Where the processes of a fleet are. */
export interface FleetPlace {
	/** The directory that contains the data directories of all processes. */
	readonly root: string;
	/** The data directory with the telemetry. */
	readonly data: string;
	readonly processes: readonly string[];
	/** The address of the gateway. */
	readonly host: string;
}

/**
 * Runs the configured processes of an app, or else one for each service and one for the gateway.
 *
 * @returns The exit code, after a signal to stop.
 * @throws {UsageError} There is no such app, or the instances are impossible. Nothing was started.
 */
export async function up({ path, flags, instances, json, tools }: UpRequest): Promise<number> {
	const opened = await openProject(path, flags);
	const { project, settings, app } = opened;
	const plan = planOf(opened, instances, settings.databases !== undefined);
	const root = join(project.directory, '.flotilla');
	const appDir = appDirOf(app, settings);
	// Rejects a malformed URL, and connects to nothing.
	const databases = await databasesOf(app, settings);
	await admitFleet(app, settings, settings.dataDir ?? root);
	await admitData(app, appDir, databases);
	if (databases) await warnOfConnectionTotal(opened, [...new Set(plan.map(({ group }) => group))]);
	using interruption = new Interruption();
	// On a database server, processes that others start can join. A configured registry then lists only the services
	// of external processes, if there are any.
	const hasRegistry =
		settings.databases !== undefined &&
		(settings.transport?.registry === undefined || app.external.length > 0);
	using registry = hasRegistry
		? undefined
		: new RegistryFile(join(settings.dataDir ?? root, `${app.name}.instances.json`), {
				services: app.external.map(({ name, version }) => `${name}@${version}`),
				registry: settings.transport?.registry,
			});
	const dataOf = ({ name }: Planned): string =>
		settings.dataDir === undefined
			? join(root, `${app.name}-${name}`)
			: join(settings.dataDir, name);
	const fleetData = settings.dataDir ?? join(root, `${app.name}.fleet`);
	// The processes inherit the id.
	runId();
	const isLocal =
		settings.telemetry === undefined
			? tools !== undefined || settings.alertWebhook !== undefined
			: settings.telemetry === 'local';
	await using collector = isLocal ? await fleetCollector(settings, fleetData) : undefined;
	const place = {
		root: settings.dataDir ?? root,
		data: fleetData,
		processes: plan.map(dataOf),
		host: settings.host,
	};
	await using served = collector && (await tools?.openConsole(collector, place));
	const telemetry = isLocal ? (collector?.url ?? 'off') : flags.telemetry;
	const stopMs = stopTimeoutOf(settings);
	const always = plan.filter(({ isSpare }) => !isSpare);
	const gateways = always.filter(({ group }) => group.hasGateway);
	const [firstGateway, ...otherGateways] = gateways as [Planned, ...Planned[]];
	const started = new Map<Planned, MemberMessage>();
	/** Those that have run, or ended before. */
	const tried = new Set<Planned>();
	let gateway: Promise<void> | undefined;
	/**
	 * Before it opens, the gateway may call services, for the keys of tokens. So it starts last, but does not wait for
	 * services that cannot start.
	 */
	const startGateway = (): void => {
		if (tried.size < always.length - gateways.length || interruption.signal.aborted) return;
		gateway ??= processes.start(firstGateway);
	};
	using scaling = new DisposableStack();
	const processes = new Processes({
		entry: tools?.entry ?? new URL('./child', import.meta.url),
		plan,
		registry,
		requestOf: (planned) => {
			const { group } = planned;
			const own = { serve: serveOf(group), cpus: `${group.cpus}`, data: dataOf(planned) };
			// With port 0, clients keep the address that the first process of the gateway got.
			const url = started.get(firstGateway)?.gateway?.url;
			const port = (url && new URL(url).port) || flags.port;
			return {
				path,
				defaults: { appDir, ...(group.max > 1 && { reusePort: true }) },
				stopMs,
				flags: { ...flags, ...own, port, telemetry, registry: registry?.path ?? flags.registry },
			};
		},
		onRunning: (planned, message) => {
			const isFirst = !started.has(planned);
			if (isFirst) started.set(planned, message);
			tried.add(planned);
			startGateway();
			if (message.gateway === undefined || !isFirst || interruption.signal.aborted) return;
			// Only now is their port known.
			if (planned === firstGateway) for (const other of otherGateways) void processes.start(other);
			if (planned.isSpare || !gateways.every((one) => started.has(one))) return;
			const running = always.filter((one) => started.has(one));
			const addresses = { ...message.gateway, consoleUrl: served && collector?.url };
			greet(app, { running, missing: always.length - running.length, gateway: addresses }, json);
			scaling.use(new Autoscaling({ plan, processes, dataOf }));
		},
		onEnded: (planned) => {
			tried.add(planned);
			startGateway();
		},
	});
	interruption.onImpatience = () => processes.killAll();
	const services = Promise.all(
		always.filter(({ group }) => !group.hasGateway).map((planned) => processes.start(planned)),
	);
	startGateway();
	await Promise.race([interruption.requested(), services.then(() => gateway)]);
	scaling.dispose();
	// Ends all faults: a frozen process could not stop.
	await served?.[Symbol.asyncDispose]();
	// The last calls of the gateway may still need any service.
	await Promise.all(plan.filter(({ group }) => group.hasGateway).map((one) => processes.stop(one)));
	await processes.stopAll();
	await Promise.all([services, gateway]);
	// Without a request to stop, all processes stay down.
	return interruption.signal.aborted ? interruption.endCode : exitCodes.found;
}

/** Opens one collector for all processes. */
async function fleetCollector(settings: Settings, data: string): Promise<Collector | undefined> {
	const { openCollector } = await import('@flotilla/opentelemetry/collector');
	const options = {
		directory: telemetryDirectory(data),
		orFreePort: true,
		webhook: settings.alertWebhook,
		warn,
	};
	return openCollector(options).catch(
		({ message }: Error) => void warn(`Telemetry is not kept: ${message}`),
	);
}

interface Greeting {
	readonly running: readonly Planned[];
	/** The number of processes that could not start yet. */
	readonly missing: number;
	readonly gateway: GatewayAddresses;
}

function greet({ name }: App, { running, missing, gateway }: Greeting, json: boolean): void {
	const processes = running.map((planned) => planned.name);
	if (json) {
		console.log(JSON.stringify({ app: name, url: gateway.url, processes }));
		return;
	}
	const count =
		missing === 0 ? processes.length : `${processes.length} of ${processes.length + missing}`;
	const title = paint('bold', `${name} runs in ${count} processes`);
	console.log(`${title}: ${processes.join(', ')}\n\n${addressLines(gateway)}\n`);
}
