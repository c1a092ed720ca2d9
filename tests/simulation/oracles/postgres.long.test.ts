// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Counterexample, type Report, simulate } from '@flotilla/simulator';
import { SingleProcess } from '../../../packages/simulator/src/simulation/single-process.ts';
import { type Edit, edited } from '../edited.ts';

const drizzle = import.meta.resolve('./drizzle.ts');
const kysely = import.meta.resolve('./kysely.ts');
const depot = import.meta.resolve('./app.ts');

interface Subject {
	readonly app: string;
	readonly edits?: readonly Edit[];
	readonly exclude?: readonly string[];
}

const onPostgres = (name: string): Edit => [
	`sql: ${name} }],`,
	`sql: ${name} }], database: { dialect: 'postgres' },`,
];
const DEPOT_ON_POSTGRES = [onPostgres('stockSql'), onPostgres('rentalsSql')];

function run(
	{ app, edits = [], exclude = [] }: Subject,
	oracles: 'search' | Counterexample,
): Promise<Report> {
	return simulate(app, { seed: 1, oracles, replacements: edited(app, edits) }, async (world) => {
		world.double('https://auditor.example', () => Response.json({}));
		await world.runWorkload({ calls: 12, exclude });
	});
}

/** Searches, and replays its counterexample in a new simulation, with the bug and without it. */
async function anomalyOf(subject: Subject) {
	const { oracles, failures } = await run(subject, 'search');
	assert.deepEqual(failures, []);
	assert.ok(oracles?.counterexample !== undefined, JSON.stringify(oracles));
	const counterexample: Counterexample = JSON.parse(JSON.stringify(oracles.counterexample));
	const [failure] = (await run(subject, counterexample)).failures;
	assert.equal(failure?.kind, 'anomaly');
	assert.deepEqual((await run({ app: subject.app }, counterexample)).failures, []);
	return { ...failure, counterexample };
}

test('correct apps pass, although their databases make ids, times and random values', async () => {
	for (const app of [drizzle, kysely]) {
		const { oracles, failures } = await run({ app }, 'search');
		assert.deepEqual(failures, []);
		assert.equal(oracles?.counterexample, undefined);
		assert.deepEqual(oracles?.unchecked, []);
	}
});

test('a lost update on Drizzle is an anomaly', async () => {
	const edit: Edit = ['sql`${wallets.balance} + ${amount}`', 'found.balance + amount'];
	const exclude = ['wallets.withdraw', 'wallets.close'];
	const { name, message, counterexample } = await anomalyOf({
		app: drizzle,
		edits: [edit],
		exclude,
	});
	assert.equal(name, 'race in wallets@1/deposit');
	assert.equal(counterexample.setup.length, 1);
	assert.match(message, /drizzle\.ts:\d+ +wallets@1\/deposit reads/);
	assert.match(message, /wallets\.wallets .*balance 0 → \d+/);
});

test('a lost update on Kysely is an anomaly, and a seed repeats its search', async () => {
	const edit: Edit = ['sql<number>`items + 1`', 'found.items + 1'];
	const subject = { app: kysely, edits: [edit], exclude: ['orders.cancel'] };
	const { name, counterexample } = await anomalyOf(subject);
	assert.equal(name, 'race in orders@1/addItem');
	const [first, second] = [await run(subject, counterexample), await run(subject, counterexample)];
	assert.equal(first.traceHash, second.traceHash);
});

test('a late event from SQLite that revives a row on PostgreSQL is an anomaly', async () => {
	const edit: Edit = [".where('state', '=', 'open')", ''];
	const { name } = await anomalyOf({ app: kysely, edits: [edit], exclude: ['orders.addItem'] });
	assert.equal(name, 'race in orders on warehouse@1/packed');
});

test('a command that is wrongly declared idempotent repeats its effect after a crash', async () => {
	const edit: Edit = ['addItem: { input: Id,', 'addItem: { idempotent: true, input: Id,'];
	const { name } = await anomalyOf({ app: kysely, edits: [edit], exclude: ['orders.cancel'] });
	assert.equal(name, 'a crash changes the effect of orders@1/addItem');
});

const links = [{ to: ['input', 'id'], call: 1, from: ['id'] }];
const expiry: Counterexample = {
	setup: [{ id: 1, operation: 'rentals.rent', input: { count: 1 }, idempotencyKey: 'a' }],
	requests: [
		{ timer: 'rentals/expire' },
		{ id: 2, operation: 'rentals.confirm', input: { id: 0 }, idempotencyKey: 'b', links },
	],
	probes: [{ id: 3, operation: 'rentals.list', idempotencyKey: 'c' }],
};

test('a job fires by the clock of the server, and races with the call that cancels it', async () => {
	const edit: Edit = ["'c' where id = ${id} and state = 'a'", "'c' where id = ${id}"];
	const { failures } = await run({ app: depot, edits: [...DEPOT_ON_POSTGRES, edit] }, expiry);
	assert.equal(failures[0]?.name, 'race in rentals@1/expire');
});

test('an image has the jobs, sagas, events and cursors, also under a running process', async (context) => {
	const { images, restart } = SingleProcess.prototype;
	const contents = new Map<unknown, ReturnType<typeof contentOf>>();
	const contentOf = (machine: SingleProcess) =>
		Object.fromEntries(machine.tablesOf('rentals').map(({ name, read }) => [name, read()]));
	const restored: ReturnType<typeof contentOf>[] = [];
	context.mock.method(SingleProcess.prototype, 'images', function (this: SingleProcess) {
		const saved = images.call(this);
		contents.set(saved, contentOf(this));
		return saved;
	});
	const watched: typeof restart = function (this: SingleProcess, given) {
		if (given.images !== undefined) {
			this.replace(given.images);
			restored.push(contentOf(this));
			assert.deepEqual(restored.at(-1), contents.get(given.images));
		}
		return restart.call(this, given);
	};
	context.mock.method(SingleProcess.prototype, 'restart', watched);
	assert.deepEqual((await run({ app: depot, edits: DEPOT_ON_POSTGRES }, expiry)).failures, []);
	for (const table of [
		'rentals',
		'flotilla_jobs',
		'flotilla_sagas',
		'flotilla_log',
		'flotilla_readers',
	])
		assert.ok(
			restored.some((content) => Number(content[table]?.size) > 0),
			table,
		);
});
