// A story must show the handler that has failed, with its line and the call that has led to it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { Cards } from '../checks/cards/contracts.ts';
import { inTx, run as runCards } from '../checks/cards/runs.ts';
import { quiet } from '../quiet.ts';
import { Garden, wet } from './garden/app.ts';

const app = import.meta.resolve('./garden/app.ts');

/** Returns the message of the first problem, and its story as lines of `TRACE TEXT @ CODE`. */
async function find(scenario: (world: World) => Promise<unknown>, more?: Partial<SimulateOptions>) {
	const options = { ...quiet, entries: 1, settleMs: 3_000 } as const;
	const { failures, warnings, stories } = await simulate(
		app,
		{ ...options, ...more },
		async (world) => {
			await scenario(world);
			await world.sleep(1_000);
		},
	);
	const { kind, name, message, place } =
		[...failures, ...warnings][0] ?? assert.fail('It is clean.');
	const lines = (stories[`${kind}: ${name}`] ?? []).map(
		({ trace, text, source }) => `${trace} ${text} @ ${source?.code ?? ''}`,
	);
	return { message, place, story: lines.join('\n') };
}

async function water(world: World, ...ids: readonly string[]): Promise<void> {
	for (const id of ids) await world.client(Garden).water({ id });
}

function workloadOf(world: World, operation: string) {
	const others = [...Garden.operations.keys()].filter((name) => name !== operation);
	return world.runWorkload({ calls: 3, exclude: others.map((name) => `garden.${name}`) });
}

const FROM_EMIT_TO_THROW =
	/^A garden@1\/water {"id":"throws"}.*t\.emit\.watered.*\nA the projection wet on .*@ if \(id === 'throws'\)/s;

test('the crash of a projection goes back to the emitting call', async () => {
	const { message, place, story } = await find((world) => water(world, 'other', 'throws'));
	assert.match(place ?? '', /garden\/app\.ts:\d+$/);
	assert.match(story, FROM_EMIT_TO_THROW);
	assert.doesNotMatch(message, /packages\/flotilla/);
});

test('a stuck projection shows the event that blocks it', async () => {
	const { story } = await find(
		async (world) => {
			await water(world, 'other', 'throws', 'other');
			await workloadOf(world, 'sow');
		},
		{ expectedErrors: ['too dry'] },
	);
	assert.match(story, FROM_EMIT_TO_THROW);
	assert.match(story, /the projection wet has never processed garden@1\/watered/);
});

test('a constraint of a projection shows the calls of both equal events', async () => {
	const { story } = await find((world) => water(world, 'unique', 'other', 'unique'));
	assert.match(story, /A emits.*A insert/s);
	assert.match(story, /B emits.*B insert/s);
	assert.doesNotMatch(story, /other/);
});

test('a rebuild that differs shows one event in both generations, and no other rows', async () => {
	const { story } = await find(async (world) => {
		await water(world, 'other', ...Array(12).fill('clock'));
		await workloadOf(world, 'sow');
	});
	assert.match(story, /A emits.*A insert into wet_v1_g1.*A insert into wet_v1_g2/s);
	assert.doesNotMatch(story, /other|^C /m);
	assert.match(story, /skip.*A the projection.*B the projection/s);
});

test('an invariant of a projection goes back to the emitting call', async () => {
	const { story } = await find(async (world) => {
		world.always(
			'p-2 is dry',
			'garden',
			(rows) => rows`select id from ${wet.tables.plots} where id = 'p-2'`,
		);
		await Promise.all(['p-1', 'p-2', 'p-3'].map((id) => water(world, id)));
	});
	assert.match(story, /A emits.*A insert/s);
	assert.doesNotMatch(story, /p-1|p-3/);
});

test('a child saga that does not start is reported at its line', async () => {
	const { message, story } = await find((world) => world.client(Garden).plant({ id: 'p-1' }));
	assert.match(message, /app\.ts:\d+ {2}await s\.child\.sow\('second'/);
	assert.match(story, /A starts the saga garden@1\/sow .*'second'/);
});

test('an error of the platform has a line of the handler instead of a stack', async () => {
	const { message, place } = await find((world) => world.client(Garden).claim({ id: 'p-1' }));
	assert.ok(message.includes(`  ${place}  `));
	assert.match(message, /^.*TX_RESULT_MISMATCH.*\n {2}nearest .*insert into claims.*$/);
});

test('equal jobs that have all completed are not stalled', async () => {
	const { story } = await find(async (world) => {
		for (const id of ['done', 'stuck']) await world.client(Garden).flood({ id });
		world.eventually('it ends', () => false);
	});
	assert.match(story, /pump \(2 of 3 with this input\) has never completed/);
	assert.doesNotMatch(story, /done/);
});

test('the warning about a missing double shows the request and the failing line', async () => {
	const { story } = await find((world) => workloadOf(world, 'forecast'));
	assert.match(story, /^A garden@1\/forecast.*\n.*await fetch.*\n.*rain\.mm;$/);
});

test('an escape ends with its remedy and the line of the app', async () => {
	const { message } = await find((world) => world.client(Garden).almanac());
	assert.match(message, /use the database of the service\.\n.*garden\/app\.ts.*$/);
});

test('a statement that is cut ends with an ellipsis', async () => {
	const { story } = await find((world) => world.client(Garden).claim({ id: 'x'.repeat(500) }));
	assert.match(story, /insert into claims values \("x+… @/);
});

test('a story shortens a loop, but keeps a write between two of them', async () => {
	const loop = 'for (let n = 0; n < 20; n++) await t.run`update cards set version = 2`;';
	const write = 'await t.run`update cards set balance = 77`;';
	const { stories } = await runCards(
		(world) => world.client(Cards).change({ id: 'c-1', amount: 1 }),
		{
			change: inTx([loop, write, loop, "throw new RangeError('crash');"].join('\n')),
		},
	);
	const statements = Object.values(stories)
		.flat()
		.filter(({ kind }) => kind === 'statement');
	assert.ok(statements.length < 20);
	assert.ok(statements.some(({ text }) => text.includes('balance = 77')));
});
