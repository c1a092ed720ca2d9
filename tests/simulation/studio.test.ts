// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// Warnings and stories in an app whose query library copies every column.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from './edited.ts';
import { namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';
import { Studio } from './studio/contracts.ts';

const app = import.meta.resolve('./studio/app.ts');
const HOUR_MS = 3_600_000;

function run(
	calls: (world: World) => Promise<unknown>,
	edits: readonly Edit[] = [],
	more: Partial<SimulateOptions> = {},
) {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits), ...more };
	return simulate(app, options, async (world) => {
		await calls(world);
		await world.sleep(5_000);
	});
}

async function bookAndCancel(world: World): Promise<void> {
	const studio = world.client(Studio);
	await studio.try.book({ id: 'b-1', pays: false });
	await studio.book({ id: 'b-2', pays: true });
	await studio.cancel({ id: 'b-2' });
	world.skipTime(HOUR_MS);
	await world.sleep(10_000);
}

const CHECK = "if (booking?.status !== 'confirmed') return;";

test('a timer that only asks whether its row exists gets a warning if that was cancelled', async () => {
	for (const check of ['if (!booking) return;', 'if (!booking?.priceMinor) return;']) {
		const names = namesOf(await run(bookAndCancel, [[CHECK, check]]));
		assert.deepEqual(names, ['suspected race in studio@1/markNoShow'], check);
	}
});

test('a type annotation or `return await` does not hide that a timer ignores the state', async () => {
	const edits: readonly Edit[] = [
		[CHECK, 'if (!booking) return;'],
		['const booking = await', 'const booking: object | undefined = await'],
		[
			'(t: Writer, id: string) =>\n\tdb(t)',
			'async (t: Writer, id: string) => {\nreturn await db(t)',
		],
		['.executeTakeFirst();', '.executeTakeFirst();\n};'],
	];
	const names = namesOf(await run(bookAndCancel, edits));
	assert.deepEqual(names, ['suspected race in studio@1/markNoShow']);
});

test('a timer gets no warning if it may have looked at the state', async () => {
	for (const check of [CHECK, 'if (!booking?.status) return;', 'if (!Object(booking)) return;'])
		assert.deepEqual(namesOf(await run(bookAndCancel, [[CHECK, check]])), [], check);
});

test('a timer gets no warning if a helper has looked at the state', async () => {
	const edits: readonly Edit[] = [
		[
			'const options =',
			"const isOver = async (t, id) => (await find(t, id))?.status !== 'held';\nconst options =",
		],
		['const booking = await find(t, id);', 'const hasEnded = await isOver(t, id);'],
		[CHECK, 'if (!hasEnded) return;'],
	];
	assert.deepEqual(namesOf(await run(bookAndCancel, edits)), []);
});

test('a timer gets no warning if a view has looked at the state', async () => {
	const edits: readonly Edit[] = [
		[
			'insert into classes',
			"create view states as select id, status = 'held' as is_held from bookings; insert into classes",
		],
		[
			'await find(t, id);\n\t\t\t\tif (booking',
			'await t.first(z.looseObject({}))`select is_held from states where id = ${id}`;\nif (booking',
		],
		[CHECK, 'if (booking?.is_held) return;'],
	];
	assert.deepEqual(namesOf(await run(bookAndCancel, edits)), []);
});

test('a cancellation with an event may keep the money, but not the seat', async () => {
	const without = async (line: string) => namesOf(await run(bookAndCancel, [[line, '']]));
	assert.deepEqual(await without('await t.run`update accounts set income = income - 5`;'), []);
	const asMoney: readonly Edit[] = [
		['await t.run`update classes set taken = taken - ${1}`;', ''],
		['taken', 'deposits_taken'],
	];
	assert.deepEqual(namesOf(await run(bookAndCancel, asMoney)), []);
	assert.deepEqual(await without('await t.run`update classes set taken = taken - ${1}`;'), [
		'suspected missing release in studio@1/cancel',
	]);
});

test('a column counts seats under any usual name, unless that names money', async () => {
	const isOwed = {
		seats_available: true,
		reserved_seats: true,
		num_booked: true,
		seatsTaken: true,
		seat_fees: false,
		seats_income_minor: false,
	};
	for (const [column, expected] of Object.entries(isOwed)) {
		const edits: readonly Edit[] = [
			['await t.run`update classes set taken = taken - ${1}`;', ''],
			['taken', column],
		];
		assert.equal(namesOf(await run(bookAndCancel, edits)).length, Number(expected), column);
	}
});

test('a booking that expires may have used its seat', async () => {
	const expiring: Edit = ["'no_show');", "'expired'); t.emit.cancelled({ id });"];
	const bookAndStayAway = async (world: World): Promise<void> => {
		await world.client(Studio).try.book({ id: 'b-1', pays: false });
		await world.client(Studio).book({ id: 'b-2', pays: true });
		world.skipTime(HOUR_MS);
		await world.sleep(10_000);
	};
	assert.deepEqual(namesOf(await run(bookAndStayAway, [expiring])), []);
});

test('an insert is not blamed for a row that a commit with a late response has taken from a sweep', async () => {
	const sweepBesideOthers = async (world: World): Promise<void> => {
		const studio = world.client(Studio);
		await world.times(8, (index) => studio.invite({ id: `old-${index}` }));
		world.skipTime(2 * HOUR_MS);
		world.setDistance(['studio-1', 'studio-2'], ['db-studio'], 100);
		const inviting = world.times(40, async (index) => {
			await world.sleep(1_000 + 40 * index);
			await studio.invite({ id: `new-${index}` });
		});
		const resending = world.sleep(1_200).then(() => studio.resend({ id: 'old-0' }));
		await Promise.all([studio.sweep(), inviting, resending]);
	};
	for (const seed of [1, 2, 3])
		assert.deepEqual(namesOf(await run(sweepBesideOthers, [], { seed, instances: 3 })), []);
});

test('a story shows the compensation of every step that it shows', async () => {
	const TAKE = 'await t.run`update classes set taken = taken + 1`;';
	const withFee: Edit = [TAKE, `${TAKE} await t.run\`update accounts set income = income + 1\`;`];
	const bookOften = async (world: World): Promise<void> => {
		world.eventually(
			'no income',
			() => world.rows('studio')`select * from accounts`[0]?.income === 0,
		);
		for (let index = 0; index < 8; index++)
			await world.client(Studio).try.book({ id: `b-${index}`, pays: false });
	};
	const { stories } = await run(bookOften, [withFee], { entries: 1, settleMs: 10_000 });
	const [story = []] = Object.values(stories);
	const count = (text: string) => story.filter((step) => step.text.includes(text)).length;
	assert.ok(count('taken + 1') > 2);
	assert.equal(count('taken - 1'), count('taken + 1'));
});
