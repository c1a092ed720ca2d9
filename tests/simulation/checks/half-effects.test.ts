// Handlers that do only a part of what belongs together, and sagas that undo their steps by hand.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Edit } from '../edited.ts';
import { type Calls, namesOf } from '../scenarios.ts';
import { Cards } from './cards/contracts.ts';
import { inTx, run as runCards, testCases } from './cards/runs.ts';
import { acceptIdioms, migrating, sql } from './passes/idioms.ts';
import { calling, run } from './passes/runs.ts';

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
});
