import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { compiledNestjs } from '../peers/compile-nestjs.ts';
import { builtShopCommand } from './built-shop.ts';
import { node, oneProcess, processEach, type ShopKind } from './shop-kind.ts';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
/** Returns the source directory of a workspace. */
const sourcesOf = (workspace: string): string =>
	fileURLToPath(new URL('.', import.meta.resolve(workspace)));

const flotillaSources = ['contracts', 'users', 'products', 'orders', 'payments', 'app'].map(
	(name) => sourcesOf(`@shop/${name}`),
);
/** The maximum backoff between two deliveries of a failed event. */
const PARKED_DELAY_MS = 30_000;
const flotillaMain = here('./flotilla-process.ts');
const fleetToken = randomBytes(16).toString('hex');
const ofSources = [...node, '--conditions=flotilla-src'];

export const plainOneProcess: ShopKind = {
	processes: oneProcess,
	sources: [
		sourcesOf('@examples/plain-shop'),
		here(import.meta.resolve('@examples/plain-shop/config')),
	],
	command: [...ofSources, here('./plain-process.ts')],
	environment: { STORE_FLEET_TOKEN: fleetToken },
	resumesAfterMs: PARKED_DELAY_MS,
};
export const plainProcesses: ShopKind = { ...plainOneProcess, processes: processEach };
export const plainPostgres: ShopKind = { ...plainProcesses, onPostgres: true };

export const drizzlePostgres: ShopKind = {
	...plainPostgres,
	sources: [
		here('./drizzle-shop'),
		...['contracts', 'users', 'config'].map((name) =>
			here(import.meta.resolve(`@examples/plain-shop/${name}`)),
		),
	],
	environment: { STORE_FLEET_TOKEN: fleetToken, STORE_SCHEMA: 'drizzle' },
};

export const flotillaOneProcess: ShopKind = {
	processes: oneProcess,
	sources: [...flotillaSources, flotillaMain],
	command: [...ofSources, flotillaMain],
	environment: { STORE_FLEET_TOKEN: fleetToken },
	resumesAfterMs: PARKED_DELAY_MS,
	ordersSql: `
		select ordering_key as id, replace(replace(event, 'orders@1/', ''), 'opened', 'pending') as status
		from flotilla_streams join flotilla_log using (stream, version)`,
};
export const flotillaBuilt: ShopKind = { ...flotillaOneProcess, command: builtShopCommand };
export const flotillaSaga: ShopKind = {
	...flotillaOneProcess,
	environment: { STORE_FLEET_TOKEN: fleetToken, STORE_CHECKOUT: 'saga' },
};
export const flotillaProcesses: ShopKind = { ...flotillaOneProcess, processes: processEach };

export const flotillaPostgres: ShopKind = {
	...flotillaProcesses,
	onPostgres: true,
	hasCountBudgets: true,
};

export const flotillaSagaPostgres: ShopKind = {
	...flotillaSaga,
	processes: processEach,
	onPostgres: true,
};

/** Returns the sources for one of the two databases, because a real team would support only one. */
const peerSources = (shop: string, database: 'sqlite' | 'postgres'): readonly string[] =>
	['peer-shop', shop, 'peer-databases/database.ts', `peer-databases/${database}.ts`].map((path) =>
		here(`../peers/${path}`),
	);

export const nestjsOneProcess: ShopKind = {
	processes: oneProcess,
	sources: peerSources('nestjs-shop', 'sqlite'),
	command: [...node, fileURLToPath(compiledNestjs('nestjs-shop/main.js'))],
	resumesAfterMs: 0,
};
export const nestjsProcesses: ShopKind = { ...nestjsOneProcess, processes: processEach };
export const nestjsPostgres: ShopKind = {
	...nestjsProcesses,
	onPostgres: true,
	sources: peerSources('nestjs-shop', 'postgres'),
};

export const moleculerOneNode: ShopKind = {
	processes: oneProcess,
	sources: peerSources('moleculer-shop', 'sqlite'),
	command: [...node, here('../peers/moleculer-shop/main.ts')],
	resumesAfterMs: 0,
};
export const moleculerNodes: ShopKind = {
	...moleculerOneNode,
	processes: processEach,
	environment: { STORE_NODES: processEach.flat().join(',') },
};
export const moleculerPostgres: ShopKind = {
	...moleculerNodes,
	onPostgres: true,
	sources: peerSources('moleculer-shop', 'postgres'),
};

export const dbosPostgres: ShopKind = {
	processes: processEach,
	onPostgres: true,
	sources: [
		...peerSources('dbos-shop', 'postgres'),
		here('../peers/nestjs-shop/schemas.ts'),
		here('../peers/durable/dbos-checkout.mjs'),
	],
	command: [...node, here('../peers/dbos-shop/main.ts')],
	// It retries sooner, but gets the same patience.
	resumesAfterMs: PARKED_DELAY_MS,
};

const distanceMs = 2;
export const drizzleDistant: ShopKind = { ...drizzlePostgres, distanceMs };
export const moleculerDistant: ShopKind = { ...moleculerPostgres, distanceMs };
export const dbosDistant: ShopKind = { ...dbosPostgres, distanceMs };
