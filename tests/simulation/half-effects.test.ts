// Handlers that do only a part of what belongs together, and sagas that undo their steps by hand.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Cards } from './cards/contracts.ts';
import { inTx, run as runCards, testCases } from './cards/runs.ts';
import { Gates } from './passes/contracts.ts';
import { acceptIdioms, after, before, migrating, sql } from './passes/idioms.ts';
import { type Calls, calling, type Edit, namesOf, run, twoLockers } from './passes/runs.ts';

describe('a transfer', () => {
	const calls: Calls = async (world) => {
		await world.client(Cards).try.change({ id: 'c-2', amount: 5 });
		await world.client(Cards).try.change({ id: 'nobody', amount: 3 });
	};
	const debit = `const from = 'c-1'; ${sql('update cards set balance = balance - :amount where id = :from')}`;
	const credit = sql('update cards set balance = balance + :amount where id = :id');
	const counted = `const { changes } = ${credit}`;

	testCases((code) => runCards(calls, { change: inTx(code) }), {
		warning: 'cards@1/change ignores that a statement changed no row',
		lines: /no change .*balance \+ .*\n +relies on it .*update cards/,
		bugs: {
			'a credit to nobody after a debit': debit + credit,
			'a credit to nobody before a debit': credit + debit,
			'a credit to nobody after a debit that the handler has computed': `const from = 'c-1';
				const left = (await t.one(Card)\`select balance, version from cards where id = \${from}\`).balance - amount;
				${sql('update cards set balance = :left where id = :from')} ${credit}`,
			'a credit to nobody by the statement of the debit': `const to = id, sum = amount;
				for (const [id, amount] of [['c-1', -sum], [to, sum]]) ${credit}`,
		},
		idioms: {
			'an unknown recipient as an error': `${debit} ${counted} if (!changes) throw errors.conflict({ id });`,
			'an unknown recipient as a flag': `${debit} ${counted} return { isPending: changes === 0 };`,
			'a new row for an unknown recipient': `${debit} ${counted}
				if (!changes) ${sql('insert into cards values (:id, :amount, 1)')}`,
			'a new row unless the recipient has one':
				debit + credit + sql('insert into cards values (:id, :amount, 1) on conflict do nothing'),
			'a credit to nobody without a debit': credit,
			'a previous holder that may not exist': (debit + credit).replace(/ [-+] /g, (sign) =>
				sign === ' - ' ? ' + ' : ' - ',
			),
		},
	});
});

describe('a compensation', () => {
	const together: readonly Edit[] = [
		[
			"await s.tx('charge', (t) => charge(t, 5), { compensate: (_, t) => charge(t, -5) });",
			'const busy = 0;',
		],
		[
			'(t) => setBusy(t, id), { compensate: (_, t) => setBusy(t, null) }',
			'async (t) => { await setBusy(t, id); await charge(t, 5); }, { compensate: async (_, t) => { await setBusy(t, null); /* refund */ } }',
		],
	];
	const refunding = (code: string): Edit => ['/* refund */', code];
	/** `giveBack` shows that the balance also rises. */
	const calls: Calls = async (world) => {
		await calling('issue', 'giveBack')(world);
		await twoLockers(world);
	};

	test('that restores only one of the writes of its step gets a warning', async () => {
		const report = await run(calls, together);
		assert.deepEqual(namesOf(report), [
			"the compensation of 'begin' in passes@1/rentLocker is incomplete",
		]);
		assert.match(report.warnings[0]?.message ?? '', /'wallets.netbalance'.*\n.*step.*\n +written/i);
	});

	const wrongAmount = "the compensation of 'begin' in passes@1/rentLocker has the wrong amount";
	/** The second and the third call fail, and are charged 3 and 4. */
	const threeFees: Calls = calling(
		'rentLocker',
		['rentLocker', 'ada', 'p-2'],
		['rentLocker', 'ada', 'p-33'],
	);
	const byLength: Edit = ['await charge(t, 5);', 'await charge(t, id.length);'];
	const wrongRefunds = {
		'more than its step has taken': 'await charge(t, -6);',
		'more, and computes the sum': "await credit(t, 'ada', 6);",
		'the amount twice': 'await charge(t, -id.length); await charge(t, -id.length);',
		'less than its step has taken': 'await charge(t, 1 - id.length);',
		'a literal': sql('update wallets set "netBalance" = "netBalance" + 1'),
	};
	for (const [name, refund] of Object.entries(wrongRefunds)) {
		test(`that gives back ${name} gets a warning`, async () => {
			const report = await run(threeFees, [...together, byLength, refunding(refund)]);
			assert.deepEqual(namesOf(report), [wrongAmount]);
			assert.match(report.warnings[0]?.message ?? '', /by 3.*by [126]\b.*\n +moved back /s);
		});
	}

	acceptIdioms(threeFees, [...together, byLength], {
		'a refund of the same amount': [refunding('await charge(t, -id.length);')],
		'a refund in two parts': [refunding('await charge(t, -1); await charge(t, 1 - id.length);')],
		'a refund for two steps': [
			before(
				"await s.tx('begin'",
				"await s.tx('fee', (t) => charge(t, 2), { compensate: () => {} });",
			),
			refunding('await charge(t, -2 - id.length);'),
		],
		'a refund and a correction': [
			refunding('await charge(t, -9); await charge(t, 9 - id.length);'),
		],
	});

	test('that moves the counter of its step the same way again gets a warning', async () => {
		const report = await run(calls, [...together, refunding('await charge(t, 5);')]);
		assert.match(namesOf(report).join(), /incomplete/);
		const story = Object.values(report.stories).flat();
		const failure = story.findIndex(({ text }) => text.includes('fails with'));
		assert.ok(
			failure >= 0 && story.slice(failure).some(({ text }) => text.includes('netBalance')),
			'the story shows the compensation',
		);
	});

	acceptIdioms(calls, together, {
		'a compensation whose direction is in an expression': [
			refunding(sql('update wallets set "netBalance" = "netBalance" - 5 * -1')),
		],
		'a compensation of all writes': [refunding('await charge(t, -5);')],
		'a compensation that computes the amount': [refunding("await credit(t, 'ada', 5);")],
		'a compensation that recounts': [
			refunding(sql('update wallets set "netBalance" = (select count(*) from receipts)')),
		],
	});

	test('that refunds the payer and leaves the amount with the payee gets a warning', async () => {
		const transfer: readonly Edit[] = [
			migrating("insert into wallets values ('grace', 0, null)"),
			after('await charge(t, 5);', "await store.charge(t, 'grace', -5);"),
			refunding('await charge(t, -5);'),
		];
		assert.match(namesOf(await run(twoLockers, [...together, ...transfer])).join(), /incomplete/);
	});

	const sweeping: Calls = (world) => twoLockers(world).then(() => calling('enter')(world));
	acceptIdioms(sweeping, together, {
		'a compensation that leaves the counter to a sweeper': [
			refunding(sql('update receipts set amount = 0 where amount = 5')),
			after('await charge(t, 5);', 'await store.addReceipt(t, 5);'),
			[
				'enter: ({ id }) => tx((t) =>',
				`enter: ({ id }) => tx(async (t) => {
					${sql('delete from receipts where amount = 0')}
					await t.run\`update wallets set "netBalance" = "netBalance" + 5 where holder = 'ada'\`;
				}) ?? tx((t) =>`,
			],
		],
	});

	acceptIdioms(twoLockers, together, { 'a counter that never moves back': [] });
});

describe('a saga that undoes a step by hand, and then fails', () => {
	const byHand = (undo: string): readonly Edit[] => [
		[
			"await s.tx('begin', (t) => setBusy(t, id), { compensate: (_, t) => setBusy(t, null) });",
			"await s.tx('look', (t) => store.wallet(t, 'ada').then(({ balance }) => balance));",
		],
		["await s.tx('charge', (t) => charge(t, 5), { compensate: (_, t) => charge(t, -5) });", ''],
		[
			'if (!locker.ok) throw errors.noLocker({});',
			`${undo} if (locker) throw errors.noLocker({});`,
		],
		['ping: () => {},\n\t\toccupy', `ping: () => tx(async (t) => { ${free} }),\n\t\toccupy`],
	];
	const free = sql("update lockers set holder = null where id = 'locker-1'");
	const byJob = "await s.tx('undo', (t) => void t.enqueue.gates.ping());";
	const byCall = "await s.step('undo', () => call.gates.ping());";
	const rent = calling('rentLocker');

	test('gets a warning without the undo', async () => {
		assert.deepEqual(namesOf(await run(rent, byHand(''))), [
			'suspected missing compensation in passes@1/rentLocker',
		]);
	});

	const step = (name: string, code: string) => `await s.tx('${name}', async (t) => { ${code} });`;
	const charge = (holder: string, fee: number) => `await store.charge(t, '${holder}', ${fee});`;
	const unfinished = {
		'a transfer to somebody else':
			step('debit', charge('ada', 5)) + step('credit', charge('grace', -5)),
		'a state beside a counter that stays':
			step('hold', `${charge('ada', 5)} await store.addPass(t, id, 'ada');`) +
			step('fail', "await setState(t, id, 'failed');"),
	};
	for (const [name, steps] of Object.entries(unfinished)) {
		test(`is not undone by ${name}`, async () => {
			const grace = migrating("insert into wallets values ('grace', 0, null)");
			const report = await run(rent, [grace, ...byHand(steps + byCall)]);
			assert.match(report.warnings[0]?.message ?? '', /had written 'wallets'/);
		});
	}

	test('is not undone by an earlier job about something else', async () => {
		const asking = `${step('ask', 't.enqueue.self.enter({ id });')} await s.sleep('wait', 1_000);`;
		const report = await run(rent, byHand(byCall + step('fee', charge('ada', 5)) + asking));
		assert.match(report.warnings[0]?.message ?? '', /had written 'wallets'/);
	});

	acceptIdioms(rent, [], {
		'an undo by a call': byHand(byCall),
		'an undo by a job that ends before the saga': byHand(`${byJob} await s.sleep('wait', 1_000);`),
	});

	const withRival: Calls = async (world) => {
		world.setDistance(world.instances('passes'), world.instances('gates'), 100);
		await world.client(Gates).ping();
		await Promise.all([
			rent(world),
			world.sleep(50).then(() => calling('issue', 'giveBack')(world)),
		]);
	};

	test('still loses an update if its last step writes a number that it has read', async () => {
		const fee = step('fee', "await store.setBalance(t, 'ada', balance - 2);");
		const edits = [
			...byHand(byCall + fee),
			before("await s.tx('look', (t) => store.wallet(t, 'ada').then", 'const balance ='),
		];
		assert.deepEqual(namesOf(await run(withRival, edits)), [
			'suspected race in passes@1/rentLocker',
		]);
	});

	acceptIdioms(withRival, byHand(byJob), { 'an undo after a change of what it has read': [] });
});
