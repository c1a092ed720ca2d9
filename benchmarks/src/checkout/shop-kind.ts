import type { ProcessTree } from '../harness/process-tree.ts';

/** An implementation of the shop, and its processes. */
export interface ShopKind {
	/** The services of each process: users, products, orders, payments and gateway, each once. */
	readonly processes: readonly (readonly string[])[];
	/** The source files and folders of the implementation. */
	readonly sources: readonly string[];
	/** Returns the command for one process. */
	command(serve: readonly string[], place: ShopPlace): readonly string[];
	/** Returns additional environment variables for the process. */
	environment?(serve: readonly string[], place: ShopPlace): Readonly<Record<string, string>>;
	/** The longest pause before it resumes interrupted work after a crash; 0 if it never does. */
	readonly resumesAfterMs: number;
	/** Selects `id` and `status` of all orders, if no table `orders` has them. */
	readonly ordersSql?: string;
	/** A server that it uses but does not start, such as a database server. */
	readonly server?: () => Promise<ShopServer>;
}

/** The folder, ports and database of one start of a shop. */
export interface ShopPlace {
	/** The data folder, used by this start only. */
	readonly folder: string;
	/** The ports by service; `gateway` serves HTTP. */
	readonly ports: Readonly<Record<string, number>>;
	/** The name of its database on a shared server: a-z, 0-9 and _. */
	readonly database: string;
}

export type DatabasePlace = Pick<ShopPlace, 'database'>;

export interface ShopServer {
	/** Creates the database for a start, with a schema for each service. */
	prepare(place: DatabasePlace): Promise<void>;
	/** Returns the processes of the server, except those that serve other databases. */
	processes(place: DatabasePlace): ProcessTree;
	/** Reads the tables of a service. */
	rows(place: ShopPlace, service: string, sql: string): Promise<readonly object[]>;
	forget(place: DatabasePlace): Promise<void>;
	close(): Promise<void>;
}

export const services: readonly string[] = ['users', 'products', 'orders', 'payments'];
export const oneProcess: ShopKind['processes'] = [[...services, 'gateway']];
export const processEach: ShopKind['processes'] = [...services, 'gateway'].map((name) => [name]);
