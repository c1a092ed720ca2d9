import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { catalogue } from '@shop/products';
import { ended, stopped } from '../harness/child-process.ts';
import type { ProcessTree } from '../harness/process-tree.ts';
import { HttpClient } from '../load/http-client.ts';
import { freePorts, whenResponding } from '../load/ports.ts';
import { openScratch } from '../load/scratch.ts';
import { kill, spawnWithUs } from '../load/spawn-with-us.ts';
import { rowsAt } from './postgres-server.ts';
import { type ShopKind, services } from './shop-kind.ts';

const START_LIMIT_MS = 60_000;

/** The processes of one shop, with a temporary data directory. */
export interface RunningShop {
	readonly client: HttpClient;
	readonly operatorToken: string;
	/**
	 * The time from the start of the first process until users, products and payments have responded.
	 */
	readonly coldStartMs: number;
	/** The processes of the shop and of its database server. */
	processes(): ProcessTree;
	/** The ids of the processes of the shop alone. */
	ids(): readonly number[];
	/** The processes of its database server; none for SQLite. */
	serverProcesses(): ProcessTree;
	/** Kills the process of this service, and starts it again. */
	restart(service: string): Promise<void>;
	/** Reads the tables of a service that has its own process. */
	rows(service: string, sql: string): Promise<readonly object[]>;
	readonly ordersSql: string;
	stop(): Promise<void>;
}

/** An empty database, and the processes of its server if they are measured. */
export interface ShopDatabase {
	readonly url: string;
	processes?(): ProcessTree;
}

/**
 * @param given Default: a new database on the shared server, if the shop needs one.
 * @throws {Error} The shop does not respond in time, or one of its processes ends.
 */
export async function startShop(kind: ShopKind, given?: ShopDatabase): Promise<RunningShop> {
	await using opened = new AsyncDisposableStack();
	const { scratch, database } = await openScratch(
		opened,
		kind.onPostgres === true && given === undefined,
	);
	const { directory, databaseUrl: url = given?.url } = scratch;
	const serverProcesses = (): ProcessTree => (given ?? database)?.processes?.() ?? { roots: [] };
	const names = [...services, 'gateway'].flatMap((name) => [name, `${name}-node`]);
	const ports = await freePorts(names.length);
	const port = ports[names.indexOf('gateway')] ?? 0;
	const operatorToken = randomBytes(32).toString('base64url');
	const catalogueFile = join(directory, 'catalogue.json');
	await writeFile(catalogueFile, JSON.stringify(catalogue));
	const start = (serve: readonly string[]): ChildProcess => {
		const env = {
			...process.env,
			STORE_SERVE: serve.join(','),
			STORE_PORTS: names.map((name, index) => `${name}=${ports[index]}`).join(','),
			STORE_DATA: join(directory, serve.join('-')),
			...(url !== undefined && { STORE_DATABASE: url }),
			STORE_CATALOGUE: catalogueFile,
			STORE_OPERATOR_TOKEN: operatorToken,
			...kind.environment,
		};
		return spawnWithUs(kind.command, { env, stdio: ['ignore', 'ignore', 'inherit'] });
	};
	for (const serve of kind.processes) await mkdir(join(directory, serve.join('-')));
	const startMs = performance.now();
	const children = kind.processes.map(start);
	const client = new HttpClient(port);
	opened.defer(async () => {
		client.close();
		for (const child of children) child.kill('SIGTERM');
		await Promise.all(children.map(stopped));
	});
	await Promise.race([whenReady(port, operatorToken), ...children.map((child) => ended(child))]);
	const ids = () => children.map(({ pid }) => pid ?? 0);
	const running = opened.move();
	return {
		client,
		operatorToken,
		coldStartMs: performance.now() - startMs,
		processes: () => {
			const { roots, without = [] } = serverProcesses();
			return { roots: [...ids(), ...roots], without };
		},
		ids,
		serverProcesses,
		restart: async (service) => {
			const index = kind.processes.findIndex((serve) => serve.includes(service));
			const [child, serve] = [children[index], kind.processes[index]];
			if (child === undefined || serve === undefined) throw new Error(`no process of ${service}`);
			await kill(child);
			children[index] = start(serve);
		},
		rows: async (service, sql) => {
			if (url !== undefined) return rowsAt(url, service, sql);
			const file = join(directory, service, `${service}.sqlite`);
			using sqlite = new DatabaseSync(file, { readOnly: true });
			return sqlite.prepare(sql).all();
		},
		ordersSql: kind.ordersSql ?? 'select id, status from orders',
		stop: () => running.disposeAsync(),
	};
}

/** Waits until every service responds. */
async function whenReady(port: number, operatorToken: string): Promise<void> {
	await whenResponding(port, '/v1/products/COF-001', START_LIMIT_MS, { status: 200 });
	await whenResponding(port, '/v1/keys', START_LIMIT_MS, { status: 200 });
	const headers = { authorization: `Bearer ${operatorToken}` };
	await whenResponding(port, '/v1/ledger', START_LIMIT_MS, { status: 200, headers });
}
