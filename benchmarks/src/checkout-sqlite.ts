import { buildShop } from './checkout/built-shop.ts';
import {
	concurrencies,
	crashes,
	type Peers,
	packages,
	ratiosOf,
	type ShopId,
	shopSubject,
} from './checkout/chapter.ts';
import type { Bench } from './harness/bench.ts';
import { compileNestjs } from './peers/compile-nestjs.ts';

const shop = (id: ShopId, subject: string, variant: string) =>
	shopSubject({ id, subject, variant: `${variant}, SQLite`, group: 'SQLite' });

const inOneProcess: Peers = { NestJS: 'nestjsOneProcess', Moleculer: 'moleculerOneNode' };
const inProcesses: Peers = { NestJS: 'nestjsProcesses', Moleculer: 'moleculerNodes' };

/** The checkout on SQLite, and the cold start of the shops. */
export const bench: Bench = {
	name: 'checkout-sqlite',
	url: import.meta.url,
	about: [
		'The [checkout](checkout.md) on SQLite, and the cold start of the shops. That page describes the shops, their checks and the warm-up. All databases are synced to disk before any response, with WAL and `synchronous=FULL`. The row "by a saga" has the default of the full shop, which also commits a job and a journal.',
		'**Cold start** is the time from the start of the processes, on an empty directory, until users, products and payments have responded through the gateway; the median of five, or with `--brief` a single start of a shop with several processes. Flotilla and Moleculer strip the types of their sources during that time; NestJS is compiled beforehand, but not bundled. The row "built" starts from the bundle and the compile cache of `flotilla build`.',
	],
	unit: 'orders/s',
	concurrencies,
	plan: { rounds: 9, roundMs: 1_000, warmUpOperations: 30_000, warmUpMs: 500 },
	latencyUnit: 'ms',
	subjects: [
		shop('plainOneProcess', 'Flotilla', 'plain shop, one process'),
		shop('plainProcesses', 'Flotilla', 'plain shop, a process each'),
		shop('flotillaOneProcess', 'Flotilla', 'full shop, one process'),
		shop('flotillaBuilt', 'Flotilla', 'full shop, built, one process'),
		shop('flotillaSaga', 'Flotilla', 'full shop by a saga, one process'),
		shop('nestjsOneProcess', 'NestJS', 'one process, TCP'),
		shop('nestjsProcesses', 'NestJS', 'a process each, TCP'),
		shop('moleculerOneNode', 'Moleculer', 'one node'),
		shop('moleculerNodes', 'Moleculer', 'a node each, TCP'),
	],
	own: ['plainOneProcess'],
	ratios: [
		...ratiosOf('plain shop, SQLite, one process', {
			of: 'plainOneProcess',
			peers: inOneProcess,
			goals: { 16: { atLeast: 0.8 } },
		}),
		...ratiosOf('plain shop, SQLite, a process each', { of: 'plainProcesses', peers: inProcesses }),
		...ratiosOf('full shop, SQLite, one process', {
			of: 'flotillaOneProcess',
			peers: inOneProcess,
		}),
		{
			name: 'full shop, built, one process: cold start of NestJS over ours',
			of: 'flotillaBuilt',
			against: 'nestjsOneProcess',
			concurrency: 1,
			metric: 'coldStartMs',
			atLeast: 1.5,
		},
	],
	observed: crashes,
	prepare: () => {
		compileNestjs();
		buildShop();
	},
	packages,
};
