import { once } from 'node:events';
import { extname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { type App, FlotillaError } from 'flotilla';
import type { Address } from 'flotilla/run';
import type { TypedSettings } from '../config/flags.ts';
import type { Settings } from '../config/schema.ts';
import { checkSqlite, groupOf } from '../project/process-groups.ts';
import type { Project } from '../project/project.ts';
import { appDirOf } from './data-directory.ts';
import { partOf } from './part.ts';
import { type RunningApp, type StartOptions, startApp } from './serve.ts';

/** Whether the kernel spreads the connections of one port over its listeners. */
export const CAN_SHARE_PORTS: boolean = process.platform === 'linux';

/** The `workerData` of `worker.ts`. */
export interface WorkerRequest {
	readonly project: Project;
	readonly typed: TypedSettings;
	readonly appDir: string;
}

/** The instance of the main thread. Closing it closes those of the workers, too. */
export interface RunningInstances extends RunningApp {
	/** Where other processes reach each instance. */
	readonly addresses: readonly Address[];
}

/**
 * Starts an instance of an app for each of `cpus`: the first in this thread, the others in worker threads. They
 * share nothing but the port of the gateway. If one ends by itself, the process ends.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, or an error of `startApp`. Everything is closed again.
 */
export async function startInstances(
	app: App,
	settings: Settings,
	options: StartOptions,
): Promise<RunningInstances> {
	const { cpus = 1, listen, operations } = settings;
	if (cpus > 1) checkWorkers(app, settings, cpus);
	const first = await startApp(app, settings, {
		...options,
		...(cpus > 1 && { sharesPort: true }),
	});
	const appDir = options.appDir ?? appDirOf(app, settings, options.project);
	const starts = Array.from({ length: cpus - 1 }, (_, index) => {
		const typed = {
			...options.typed,
			data: join(first.data, `worker-${index + 2}`),
			telemetry: settings.telemetry ?? first.collector?.url ?? 'off',
			listen: shifted(listen, index + 1),
			...(operations && { operations: shifted(operations, index + 1) }),
			...(first.gateway && settings.port === 0 && { port: new URL(first.gateway.url).port }),
		};
		return startWorker({ project: options.project, typed, appDir });
	});
	const started = await Promise.allSettled(starts);
	const workers = started.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
	const close = async (): Promise<void> => {
		const closed = Promise.all(workers.map((one) => one[Symbol.asyncDispose]()));
		// The collector of the first instance takes the last telemetry of the others.
		if (first.collector !== undefined) await Promise.allSettled([closed]);
		await Promise.all([closed, first[Symbol.asyncDispose]()]);
	};
	const failed = started.find((one) => one.status === 'rejected');
	if (failed !== undefined) {
		await close();
		throw failed.reason;
	}
	const addresses = [first.fleet, ...workers].flatMap(({ address }) => address ?? []);
	return { ...first, addresses, [Symbol.asyncDispose]: close };
}

function checkWorkers(app: App, settings: Settings, cpus: number): void {
	const refuse = (problem: string): never => {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', `'cpus' is ${cpus}. ${problem}`);
	};
	const { options, hasGateway } = partOf(settings);
	if (hasGateway && !CAN_SHARE_PORTS)
		refuse('Only Linux lets several gateways share a port. Set it to 1.');
	if (settings.member !== undefined) refuse('A member has one copy of the data. Set it to 1.');
	if (settings.mesh !== undefined)
		refuse('A join token admits one instance to a mesh. Set it to 1.');
	if (settings.database !== undefined) return;
	const group = groupOf(app, app.name, { cpus, ...(options.serve && { serve: options.serve }) });
	checkSqlite(group, (_, problem) => refuse(problem));
}

/** Returns an address with a later port. Port 0 stays, because it means any. */
function shifted(address: string, by: number): string {
	return address.replace(/\d+$/, (port) => (Number(port) === 0 ? port : `${Number(port) + by}`));
}

async function startWorker(workerData: WorkerRequest) {
	const worker = new Worker(new URL(`./worker${extname(import.meta.url)}`, import.meta.url), {
		workerData,
	});
	// Half a process would look healthy to its supervisor.
	const endProcess = (code: number): void => {
		console.error(
			`The worker on ${workerData.typed.data} has ended with ${code}, so the process ends.`,
		);
		process.exit(1);
	};
	worker.once('exit', endProcess);
	const [address] = await once(worker, 'message').catch((error: unknown) => {
		worker.off('exit', endProcess);
		throw error;
	});
	return {
		address: address as Address | undefined,
		[Symbol.asyncDispose]: async (): Promise<void> => {
			worker.off('exit', endProcess).postMessage('stop');
			await once(worker, 'exit');
		},
	};
}
