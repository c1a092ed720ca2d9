/**
 * Prisma on PostgreSQL.
 *
 * @module
 */

import { type Binding, binding, checkDialect } from './binding.ts';
import { type PrismaAdapter, prismaAdapter } from './prisma/adapter.ts';
import { boundClient, internalsOf } from './prisma/bound-client.ts';

export type { Binding, Handle } from './binding.ts';
export { type DriverError, isDriverError } from './driver-error.ts';
export type { PrismaAdapter } from './prisma/adapter.ts';

/** The options of `bindPrisma`. */
export interface PrismaOptions {
	/** The schema of the models: `schema` of the service's option `database`. Default: `public`. */
	readonly schema?: string;
}

/**
 * Prepares Prisma 7.10 for services with `database: { dialect: 'postgres' }`. Await it once, at the top of a module: it
 * loads Prisma's query compiler, for which a transaction must not wait. `$transaction` of its clients makes a savepoint.
 *
 * @param create Makes the client that all transactions share, with its extensions. It has no connection.
 * @throws {TypeError} The version of Prisma is not supported.
 * @example
 * const db = await bindPrisma((adapter) => new PrismaClient({ adapter }));
 * const found = await read((t) => db(t).book.findMany());
 */
export async function bindPrisma<Client extends { $connect(): Promise<void> }>(
	create: (adapter: PrismaAdapter) => Client,
	{ schema = 'public' }: PrismaOptions = {},
): Promise<Binding<Client>> {
	const adapter = prismaAdapter(schema);
	const client = create(adapter);
	const shared = internalsOf(client, adapter);
	await client.$connect();
	return binding((t) => {
		checkDialect(t, 'postgres', 'prisma');
		return boundClient(shared, t) as Client;
	});
}
