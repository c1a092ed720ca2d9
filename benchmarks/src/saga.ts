import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPeers, noPostgres, peerVersions, serverVersions } from './load/missing.ts';
import { startWithScratch } from './load/scratch.ts';
import type { TripsModule } from './saga/trips.ts';

const concurrencies = [1, 16, 64];

interface Listed {
	readonly id: string;
	readonly subject: string;
	readonly database: string;
	readonly onPostgres: boolean;
	/** The URL of the system's module. */
	readonly system: string;
	readonly missing?: () => string | undefined;
}

const flotilla = import.meta.resolve('./saga/flotilla.ts');

export const systems: readonly Listed[] = [
	{ id: 'flotilla', subject: 'Flotilla', database: 'SQLite', onPostgres: false, system: flotilla },
	{
		id: 'postgres',
		subject: 'Flotilla',
		database: 'PostgreSQL',
		onPostgres: true,
		system: flotilla,
		missing: noPostgres,
	},
	{
		id: 'restate',
		subject: 'Restate',
		database: 'its own server',
		onPostgres: false,
		system: import.meta.resolve('./peers/durable/restate.mjs'),
		missing: () => noPeers('durable'),
	},
	{
		id: 'dbos',
		subject: 'DBOS',
		database: 'PostgreSQL',
		onPostgres: true,
		system: import.meta.resolve('./peers/durable/dbos.mjs'),
		missing: () => noPeers('durable') ?? noPostgres(),
	},
];

const variants = ['local steps', 'steps that call services'] as const;
type Variant = (typeof variants)[number];

function subjectOf(variant: Variant, listed: Listed): BenchSubject {
	const { id, subject, database, onPostgres, system, missing } = listed;
	const callsServices = variant !== 'local steps';
	return {
		id: `${id}, ${variant}`,
		group: variant,
		subject,
		variant: `${variant}, ${database}`,
		start: async () => {
			const { tripsSubject } = await import('./saga/trips.ts');
			const module = (await import(system)) as TripsModule;
			return startWithScratch(onPostgres, (scratch) =>
				tripsSubject(module, { ...scratch, callsServices }),
			);
		},
		...(missing !== undefined && { missing }),
	};
}

/** @param atLeast The budget with more than one saga in flight, if there is one. */
function against(of: string, words: string, id: string, atLeast?: number): Ratio[] {
	return variants.flatMap((variant) =>
		concurrencies.map((concurrency) => ({
			name: `sagas a second, ${variant}, ${words}, ${concurrency} in flight`,
			of: `${of}, ${variant}`,
			against: `${id}, ${variant}`,
			concurrency,
			atLeast: concurrency === 1 ? undefined : atLeast,
		})),
	);
}

/** A saga of three steps, compared with other systems for durable execution. */
export const bench: Bench = {
	name: 'saga',
	url: import.meta.url,
	about: [
		'A saga takes a seat, a car and a room, one after another, and returns the sum of their prices. Each of the three steps can be compensated. Every saga has an idempotency key.',
		[
			'- **Local steps** do their work in the process of the saga, and store nothing themselves. This measures the journal. After a crash, each system may run such a step twice.',
			'- **Steps that call services**: the seats, cars and rooms belong to services, each of which stores a row for the trip before it responds.',
			'- **Flotilla** journals each step before and after it. A call in a step has an idempotency key that stays the same, so it takes effect once. Tracing, metrics and validation are on. On PostgreSQL each service has its own schema.',
			'- **Restate** is its own server, with fsync as by default, and a Node process with the services. The saga is called over HTTP. The called services are virtual objects: their state lives in Restate, not in a database that others can query. Calls between them take effect once.',
			'- **DBOS** journals each step after it, on PostgreSQL. A call may come twice after a crash, so the rows of the services have the id of the saga as their key. These services are functions with a pool of connections: no network, no validation.',
		].join('\n'),
		'The caller shares the process of the saga, and its work counts. So do the server of Restate and the processes of PostgreSQL that serve the row. No response is sent before its fsync.',
	],
	unit: 'sagas/s',
	concurrencies,
	plan: { rounds: 5, roundMs: 1_000 },
	latencyUnit: 'ms',
	subjects: variants.flatMap((variant) => systems.map((listed) => subjectOf(variant, listed))),
	own: variants.map((variant) => `flotilla, ${variant}`),
	ratios: [
		...against('flotilla', 'against Restate', 'restate', 4),
		...against('flotilla', 'against DBOS', 'dbos'),
		...against('postgres', 'both on PostgreSQL, against DBOS', 'dbos', 2),
	],
	engines: ['postgres', 'durable-peers'],
	packages: ['flotilla'],
	otherVersions: async () => ({
		...(await serverVersions()),
		...peerVersions('durable', [
			'@restatedev/restate-server',
			'@restatedev/restate-sdk',
			'@dbos-inc/dbos-sdk',
		]),
	}),
};
