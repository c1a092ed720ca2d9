import { once } from 'node:events';
import { extname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { FlotillaError } from 'flotilla';
import type { Config } from '../config/config.ts';
import { type ConfigSources, configFileOf } from '../config/read-config.ts';
import { loadMesh } from '../mesh/load-mesh.ts';
import { checkSqlite, groupOf } from '../project/process-groups.ts';
import { appDirOf } from './data-directory.ts';
import { defined } from './defined.ts';
import { closingWith, type Server } from './instance.ts';
import type { Launch } from './launch.ts';
import { certifiedNames, joinVariables } from './mesh.ts';
import { hasGateway, hasPeers, isReplicated } from './part.ts';
import { shiftedPorts } from './shifted-ports.ts';

/** Whether the kernel spreads the connections of one port over its listeners. */
export const CAN_SHARE_PORTS: boolean = process.platform === 'linux';

/** The `workerData` of `worker.ts`: the arguments of `serve`. */
export interface WorkerRequest {
	readonly config: Config;
	readonly sources: ConfigSources;
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: this configuration cannot run in several threads. */
export function checkWorkers({ app, settings, config }: Launch): void {
	const { cpus, serve, databases, reusePort, transport } = settings;
	const reject = (problem: string): never => {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', `'cpus' is ${cpus}. ${problem}`);
	};
	if (hasGateway(settings) && !CAN_SHARE_PORTS)
		reject('Only Linux lets several gateways share a port. Set it to 1.');
	if (reusePort === false) reject("The threads share a port. Remove 'reusePort'.");
	if (isReplicated(settings)) reject('A member has one copy of the data. Set it to 1.');
	if (transport?.instance !== undefined)
		reject("Each thread needs its own name. Remove 'transport.instance'.");
	if (databases === undefined) {
		const group = groupOf(app, app.name, { cpus, ...(serve && { serve }) });
		checkSqlite(group, (_, problem) => reject(problem));
		if (group.crdts && !hasPeers(settings) && settings.mesh?.policy === undefined)
			reject(
				"The threads would not find each other, so their CRDTs would differ. Set it to 1, or set 'databases'.",
			);
	}
	const keys = Object.entries(config).flatMap(([key, value]) => (isData(value) ? [] : `'${key}'`));
	if (keys.length === 0) return;
	reject(
		`Functions and objects such as ${keys.join(', ')} cannot be passed to worker threads. ` +
			'Move them to a configuration file, and call serve({}, { file }).',
	);
}

/** Whether a copy of a value for another thread would be complete. */
function isData(value: unknown): boolean {
	if (typeof value !== 'object' || value === null) return typeof value !== 'function';
	const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
	return isPlain && Object.values(value).every(isData);
}

/**
 * Starts a worker thread for each further instance of `cpus`. They share nothing with the first but the port of the
 * gateway. If one exits, so does the process. If one fails to start, everything is closed, including `first`.
 */
export async function startWorkers(launch: Launch, first: Server): Promise<Server> {
	const started = await Promise.allSettled(
		Array.from({ length: launch.settings.cpus - 1 }, async (_, index) =>
			startWorker(await requestOf(launch, first, index + 1)),
		),
	);
	const workers = started.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
	const close = async (): Promise<void> => {
		const closed = Promise.all(workers.map((worker) => worker.close()));
		// The collector of the first instance receives the last telemetry of the others.
		if (first.collector !== undefined) await Promise.allSettled([closed]);
		await Promise.all([closed, first.close()]);
	};
	const failed = started.find((one) => one.status === 'rejected');
	if (failed !== undefined) {
		await close();
		throw failed.reason;
	}
	const addresses = [first, ...workers].flatMap((instance) => instance.addresses);
	return closingWith({ ...first, addresses }, close);
}

/** The differences from the first instance are passed as flags, which override all other sources. */
async function requestOf(launch: Launch, first: Server, offset: number): Promise<WorkerRequest> {
	const { app, config, settings, sources } = launch;
	const { telemetry = 'local', mesh: { url } = {} } = settings;
	const sponsor = url === undefined ? undefined : (await loadMesh()).sponsorAt(url, first.dataDir);
	const joining = await joinVariables(sponsor, certifiedNames(app, settings.serve));
	const ports = shiftedPorts(settings, offset);
	const flags = defined({
		cpus: '1',
		data: join(first.dataDir, `worker-${offset + 1}`),
		port: first.gateway && `${first.gateway.address.port}`,
		telemetry: telemetry === 'local' ? (first.collector?.url ?? 'off') : undefined,
	});
	return {
		config: { ...config, appDir: appDirOf(app, settings), reusePort: true },
		sources: {
			file: configFileOf(sources),
			environment: { ...(sources.environment ?? process.env), ...ports.environment, ...joining },
			flags: { ...sources.flags, ...ports.flags, ...flags },
		},
	};
}

async function startWorker(
	workerData: WorkerRequest,
): Promise<Pick<Server, 'addresses' | 'close'>> {
	const worker = new Worker(new URL(`./worker${extname(import.meta.url)}`, import.meta.url), {
		workerData,
	});
	// Half a process would look healthy to its supervisor.
	const endProcess = (code: number): void => {
		const dataDir = workerData.sources.flags?.data;
		console.error(`The worker on ${dataDir} has ended with ${code}, so the process ends.`);
		process.exit(1);
	};
	worker.once('exit', endProcess);
	const [addresses] = await once(worker, 'message').catch((error: unknown) => {
		worker.off('exit', endProcess);
		throw error;
	});
	return {
		addresses,
		close: async () => {
			worker.off('exit', endProcess).postMessage('stop');
			await once(worker, 'exit');
		},
	};
}
