// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Counterexample, type Report, simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../edited.ts';

const depot = import.meta.resolve('./app.ts');
const diner = import.meta.resolve('./diner.ts');

interface Subject {
	readonly app?: string;
	readonly edits?: readonly Edit[];
	readonly exclude?: readonly string[];
}

const ONLY_STOCK = [
	'rentals.rent',
	'rentals.confirm',
	'rentals.list',
	'rentals.total',
	'stock.audit',
];
const ONLY_RENTALS = ['stock.supply', 'stock.audit'];

const examples = { 'rentals.rent': [{ count: 2 }, { count: 7 }] };

function run(
	{ app = depot, edits = [], exclude = [] }: Subject,
	oracles: 'search' | Counterexample,
): Promise<Report> {
	const options = {
		seed: 1,
		oracles,
		...(edits.length > 0 && { replacements: edited(app, edits) }),
	};
	return simulate(app, options, async (world) => {
		world.double('https://auditor.example', () => Response.json({}));
		await world.runWorkload({ calls: 16, exclude, ...(app === depot && { examples }) });
	});
}

/** Searches, and replays its counterexample in a new simulation. */
async function anomalyOf(subject: Subject) {
	const { oracles, failures } = await run(subject, 'search');
	assert.deepEqual(failures, []);
	const counterexample = oracles?.counterexample;
	assert.ok(counterexample !== undefined, JSON.stringify(oracles));
	const [failure] = (await run(subject, JSON.parse(JSON.stringify(counterexample)))).failures;
	assert.equal(failure?.kind, 'anomaly');
	return { ...failure, counterexample };
}

const lostUpdate: Edit = [
	'supply: ({ count }) => add(count),',
	`supply: async ({ count }) => {
		const known = await left();
		await tx(async (t) => void (await t.run\`update stock set count = \${known.count + count}\`));
	},`,
];

test('a correct app passes, with its signals, sleeps, projections, locks and doubles', async () => {
	const { oracles, failures } = await run({}, 'search');
	assert.deepEqual(failures, []);
	assert.equal(oracles?.counterexample, undefined);
	const special = ['stock@1/audit', 'rentals@1/rent', 'rentals@1/confirm', 'rentals@1/follow'];
	assert.deepEqual(
		special.filter((name) => oracles?.unchecked.includes(name) ?? true),
		[],
	);
});

test('a restored state gives the same search again', async () => {
	const [first, second] = [
		await run({ app: diner }, 'search'),
		await run({ app: diner }, 'search'),
	];
	assert.ok(Number(first.oracles?.schedules) > 10);
	assert.equal(first.traceHash, second.traceHash);
});

test('a lost update shows its calls, their schedule and the rows, until it is fixed or dismissed', async () => {
	const subject = { edits: [lostUpdate], exclude: ONLY_STOCK };
	const { name, message, counterexample } = await anomalyOf(subject);
	assert.equal(name, 'race in stock@1/supply');
	assert.deepEqual(counterexample.setup, []);
	assert.match(
		message,
		/A .*app\.ts:\d+ +stock@1\/supply reads\n.*B .* reads\n.*B .* commits\n.*A .* commits/,
	);
	assert.match(message, /But A, then B:\n(?:.*\n){2} +stock\.stock 1: count 500 → 5\d\d/);
	assert.match(message, /Afterwards, stock\.left/);

	assert.deepEqual((await run({ exclude: ONLY_STOCK }, counterexample)).failures, []);
	const comment: Edit = [
		'const known =',
		'// flotilla-ignore lost-update: it is an estimate\nconst known =',
	];
	const dismissed = { ...subject, edits: [lostUpdate, comment] };
	assert.deepEqual((await run(dismissed, counterexample)).failures, []);
	const { failures } = await run({ exclude: [...ONLY_STOCK, 'stock.supply'] }, counterexample);
	assert.match(failures[0]?.message ?? '', /'stock\.supply' no longer fits the app/);
});

test('a difference that no later call can see is only a hint', async () => {
	const { oracles } = await run(
		{ edits: [lostUpdate], exclude: [...ONLY_STOCK, 'stock.left'] },
		'search',
	);
	assert.equal(oracles?.counterexample, undefined);
	assert.deepEqual(oracles?.hints, ['stock.supply with stock.supply']);
});

test('a late event that revives a row is found in any language', async () => {
	const { name, counterexample } = await anomalyOf({ app: diner });
	assert.equal(name, 'race in theke on herd@1/begonnen');
	const guard: Edit = [
		"'kocht' where id = ${id}",
		"'kocht' where id = ${id} and zustand = 'offen'",
	];
	assert.deepEqual((await run({ app: diner, edits: [guard] }, counterexample)).failures, []);
});

test('a job that relies on its cancellation races with the call that cancels it', async () => {
	const edit: Edit = ["'c' where id = ${id} and state = 'a'", "'c' where id = ${id}"];
	const links = [{ to: ['input', 'id'], call: 1, from: ['id'] }];
	const counterexample: Counterexample = {
		setup: [{ id: 1, operation: 'rentals.rent', input: { count: 1 }, idempotencyKey: 'a' }],
		requests: [
			{ timer: 'rentals/expire' },
			{ id: 2, operation: 'rentals.confirm', input: { id: 0 }, idempotencyKey: 'b', links },
		],
		probes: [{ id: 3, operation: 'rentals.list', idempotencyKey: 'c' }],
	};
	const [failure] = (await run({ edits: [edit] }, counterexample)).failures;
	assert.equal(failure?.name, 'race in rentals@1/expire');
	assert.match(failure.message, /The timer fires/);
	assert.deepEqual((await run({}, counterexample)).failures, []);
});

test('a command that is wrongly declared idempotent repeats its effect after a crash', async () => {
	const edit: Edit = ['supply: { input: Amount,', 'supply: { idempotent: true, input: Amount,'];
	const { name, message } = await anomalyOf({ edits: [edit], exclude: ONLY_STOCK });
	assert.equal(name, 'a crash changes the effect of stock@1/supply');
	assert.match(message, /commits\n +The process crashes.*\n.*commits/);
});

test('a saga that passes on a random value fails when it resumes after a crash', async () => {
	const edit: Edit = [
		'call.stock.take({ count })',
		'call.stock.take({ count, token: crypto.randomUUID() })',
	];
	const input: Edit = [
		'take: { input: Amount }',
		'take: { input: Amount.extend({ token: z.string() }) }',
	];
	const { name, message } = await anomalyOf({
		edits: [edit, input],
		exclude: [...ONLY_RENTALS, 'rentals.confirm'],
	});
	assert.equal(name, 'a crash changes the effect of rentals@1/rent');
	assert.match(message, /FLOTILLA_NONDETERMINISTIC_RETRY/);
});

test('a transaction that changes an outer variable has another effect when it runs again', async () => {
	const edit: Edit = ['count = count + ${count}', 'count = count + ${count++}'];
	const { name } = await anomalyOf({ edits: [edit], exclude: ONLY_STOCK });
	assert.equal(name, 'a retried transaction changes the effect of stock@1/supply');
});

test('a cache that never expires makes a process respond unlike a new one', async () => {
	const cache = (test: string): Edit[] => [
		['const left = ', 'let cached, atMs;\nconst left = '],
		[
			'queries: { left },',
			`queries: { left: async () => { if (${test}) [cached, atMs] = [await left(), Date.now()]; return cached; } },`,
		],
	];
	const { name, counterexample } = await anomalyOf({
		edits: cache('!cached'),
		exclude: ONLY_STOCK,
	});
	assert.equal(name, 'stock@1/left responds differently after a restart');
	const expiring = {
		edits: cache('!cached || Date.now() > atMs + 3_600_000'),
		exclude: ONLY_STOCK,
	};
	assert.deepEqual((await run(expiring, counterexample)).failures, []);
});

test('a compensation with the wrong amount leaves an earlier row changed', async () => {
	const edit: Edit = ['stock.giveBack({ count })', 'stock.giveBack({ count: 1 })'];
	const { name, message } = await anomalyOf({
		edits: [edit],
		exclude: [...ONLY_RENTALS, 'rentals.confirm'],
	});
	assert.equal(name, 'rentals@1/rent is rejected, but leaves changes');
	assert.match(message, /not undone .*s\.step\('take'/);
});
