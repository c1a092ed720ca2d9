import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPostgres, serverVersions } from './load/missing.ts';
import type { Scratch } from './load/scratch.ts';
import { startWithScratch } from './load/scratch.ts';
import type { Transfers } from './two-phase/transfers.ts';

const concurrencies = [1, 16, 64];
const databases = ['SQLite', 'PostgreSQL'] as const;
type Database = (typeof databases)[number];

interface Way {
	readonly id: string;
	readonly subject: string;
	readonly words: string;
	readonly load: () => Promise<(scratch: Scratch) => Promise<Transfers>>;
}

const ways: readonly Way[] = [
	{
		id: 'atomic',
		subject: 'Flotilla',
		words: 'atomic',
		load: async () => (await import('./two-phase/flotilla.ts')).open('atomically'),
	},
	{
		id: 'saga',
		subject: 'Flotilla',
		words: 'saga',
		load: async () => (await import('./two-phase/flotilla.ts')).open('bySaga'),
	},
];

const byHand: Way = {
	id: 'by hand',
	subject: 'postgres',
	words: 'PREPARE TRANSACTION by hand',
	load: async () => (await import('./two-phase/by-hand.ts')).open,
};

function subjectOf(database: Database, { id, subject, words, load }: Way): BenchSubject {
	const onPostgres = database === 'PostgreSQL';
	return {
		id: `${id}, ${database}`,
		group: database,
		subject,
		variant: `${words}, ${database}`,
		start: async () => {
			const { transfersSubject } = await import('./two-phase/transfers.ts');
			const open = await load();
			return startWithScratch(onPostgres, (scratch) => transfersSubject(open, scratch));
		},
		...(onPostgres && { missing: noPostgres }),
	};
}

const against = (database: Database, id: string, words: string): Ratio[] =>
	concurrencies.map((concurrency) => ({
		name: `transfers a second, atomic, against ${words}, ${database}, ${concurrency} in flight`,
		of: `atomic, ${database}`,
		against: `${id}, ${database}`,
		concurrency,
	}));

/** One transfer between two databases by two-phase commit, compared with a saga and with a driver alone. */
export const bench: Bench = {
	name: 'two-phase',
	url: import.meta.url,
	about: [
		'A command changes one euro into one dollar. Each currency is a service with its own database and 100,000 accounts; concurrent transfers have different accounts. After each round, the dollars in the database must be those of the acknowledged transfers; in the end, the euros must agree.',
		[
			'- **atomic**: both changes commit, or none. On SQLite, a database with a prepared transaction has no second writer, so transfers wait for each other.',
			'- **saga**: the same transfer in two steps. Others see the euro gone before the dollar is there.',
			'- **PREPARE TRANSACTION by hand**: the same two phases and a row for the decision, over the driver `postgres` alone. It has no idempotency keys, and nothing finishes a transaction whose coordinator has crashed, so its rows would stay locked.',
		].join('\n'),
	],
	unit: 'transfers/s',
	concurrencies,
	plan: { rounds: 5, roundMs: 1_000 },
	latencyUnit: 'ms',
	subjects: [
		...databases.flatMap((database) => ways.map((way) => subjectOf(database, way))),
		subjectOf('PostgreSQL', byHand),
	],
	own: databases.map((database) => `atomic, ${database}`),
	ratios: [
		...databases.flatMap((database) => against(database, 'saga', 'a saga')),
		...against('PostgreSQL', 'by hand', 'PREPARE TRANSACTION by hand'),
	],
	engines: ['postgres'],
	packages: ['flotilla', 'postgres'],
	otherVersions: serverVersions,
};
