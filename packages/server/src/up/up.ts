import { join } from 'node:path';
import type { Collector } from '@flotilla/opentelemetry/collector';
import type { App } from 'flotilla';
import { addressLines } from '../commands/addresses.ts';
import type { Settings } from '../config/config.ts';
import { warnOfUnreadEnv } from '../config/env-file.ts';
import type { Flags } from '../config/flags.ts';
import { furtherShards } from '../config/shards.ts';
import { exitCodes } from '../exit-codes.ts';
import { warnOfConnectionTotal } from '../project/connection-total.ts';
import { type OpenProject, openProject } from '../project/open-project.ts';
import { databasesOf } from '../serve/database.ts';
import { openSponsor } from '../serve/mesh.ts';
import { isReplicated } from '../serve/part.ts';
import { runId, telemetryDirectory } from '../serve/telemetry.ts';
import { Interruption } from '../terminal/interruption.ts';
import { paint } from '../terminal/paint.ts';
import { warn } from '../terminal/warn.ts';
import { UsageError } from '../usage-error.ts';
import { admitData, admitFleet } from './admission.ts';
import { Autoscaling } from './autoscaling.ts';
import { DownFile } from './down-file.ts';
import { layoutOf } from './layout.ts';
import { planOf } from './plan.ts';
import { requestOf, type SharedByProcesses, variablesOf } from './process-start.ts';
import { Processes } from './processes.ts';
import { RegistryFile } from './registry-file.ts';
import { planMembers } from './replicated-group.ts';
import { type Opening, StartOrder } from './start-order.ts';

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
 * Runs the configured processes of an app, the members of its group, or else one for each service and one for the gateway.
 *
 * @returns The exit code, after a signal to stop.
 * @throws {UsageError} There is no such app, or the instances are impossible. Nothing was started.
 */
export async function up({ path, flags, instances, json, tools }: UpRequest): Promise<number> {
	const opened = await openProject(path, flags);
	const { settings, app } = opened;
	await warnOfUnreadEnv(settings.projectDir);
	const isGroup = isReplicated(settings);
	const [hasServer, further] = [settings.databases !== undefined, furtherShards(settings)];
	if (further.length > 0 && (isGroup || !hasServer))
		throw new UsageError("Several shards need a server for shard 1 too. Set 'databases'.");
	const plan = isGroup
		? planMembers(opened, instances)
		: planOf(opened, instances, { hasServer, further });
	const layout = layoutOf(opened);
	const { root, fleetDir, dataOf } = layout;
	// Rejects a malformed URL, and connects to nothing.
	const server = isGroup ? undefined : await databasesOf(app, settings);
	const freePort = await admitFleet(app, settings, root);
	await admitData(opened, plan, layout);
	if (server) await warnOfConnectionTotal(opened, [...new Set(plan.map(({ group }) => group))]);
	await using sponsor = await openSponsor(app, settings);
	using interruption = new Interruption();
	using registry = sponsor || isGroup ? undefined : registryFileOf(opened, root);
	using downFile = new DownFile(root, app.name);
	// The processes inherit the id.
	runId();
	const isLocal =
		settings.telemetry === undefined
			? tools !== undefined || settings.alertWebhook !== undefined
			: settings.telemetry === 'local';
	await using collector = isLocal ? await fleetCollector(settings, fleetDir) : undefined;
	const place = { root, data: fleetDir, processes: plan.map(dataOf), host: settings.host };
	await using served = collector && (await tools?.openConsole(collector, place));
	const shared: SharedByProcesses = {
		path,
		flags,
		settings,
		plan,
		layout,
		sponsor,
		freePort,
		telemetry: isLocal ? (collector?.url ?? 'off') : flags.telemetry,
		registry: (isListedOnServer(opened) ? undefined : registry?.path) ?? flags.registry,
	};
	const order = new StartOrder(plan);
	const runs: Promise<void>[] = [];
	const startDue = (): void => {
		if (!interruption.signal.aborted)
			runs.push(...order.takeDue().map((one) => processes.start(one)));
	};
	using scaling = new DisposableStack();
	const processes = new Processes({
		entry: tools?.entry ?? new URL('./child', import.meta.url),
		plan,
		registry,
		downFile,
		requestOf: (planned) => requestOf(planned, shared, order.gateway?.url),
		variablesOf: (planned) => variablesOf(planned, shared),
		onRunning: (planned, message) => {
			const opening = order.running(planned, message.gateway);
			startDue();
			if (opening === undefined || interruption.signal.aborted) return;
			const gateway = { ...opening.gateway, consoleUrl: served && collector?.url };
			greet(app, { ...opening, gateway }, json);
			scaling.use(new Autoscaling({ plan, processes, dataOf }));
		},
		onEnded: (planned) => {
			order.ended(planned);
			startDue();
		},
	});
	interruption.onImpatience = () => processes.killAll();
	startDue();
	await Promise.race([interruption.requested(), allOf(runs)]);
	scaling.dispose();
	// Ends all faults: a frozen process could not stop.
	await served?.[Symbol.asyncDispose]();
	// The last calls of the gateway may still need any service.
	await Promise.all(plan.filter(({ group }) => group.hasGateway).map((one) => processes.stop(one)));
	await processes.stopAll();
	await allOf(runs);
	// Without a request to stop, all processes stay down.
	return interruption.signal.aborted ? interruption.endCode : exitCodes.found;
}

/** Unlike `Promise.all`, it also waits for promises that are added later. */
async function allOf(promises: readonly Promise<void>[]): Promise<void> {
	for (const promise of promises) await promise;
}

/**
 * On a database server, processes that others start can join. A configured registry then lists only the services of external
 * processes, if there are any.
 */
function isListedOnServer({ app, settings: { databases, transport } }: OpenProject): boolean {
	return databases !== undefined && (transport?.registry === undefined || app.external.length > 0);
}

function registryFileOf(opened: OpenProject, root: string): RegistryFile | undefined {
	const { app, settings } = opened;
	// External processes cannot read the database server.
	if (isListedOnServer(opened) && app.external.length === 0) return undefined;
	const registry = settings.transport?.registry;
	const services = app.external.map(({ name, version }) => `${name}@${version}`);
	return new RegistryFile(join(root, `${app.name}.instances.json`), { services, registry });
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

function greet({ name }: App, { running, missing, gateway }: Opening, json: boolean): void {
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
