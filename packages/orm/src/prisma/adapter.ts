import { AsyncLocalStorage } from 'node:async_hooks';
import { PrismaPg } from '@prisma/adapter-pg';
import type { PgPool } from '../pg/pool.ts';
import type { PgQueryConfig } from '../pg/result.ts';
import { readingUtc, sendingZones } from './times.ts';

/** The adapter to pass to `new PrismaClient({ adapter })`. */
export type PrismaAdapter = Pick<PrismaPg, 'provider' | 'adapterName' | 'connect'>;

/** The part of a pool that Prisma's adapter calls. */
export interface RequestPool {
	query(config: PgQueryConfig): Promise<unknown>;
	connect(): Promise<Pick<PgPool, 'query' | 'release' | 'on' | 'removeListener'>>;
}

/** Prisma has one adapter for all requests, and passes it nothing that identifies their callers. */
export const poolOfRequest: AsyncLocalStorage<RequestPool> = new AsyncLocalStorage();

function currentPool(): RequestPool {
	const pool = poolOfRequest.getStore();
	if (pool !== undefined) return pool;
	throw new TypeError(
		'The shared PrismaClient has no connection. The statement was not sent. Use db(t) inside a transaction.',
	);
}

const routingPool: RequestPool = {
	query: (config) => currentPool().query(readingUtc(config)),
	async connect() {
		const client = await currentPool().connect();
		const query = client.query.bind(client);
		return Object.assign(client, { query: (config: PgQueryConfig) => query(readingUtc(config)) });
	},
};

/** Makes Prisma's own adapter for `pg`, with its values and error codes, on the pool of each request. */
export function prismaAdapter(schema: string): PrismaAdapter {
	const factory = new PrismaPg({}, { schema });
	return {
		provider: factory.provider,
		adapterName: factory.adapterName,
		async connect() {
			// The factory accepts only a pool from its copy of `pg`. The one that it makes never connects.
			const adapter = Object.assign(await factory.connect(), { client: routingPool });
			if (adapter.underlyingDriver() !== (routingPool as unknown)) throwUnsupportedPrisma();
			const start = adapter.startTransaction.bind(adapter);
			adapter.startTransaction = async (level) => sendingZones(await start(level));
			return sendingZones(adapter);
		},
	};
}

export function throwUnsupportedPrisma(): never {
	throw new TypeError(
		'This version of Prisma cannot be bound to transactions. Install @prisma/client and @prisma/adapter-pg 7.10.',
	);
}
