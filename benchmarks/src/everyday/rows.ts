// The rows of the chapter, with their budgets and aims.
import type { SurveyRow } from '../harness/survey.ts';

/** The aim of most rows is to cost no more than the best peer. */
const row = (name: string, goals: Omit<SurveyRow, 'name'> = {}): SurveyRow => ({
	name,
	aim: 1,
	...goals,
});
const roundTrips = (atMost: number) => ({ limits: [{ figure: 'roundTrips', atMost }] }) as const;
const statements = (atMost: number) => ({ limits: [{ figure: 'statements', atMost }] }) as const;

export const storeRows = {
	memory: row('memory after a start', { figure: 'rssMiB' }),
	firstGets: row('GET by id, first 300 after a start'),
	firstPosts: row('POST, first 300 after a start'),
	rareGets: row('GET by id, 5 a second'),
	get: row('GET by id', roundTrips(1)),
	busyGets: row('GET by id, 16 callers'),
	twoStatements: row('GET of two statements'),
	shortList: row('list of 100'),
	longList: row('list of 5,000', { atLeast: 1, aim: 1.3 }),
	drizzleGet: row('Drizzle, GET by id'),
	drizzleShortList: row('Drizzle, list of 100'),
	drizzleLongList: row('Drizzle, list of 5,000'),
	shipments: row('list of 500 with timestamps and nulls'),
	articles: row('list of 200 with nested JSON and non-ASCII text'),
	post: row('POST of three statements', roundTrips(2)),
	keyedPost: row('POST with an idempotency key', roundTrips(3)),
	busyPosts: row('POST, 16 callers'),
	articlePost: row('POST of nested JSON and non-ASCII text, with a key'),
	loop: row('10,000 inserts by a loop'),
	unnest: row('10,000 inserts by unnest'),
	megabyte: row('body of 1 MB', { atLeast: 0.5 }),
	export: row('export of 20,000 rows', { atLeast: 0.5 }),
	clientGet: row('typed client, GET by id'),
	clientList: row('typed client, list of 5,000'),
	idle: row('idle service, a second'),
	quietStreams: row('1,000 live streams, a quiet second', statements(25)),
	changingStreams: row('1,000 live streams, a second with 5 changes'),
};

export const pooledRows = {
	get: row('PgBouncer, GET by id'),
	quietStreams: row('PgBouncer, 1,000 live streams, a quiet second'),
	changingStreams: row('PgBouncer, 1,000 live streams, a second with 5 changes', statements(250)),
};

export const distantRows = {
	post: row('server 1 ms away, POST of three statements', { figure: 'elapsedMs' }),
};

export const shopRows = {
	firstOrders: row('checkout, first 200 orders'),
	rareOrders: row('checkout, 2 orders a second'),
	idle: row('idle shop, a second', {
		limits: [
			{ figure: 'wakeUps', atMost: 30 },
			{ figure: 'statements', atMost: 12 },
		],
	}),
};

export const pooledShopRow: SurveyRow = { name: 'PgBouncer, idle shop, a second' };

export const callsRow: SurveyRow = {
	name: 'checkout, one order',
	figure: 'functionCalls',
	limits: [{ figure: 'functionCalls', aim: 12_000 }],
};

export const commandRows = {
	help: { name: '`flotilla --help`' },
	create: { name: '`flotilla new --no-install`' },
	start: { name: '`flotilla dev`, start', figure: 'elapsedMs' },
	restart: {
		name: '`flotilla dev`, restart',
		figure: 'elapsedMs',
		limits: [{ figure: 'elapsedMs', aim: 800 }],
	},
	call: { name: '`flotilla call`' },
} satisfies Record<string, SurveyRow>;
