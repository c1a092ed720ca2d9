// Each case makes the same calls of a correct app, and of that app with one bug. No seed has to be lucky.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Report, simulate, type World } from '@flotilla/simulator';
import { quiet } from '../../quiet.ts';
import { Bookings, Seats } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const source = readFileSync(new URL(app), 'utf8');

type Bug = readonly [correct: string, wrong: string];
type Calls = (world: World) => Promise<unknown>;

function planted([correct, wrong]: Bug): ReadonlyMap<string, string> {
	assert.equal(source.split(correct).length, 2, `The app has '${correct}' once.`);
	return new Map([[app, source.replace(correct, wrong)]]);
}

const shortWorkload: Calls = (world) =>
	world.runWorkload({ calls: 1, exclude: ['bookings.issue'] });

function run(calls: Calls, bug?: Bug): Promise<Report> {
	const options = { ...quiet, entries: 1, settleMs: 3_000 } as const;
	return simulate(
		app,
		{ ...options, ...(bug && { replacements: planted(bug) }) },
		async (world) => {
			await calls(world);
			await shortWorkload(world);
		},
	);
}

type Command = Exclude<keyof typeof Bookings.definition.commands, 'ping'>;

/** Calls commands about each id, one after another. */
function calling(commandsById: Readonly<Record<string, readonly Command[]>>): Calls {
	return async (world) => {
		for (const [id, commands] of Object.entries(commandsById)) {
			for (const command of commands) await world.client(Bookings).try[command]({ id });
		}
	};
}

async function growTwice(world: World): Promise<void> {
	const grow = () => world.client(Seats).grow({ id: 'hall-1' }, { idempotencyKey: 'once' });
	await grow();
	await grow();
}

/** Starts two reviews, and withdraws the first. */
async function withdrawReview(world: World): Promise<void> {
	await world.client(Seats).grow({ id: 'hall-1' });
	await calling({ 'b-1': ['create', 'apply'], 'b-2': ['create', 'apply'] })(world);
	await world.sleep(500);
	await calling({ 'b-1': ['withdraw'] })(world);
}

const drawing = "const id = await s.tx('draw', () => crypto.randomUUID());";

const cases: readonly { warning: string; bug: Bug; calls: Calls; line: string }[] = [
	{
		warning: 'suspected race in bookings@1/lapse',
		bug: ["if ((await load(t, id)).state !== 'new') return;", ''],
		calls: calling({ 'b-1': ['offer', 'confirm'] }),
		line: "set state = 'lapsed'",
	},
	{
		warning: 'bookings@1/expire ignores that a statement changed no row',
		bug: ['if (expired.changes === 0) return;', ''],
		calls: calling({ 'b-1': ['create', 'hold'], 'b-2': ['create', 'hold', 'confirm'] }),
		line: 'update lockers',
	},
	{
		warning: 'bookings@1/leave ignores that a statement changed no row',
		bug: ['gone.changes', '1'],
		calls: calling({ 'b-1': ['create', 'leave'], 'b-2': ['leave'] }),
		line: 'update totals',
	},
	{
		warning: 'bookings@1/confirm counts the same change twice',
		bug: ["state = 'new' and id", 'id'],
		calls: calling({ 'b-1': ['create', 'confirm', 'confirm'] }),
		line: 'insert into tickets',
	},
	{
		warning: 'bookings@1/issue draws an id outside of a step',
		bug: [drawing, 'const id = crypto.randomUUID();'],
		calls: calling({ 'b-1': ['issue'] }),
		line: 'const id = crypto',
	},
	{
		warning: 'bookings@1/book has an effect after its commit',
		bug: [
			'if (!seat.ok) return;',
			'if (!seat.ok) await tx((t) => t.emit.confirmed({ id })); return call.seats.giveBack({ id });',
		],
		calls: calling({ 'hall-1': ['book'] }),
		line: 'call.seats.giveBack',
	},
	{
		warning: 'seats@1/grow is not idempotent',
		bug: ['free = 10', 'free = free + 10'],
		calls: growTwice,
		// The app imports that contract through another module.
		line: 'idempotent: true',
	},
];

const namesOf = ({ failures, warnings }: Report) =>
	[...failures, ...warnings].map(({ name }) => name);

for (const { warning, bug, calls, line } of cases) {
	test(warning, async () => {
		const report = await run(calls, bug);
		assert.deepEqual(namesOf(report), [warning]);
		const message = report.warnings[0]?.message ?? '';
		assert.ok(message.includes(line), message);
		assert.deepEqual(namesOf(await run(calls)), []);
	});
}

const harmless: readonly (readonly [idiom: string, change: Bug, calls: Calls])[] = [
	[
		'an id from the journal',
		[drawing, "const drawn = crypto.randomUUID(); const id = await s.step('draw', () => drawn);"],
		calling({ 'b-1': ['issue'] }),
	],
	[
		'a recount after a timer',
		[
			'if (expired.changes === 0) return;',
			'return void (await t.run`update totals set guests = (select count(*) from bookings)`);',
		],
		calling({ 'b-1': ['create', 'hold'], 'b-2': ['create', 'hold', 'confirm'] }),
	],
];

for (const [idiom, change, calls] of harmless) {
	test(`${idiom} is no problem`, async () =>
		assert.deepEqual(namesOf(await run(calls, change)), []));
}

test('a random id is found across the attempts of a saga', async () => {
	const code = `const id = Math.random().toString(36).slice(2);
		await s.tx('announce', (t) => t.emit.confirmed({ id }));
		await s.sleep('pause', 1_000);
		return s.tx('remind', (t) => t.emit.confirmed({ id }));`;
	const report = await run(calling({ 'b-1': ['issue'] }), [drawing, code]);
	assert.deepEqual(namesOf(report), ['bookings@1/issue draws an id outside of a step']);
});

test('a random id that a step sends in a command fails the run, unless a comment gives a reason', async () => {
	const code = `const id = crypto.randomUUID();
		await s.step('fee', () => call.seats.charge({ id, amount: 5 }));`;
	const issuing = calling({ 'b-1': ['issue'] });
	const { failures } = await run(issuing, [drawing, code]);
	assert.equal(failures[0]?.name, 'bookings@1/issue draws an id outside of a step');
	const comment = '// flotilla-ignore nondeterministic-saga: harmless\n';
	assert.deepEqual(namesOf(await run(issuing, [drawing, comment + code])), []);
});

test('a workload makes a saga resume between two transactions, without its variables', async () => {
	const replacements = planted([
		drawing,
		"let id; await s.tx('draw', () => { id = crypto.randomUUID(); });",
	]);
	for (let seed = 1; seed <= 6; seed++) {
		const options = { seed, replacements, faults: ['process.crash'] };
		const { failures, faults } = await simulate(app, options, (world) =>
			world.runWorkload({ calls: 15 }),
		);
		if (failures.length > 0 && faults.some(({ text }) => text.includes('after the commit of')))
			return;
	}
	assert.fail('No seed has found it.');
});

/** The story of the first failure, as lines. */
async function storyOf(calls: Calls): Promise<string> {
	const [steps = []] = Object.values((await run(calls)).stories);
	return steps.map(({ text, result = '' }) => `${text} → ${result}`).join('\n');
}

test('a check that queries in a loop has the story of the row that it returns', async () => {
	const story = await storyOf(async (world) => {
		await world.times(60, (index) => world.client(Bookings).create({ id: `b-${index}` }));
		const ticketsOf = (id: unknown) =>
			world.rows('seats')`select * from tickets where booking_id = ${String(id)}`;
		world.eventually('each booking has a ticket', () =>
			world.rows('bookings')`select id from bookings order by id`.filter(
				({ id }) => ticketsOf(id).length === 0,
			),
		);
	});
	assert.match(story, /insert into bookings values \("b-0"/);
});

test('the story of a busy row has each kind of writer', async () => {
	const story = await storyOf(async (world) => {
		await world.client(Seats).grow({ id: 'hall-1' });
		await world.times(12, () => world.client(Seats).giveBack({ id: 'hall-1' }));
		world.eventually(
			'no seat is invented',
			() => world.rows('seats')`select * from halls where free > 12`,
		);
	});
	assert.match(story, /set free = 10/);
});

test('a comparison of two lists has the story of a row in which they differ', async () => {
	const story = await storyOf(async (world) => {
		const done = ['create', 'confirm'] as const;
		await calling({ 'b-1': done, 'b-2': ['create'], 'b-3': done })(world);
		world.eventually('each booking has a ticket', () =>
			assert.deepEqual(
				world.rows('seats')`select booking_id as id from tickets order by 1`,
				world.rows('bookings')`select id from bookings order by 1`,
			),
		);
	});
	assert.match(story, /b-2/);
	assert.doesNotMatch(story, /b-[13]/);
});

test('a story does not take a cancelled saga for a stuck one', async () => {
	const story = await storyOf(async (world) => {
		await withdrawReview(world);
		world.eventually(
			'all are decided',
			() => world.rows('bookings')`select id from bookings where state = 'new'`,
		);
	});
	assert.doesNotMatch(story, /no progress/);
});

test('a story names the line that has called a shared function', async () => {
	const { stories } = await run(async (world) => {
		world.always('nobody waits', 'bookings', 'select id from queue');
		await calling({ 'b-1': ['queue'] })(world);
	});
	const step = Object.values(stories)
		.flat()
		.find(({ text }) => text === 'select id from queue');
	assert.match(step?.source?.code ?? '', /const queued/);
	assert.match(step?.caller?.code ?? '', /await read\(queued\)/);
});

test('a story says that a wait has timed out', async () => {
	const story = await storyOf(async (world) => {
		world.always(
			'nobody counts without consent',
			'bookings',
			'select * from totals where guests > 0',
		);
		await calling({ 'b-1': ['ask'] })(world);
	});
	assert.match(story, /waits for "consent".* → timed out/);
});
