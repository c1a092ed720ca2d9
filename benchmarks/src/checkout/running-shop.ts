import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { catalogue } from '@shop/products';
import { ended, stopped } from '../harness/child-process.ts';
import type { ProcessTree } from '../harness/process-tree.ts';
import { HttpClient } from '../load/http-client.ts';
import { freePorts, whenAnswering } from '../load/ports.ts';
import { spawnWithUs } from '../load/spawn-with-us.ts';
import { type ShopKind, type ShopPlace, type ShopServer, services } from './shop-kind.ts';

const START_LIMIT_MS = 60_000;

/** The processes of one shop, with a temporary data folder. */
export interface RunningShop {
	readonly client: HttpClient;
	readonly operatorToken: string;
	/**
	 * The time from the start of the first process until users, products and payments have responded.
	 */
	readonly coldStartMs: number;
	/** The processes of the shop and of its database server. */
	processes(): ProcessTree;
	/** Kills the process of this service, and starts it again. */
	restart(service: string): Promise<void>;
	/** Reads the tables of a service that has its own process. */
	rows(service: string, sql: string): Promise<readonly object[]>;
	readonly ordersSql: string;
	stop(): Promise<void>;
}

/** @throws {Error} The shop does not respond in time, or one of its processes ends. */
export async function startShop(
	kind: ShopKind,
	server: ShopServer | undefined,
): Promise<RunningShop> {
	const place = await newPlace();
	const { folder, ports } = place;
	const operatorToken = randomBytes(32).toString('base64url');
	const catalogueFile = join(folder, 'catalogue.json');
	await writeFile(catalogueFile, JSON.stringify(catalogue));
	await server?.prepare(place);
	const start = (serve: readonly string[]): ChildProcess => {
		const own: ShopPlace = { ...place, folder: join(folder, serve.join('-')) };
		const env = {
			...process.env,
			STORE_SERVE: serve.join(','),
			STORE_PORTS: Object.entries(ports)
				.map(([name, port]) => `${name}=${port}`)
				.join(','),
			STORE_DATA: own.folder,
			STORE_CATALOGUE: catalogueFile,
			STORE_OPERATOR_TOKEN: operatorToken,
			...kind.environment?.(serve, own),
		};
		return spawnWithUs(kind.command(serve, own), { env, stdio: ['ignore', 'ignore', 'inherit'] });
	};
	for (const serve of kind.processes) await mkdir(join(folder, serve.join('-')));
	const startMs = performance.now();
	const children = kind.processes.map(start);
	const client = new HttpClient(ports.gateway ?? 0);
	const stop = async (): Promise<void> => {
		client.close();
		for (const child of children) child.kill('SIGTERM');
		await Promise.all(children.map(stopped));
		await server?.forget(place);
		await rm(folder, { recursive: true, force: true });
	};
	try {
		await Promise.race([answering(place, operatorToken), ...children.map((child) => ended(child))]);
		return {
			client,
			operatorToken,
			coldStartMs: performance.now() - startMs,
			processes: () => {
				const { roots = [], without = [] } = server?.processes(place) ?? {};
				return { roots: [...children.map(({ pid }) => pid ?? 0), ...roots], without };
			},
			restart: async (service) => {
				const index = kind.processes.findIndex((serve) => serve.includes(service));
				const [child, serve] = [children[index], kind.processes[index]];
				if (child === undefined || serve === undefined) throw new Error(`no process of ${service}`);
				child.kill('SIGKILL');
				await stopped(child);
				children[index] = start(serve);
			},
			rows: async (service, sql) => {
				if (server !== undefined) return server.rows(place, service, sql);
				const file = join(folder, service, `${service}.sqlite`);
				using database = new DatabaseSync(file, { readOnly: true });
				return database.prepare(sql).all();
			},
			ordersSql: kind.ordersSql ?? 'select id, status from orders',
			stop,
		};
	} catch (error) {
		await stop();
		throw error;
	}
}

async function newPlace(): Promise<ShopPlace> {
	const names = [...services, 'gateway'].flatMap((name) => [name, `${name}-node`]);
	const ports = await freePorts(names.length);
	return {
		folder: await mkdtemp(join(tmpdir(), 'flotilla-bench-')),
		ports: Object.fromEntries(names.map((name, index) => [name, ports[index] ?? 0])),
		database: `bench_${randomBytes(4).toString('hex')}`,
	};
}

/** Waits until every service responds. */
async function answering({ ports }: ShopPlace, operatorToken: string): Promise<void> {
	const port = ports.gateway ?? 0;
	await whenAnswering(port, '/v1/products/COF-001', START_LIMIT_MS, { status: 200 });
	await whenAnswering(port, '/v1/keys', START_LIMIT_MS, { status: 200 });
	const headers = { authorization: `Bearer ${operatorToken}` };
	await whenAnswering(port, '/v1/ledger', START_LIMIT_MS, { status: 200, headers });
}
