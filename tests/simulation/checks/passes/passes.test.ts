// Like suspects.test.ts, for the warnings about amounts. idioms.test.ts has the code that only resembles these bugs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Edit } from '../../edited.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { briefWorkload, bugs, calling, run, twoLockers } from './runs.ts';

const cases: readonly { warning: string; bug: Edit; calls: Calls; line: string }[] = [
	{
		warning: 'passes@1/giveBack counts the same change twice',
		bug: bugs.secondRefund,
		calls: calling('issue', 'pay', 'giveBack', 'giveBack'),
		line: 'const pass = await load',
	},
	{
		warning: 'gates on passes@1/entered ignores that a statement changed no row',
		bug: bugs.secondCount,
		calls: calling('enter', 'enter'),
		line: 'insert into entries',
	},
	{
		warning: 'suspected missing compensation in passes@1/rentLocker',
		bug: bugs.keptFee,
		calls: twoLockers,
		line: "s.tx('charge'",
	},
];

for (const { warning, bug, calls, line } of cases) {
	test(warning, async () => {
		const report = await run(calls, [bug]);
		assert.deepEqual(namesOf(report), [warning]);
		const message = report.warnings[0]?.message ?? '';
		assert.ok(message.includes(line), message);
		assert.deepEqual(namesOf(await run(calls)), []);
	});
}

const keyedByGuest: Edit = [
	"receiptId: z.string() }), key: 'passId'",
	"receiptId: z.string() }), key: 'guestId'",
];

const countsBlankBadges: Edit = [
	"paid: ({ passId }, { t }) => store.moveBadge(t, passId, { from: 'blank', to: 'valid' }),",
	`paid: async ({ passId, guestId }, { t }) => {
		const badge = await t.first(Passes.definition.commands.pay.input)\`
			select id from badges where id = \${passId} and state = 'blank'\`;
		if (badge !== undefined) await store.countPass(t, guestId);
	},`,
];

const returnsAfterAWhile: Calls = async (world) => {
	for (const id of ['p-1', 'p-2', 'p-3']) {
		await calling(['issue', 'ada', id], ['pay', 'ada', id])(world);
		// Longer than a random delay.
		await world.sleep(3_000);
		await calling(['giveBack', 'ada', id])(world);
	}
};

test('a workload lets a subscription lag, until a later event has overtaken its own', async () => {
	const name = 'each payment counts';
	const calls: Calls = async (world) => {
		const counted = () =>
			world.rows('gates')`select id from guests where id = 'ada' and passes = 3`;
		await Promise.all([briefWorkload(world), returnsAfterAWhile(world)]);
		world.eventually(name, () => counted().length === 1);
	};
	const edits: readonly Edit[] = [countsBlankBadges, ["from: 'valid', to", "from: 'blank', to"]];
	for (let seed = 1; seed <= 20; seed++) {
		const options = { seed, faults: ['point.delivery-late'], settleMs: 30_000 };
		const report = await run(calls, [...edits, keyedByGuest], options);
		if (report.failures.length === 0) continue;
		assert.deepEqual(namesOf(report), [name]);
		assert.ok(report.faults.some(({ isAimed }) => isAimed));
		assert.deepEqual(namesOf(await run(calls, edits, options)), []);
		return;
	}
	assert.fail('No seed has found it.');
});

test('a job that waits for a slow clock by enqueuing itself does not keep a workload busy', async () => {
	const report = await run(async (world) => {
		await calling('remindLater')(world);
		for (const machine of world.instances('passes')) world.faults.jumpClock(machine, -20_000);
	});
	assert.deepEqual(namesOf(report), []);
	assert.equal(report.operations['passes@1/remind'], 2);
});

test('a job that only enqueues itself, without a delay, fails the run soon', async () => {
	const report = await run(
		async (world) => {
			await briefWorkload(world);
			await calling('issue')(world);
			await world.sleep(20_000);
		},
		[["await setState(t, id, 'expired');", 't.enqueue.self.expire({ id });']],
	);
	assert.deepEqual(namesOf(report), ['the job passes@1/expire is no busy loop']);
	const [story = []] = Object.values(report.stories);
	assert.ok(story.length < 40);
	assert.ok(story.some(({ source }) => source?.code === 't.enqueue.self.expire({ id });'));
});

test('a repeated transfer counts twice, unless its two sides change one row', async () => {
	const moving = (from: string): readonly Edit[] => [
		bugs.secondRefund,
		["values ('ada', 100, null)", "values ('ada', 100, null), ('shop', 100, null)"],
		[
			'await credit(t, pass.holder, pass.price);',
			`await store.charge(t, '${from}', pass.price); await store.charge(t, pass.holder, -pass.price);`,
		],
	];
	const calls = calling('issue', 'pay', 'giveBack', 'giveBack');
	assert.deepEqual(namesOf(await run(calls, moving('shop'))), [
		'passes@1/giveBack counts the same change twice',
	]);
	assert.deepEqual(namesOf(await run(calls, moving('ada'))), []);
	const byOtherKey: Edit = [
		"await store.charge(t, 'shop', pass.price);",
		`await t.run\`update wallets set "netBalance" = "netBalance" - \${pass.price} where lower(holder) = \${'ada'}\`;`,
	];
	assert.deepEqual(namesOf(await run(calls, [...moving('shop'), byOtherKey])), []);
	const asStandingOrder: readonly Edit[] = [
		['price bigint not null);', 'price bigint not null, next_run_at bigint);'],
		['insert into passes values', 'insert into passes (id, holder, state, price) values'],
		[
			"await setState(t, id, 'returned');",
			`await t.run\`update passes set state = 'ok', next_run_at = \${Date.now() + 86_400_000} where id = \${id}\`;`,
		],
	];
	assert.deepEqual(namesOf(await run(calls, [...moving('shop'), ...asStandingOrder])), []);
});

test('a story marks the replay with which a saga compensates', async () => {
	const { stories } = await run(twoLockers, [bugs.keptFee]);
	const [story = []] = Object.values(stories);
	const starts = story.filter(({ text }) =>
		text.endsWith('passes@1/rentLocker {"id":"p-2"} by ada'),
	);
	assert.deepEqual(
		starts.map(({ text }) => text.split(' passes@1')[0]),
		['saga', 'replays the saga'],
	);
});
