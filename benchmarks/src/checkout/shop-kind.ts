import { nodeFlags } from '../harness/node-flags.ts';

/** An implementation of the shop, and its processes. */
export interface ShopKind {
	/** The services of each process: users, products, orders, payments and gateway, each once. */
	readonly processes: readonly (readonly string[])[];
	/** The source files and directories of the implementation. */
	readonly sources: readonly string[];
	/** The command of each process. */
	readonly command: readonly string[];
	/** Additional environment variables for each process. */
	readonly environment?: Readonly<Record<string, string>>;
	/** The maximum delay before it resumes interrupted work after a crash; 0 if it never does. */
	readonly resumesAfterMs: number;
	/** Selects `id` and `status` of all orders, if no table `orders` has them. */
	readonly ordersSql?: string;
	readonly onPostgres?: true;
	/** The time that a proxy adds to each round trip to PostgreSQL. Default: no proxy. */
	readonly distanceMs?: number;
	/** Whether `orderBudgets` apply to it. */
	readonly hasCountBudgets?: true;
}

export const services: readonly string[] = ['users', 'products', 'orders', 'payments'];
export const oneProcess: ShopKind['processes'] = [[...services, 'gateway']];
export const processEach: ShopKind['processes'] = [...services, 'gateway'].map((name) => [name]);

export const node: readonly string[] = [process.execPath, ...nodeFlags];
