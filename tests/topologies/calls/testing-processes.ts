import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { postgres } from '@flotilla/postgres';
import { run, staticRegistry } from 'flotilla/run';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import app from './app.ts';
import type { World } from './behaviours.ts';

const services = ['callee', 'front'];
const main = fileURLToPath(new URL('./process.ts', import.meta.url));

export interface ProcessesOptions {
	/** How many processes run each service. */
	readonly instances: number;
	/** The database server; absent if each process has its own embedded databases. */
	readonly postgres?: { readonly url: string; readonly prefix: string } | undefined;
}

/** The options of a process. */
export interface ProcessOptions extends Pick<ProcessesOptions, 'postgres'> {
	readonly serve: readonly string[];
	readonly port: number;
	readonly dataDir: string;
	/** The ports of all processes by service, for those without a database server as their registry. */
	readonly ports: Readonly<Record<string, readonly number[]>>;
}

/** Starts the processes of each service, and a client in this process. */
export async function openProcesses(
	opened: AsyncDisposableStack,
	{ instances, postgres: server }: ProcessesOptions,
): Promise<World> {
	const directory = await mkdtemp(join(tmpdir(), 'behaviour-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const free = [...(await freePorts(services.length * instances))];
	const ports = Object.fromEntries(services.map((name) => [name, free.splice(0, instances)]));
	const children = new Map<string, readonly ChildProcess[]>();
	const kill = async (service: string): Promise<void> => {
		await Promise.all((children.get(service) ?? []).map(end));
	};
	opened.defer(async () => {
		for (const service of services) await kill(service);
	});
	const start = async (service: string): Promise<void> => {
		const started = (ports[service] ?? []).map((port, index) => {
			const own = { serve: [service], port, dataDir: join(directory, `${service}-${index}`) };
			const options: ProcessOptions = { ...own, ports, postgres: server };
			return fork(main, [JSON.stringify(options)], { stdio: 'inherit' });
		});
		children.set(service, started);
		await Promise.all(started.map(ready));
	};
	await Promise.all(services.map(start));
	const fleet = opened.use(
		await run(app, {
			dataDir: join(directory, 'client'),
			serve: [],
			logLevel: 'error',
			transport: {
				token: FLEET_TOKEN,
				...(server === undefined && { registry: registryOf(ports) }),
			},
			...(server && { databases: databasesOn(server), limits: { databaseConnections: 4 } }),
		}),
	);
	return {
		client: (contract, options) => fleet.client(contract, { principal: options?.principal }),
		sleep: (ms) => sleep(ms),
		kill,
		start,
	};
}

/** The databases of a process, and the registry of its fleet. */
export function databasesOn(server: { readonly url: string; readonly prefix: string }) {
	return postgres({ ...server, layout: 'schema' });
}

export const FLEET_TOKEN = 'the token of this test fleet';

/** @param ports The ports on this machine by service. */
export function registryOf(
	ports: Readonly<Record<string, readonly number[]>>,
): ReturnType<typeof staticRegistry> {
	const endpoints = Object.entries(ports).map(([service, all]) => [
		service,
		all.map((port) => ({ host: '127.0.0.1', port })),
	]);
	return staticRegistry(Object.fromEntries(endpoints));
}

function ready(child: ChildProcess): Promise<void> {
	return new Promise((resolve, reject) => {
		child.once('message', () => resolve());
		child.once('exit', (code) => reject(new Error(`a process ended with exit code ${code}`)));
	});
}

async function end(child: ChildProcess): Promise<void> {
	if (child.exitCode !== null || child.signalCode !== null) return;
	child.removeAllListeners('exit');
	const ended = once(child, 'exit');
	child.kill('SIGKILL');
	await ended;
}
