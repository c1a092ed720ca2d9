// Like suspects.test.ts, for the warnings about amounts. idioms.test.ts has the code that only resembles these bugs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
	briefWorkload,
	bugs,
	type Calls,
	calling,
	type Edit,
	namesOf,
	racingTopUps,
	run,
	twoLockers,
} from './passes/runs.ts';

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
		warning: 'suspected race in passes@1/topUp',
		bug: bugs.oldBalance,
		calls: racingTopUps,
		line: 'before.balance + amount',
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

test('a column of a row that a step returns counts only if the saga uses it', async () => {
	const edits = (check: string): readonly Edit[] => [
		['const SETTLED', "const isPaid = (pass) => pass.state === 'paid'; const SETTLED"],
		["(t) => store.wallet(t, 'ada'));", "(t) => load(t, 'p-1'));"],
		['if (before.balance > 500) return;', `if (${check}) return; await s.sleep('pause', 500);`],
		[
			"const current = await store.wallet(t, 'ada');",
			"const current = { balance: (await load(t, 'p-1')).price };",
		],
	];
	const calls: Calls = async (world) => {
		await briefWorkload(world);
		await calling('issue')(world);
		await Promise.all([
			calling('topUp')(world),
			world.sleep(200).then(() => calling('pay')(world)),
		]);
	};
	assert.deepEqual(namesOf(await run(calls, edits('before.price > 500'))), []);
	assert.deepEqual(namesOf(await run(calls, edits('isPaid(before)'))), [
		'suspected race in passes@1/topUp',
	]);
	const afterWrite: Edit = [
		"await s.step('ask'",
		"await s.tx('note', (t) => store.addReceipt(t, 0)); if (isPaid(before)) return; await s.step('ask'",
	];
	assert.deepEqual(namesOf(await run(calls, [...edits('false'), afterWrite])), [
		'suspected race in passes@1/topUp',
	]);
});

test('an amount that only the condition of a read checks counts as used', async () => {
	const edits: readonly Edit[] = [
		['const gateTables', "import { z } from 'zod'; const gateTables"],
		[
			'enter: ({ id }) => tx(',
			`enter: async ({ id }) => {
				await read((t) => t.one(z.object({ holder: z.string() }))\`select * from wallets where "netBalance" >= 5\`);
				await new Promise((resolve) => setTimeout(resolve, 100 * id.length));
				await tx((t) => store.charge(t, 'ada', 5));
			}, // `,
		],
	];
	const report = await run(async (world) => {
		await briefWorkload(world);
		await Promise.all(['a', 'abc'].map((id) => calling(['enter', 'ada', id])(world)));
	}, edits);
	assert.deepEqual(namesOf(report), ['suspected race in passes@1/enter']);
});

const keyedByGuest: Edit = [
	"receiptId: z.string() }), key: 'passId'",
	"receiptId: z.string() }), key: 'guestId'",
];

test('an event that overtakes the one whose state it needs is found', async () => {
	const calls: Calls = async (world) => {
		for (const id of ['p-1', 'p-2', 'p-3', 'p-4', 'p-5', 'p-6']) {
			await calling(['issue', 'ada', id])(world);
			await world.sleep(1_200);
			await calling(['pay', 'ada', id], ['giveBack', 'ada', id])(world);
		}
	};
	for (let seed = 1; seed <= 8; seed++) {
		const options = { seed, faults: ['point.delivery-late'] };
		const [warning] = (await run(calls, [keyedByGuest], options)).warnings;
		if (warning === undefined) continue;
		assert.match(warning.message, /returned arrived before an earlier passes@1\/paid/);
		assert.deepEqual(namesOf(await run(calls, [], options)), []);
		return;
	}
	assert.fail('No seed has found it.');
});

test('an event that settles a row before an earlier one has added its amount is found', async () => {
	const edits = (condition: string): readonly Edit[] => [
		keyedByGuest,
		['const gateTables', "import { z } from 'zod'; const gateTables"],
		['state text not null);', 'state text not null, due bigint default 0);'],
		['insert into badges values', 'insert into badges (id, state) values'],
		[
			"store.moveBadge(t, passId, { from: 'blank', to: 'valid' })",
			`t.run\`update badges set due = due + 30 where id = \${passId} ${condition}\``,
		],
		[
			"store.moveBadge(t, passId, { from: 'valid', to: 'invalid' })",
			`t.one(z.object({ due: z.int() }))\`update badges set state = 'settled' where id = \${passId} returning due\`
				.then(({ due }) => store.addEntry(t, passId, String(due)))`,
		],
	];
	const calls: Calls = async (world) => {
		const ids = ['p-1', 'p-2', 'p-3', 'p-4', 'p-5', 'p-6'];
		for (const id of ids) await calling(['issue', 'ada', id])(world);
		await world.sleep(1_200);
		const returning = ids.map((id) => calling(['pay', 'ada', id], ['giveBack', 'ada', id])(world));
		await Promise.all([briefWorkload(world), ...returning]);
	};
	for (let seed = 1; seed <= 8; seed++) {
		const options = { seed, faults: ['point.delivery-late'], settleMs: 30_000 };
		const [warning] = (await run(calls, edits(''), options)).warnings;
		if (warning === undefined) continue;
		assert.match(warning.message, /used 'badges.due' before the older one/);
		assert.match(warning.message, /declared .* paid: .*\n.*declared .* returned: /);
		assert.deepEqual(namesOf(await run(calls, edits("and state <> 'void'"), options)), []);
		return;
	}
	assert.fail('No seed has found it.');
});

const countsBlankBadges: Edit = [
	"paid: ({ passId }, { t }) => store.moveBadge(t, passId, { from: 'blank', to: 'valid' }),",
	`paid: async ({ passId, guestId }, { t }) => {
		const badge = await t.first(Passes.definition.commands.pay.input)\`
			select id from badges where id = \${passId} and state = 'blank'\`;
		if (badge !== undefined) await store.countPass(t, guestId);
	},`,
];

/** The statement of the later event, by a part of the warning that it causes. */
const laterWrites = {
	'in a later state': "store.moveBadge(t, passId, { from: 'blank', to: 'invalid' })",
	deleted: `t.run\`delete from badges where id = \${passId}\``,
};

const returnsAfterAWhile: Calls = async (world) => {
	for (const id of ['p-1', 'p-2', 'p-3']) {
		await calling(['issue', 'ada', id], ['pay', 'ada', id])(world);
		// Longer than a random delay.
		await world.sleep(3_000);
		await calling(['giveBack', 'ada', id])(world);
	}
};

for (const [outcome, write] of Object.entries(laterWrites)) {
	test(`a workload lets a subscription lag, until its event finds its row ${outcome}`, async () => {
		const edits: readonly Edit[] = [
			countsBlankBadges,
			["store.moveBadge(t, passId, { from: 'valid', to: 'invalid' })", write],
		];
		const calls: Calls = (world) => Promise.all([briefWorkload(world), returnsAfterAWhile(world)]);
		for (let seed = 1; seed <= 20; seed++) {
			const options = { seed, faults: ['point.delivery-late'], settleMs: 30_000 };
			const [warning] = (await run(calls, [...edits, keyedByGuest], options)).warnings;
			if (!warning?.message.includes(`of 'badges' ${outcome}`)) continue;
			assert.deepEqual(namesOf(await run(calls, edits, options)), []);
			// The event would have found no row in either order.
			const otherState: Edit = ["and state = 'blank'", "and state = 'gold'"];
			assert.deepEqual(
				namesOf(await run(calls, [...edits, keyedByGuest, otherState], options)),
				[],
			);
			return;
		}
		assert.fail('No seed has found it.');
	});
}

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
