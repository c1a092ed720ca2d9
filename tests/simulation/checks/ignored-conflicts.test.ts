import type { Calls } from '../scenarios.ts';
import { Cards } from './cards/contracts.ts';
import { inTx, run, testCases } from './cards/runs.ts';
import { sql } from './passes/idioms.ts';

const calls: Calls = async (world) => {
	const change = () => world.client(Cards).try.change({ id: 'c-1', amount: 5 });
	await change();
	world.setDistance(world.instances('cards'), ['db-cards'], 20);
	await Promise.all([change(), change()]);
};

const update = (assignments = 'balance = :balance, version = :next') =>
	sql(`update cards set ${assignments} where id = :id and version = :card.version`);
const reading =
	'const card = await load(id), balance = card.balance - amount, next = card.version + 1;';
const counting = `const { changes } = ${update()}`;

testCases((code) => run(calls, { change: reading + inTx(code) }), {
	warning: 'cards@1/change ignores that a statement changed no row',
	lines: /no change .*update cards/,
	bugs: {
		'an unchecked version': update(),
		'an unchecked version that SQL increments': update('balance = :balance, version = version + 1'),
		'an unchecked comparison with the old value': sql(
			'update cards set balance = :balance where id = :id and balance = :card.balance',
		),
		'a response with the value that was not written': `${update()} return { id, balance };`,
		'a check that never holds': `${counting} if (changes === 0n) throw errors.conflict({ id });`,
	},
	idioms: {
		'a conflict as an error': `${counting} if (changes === 0) throw errors.conflict({ id });`,
		'a conflict as a flag': `${counting} return { isDone: changes > 0 };`,
		'a conflict as a count': `${counting} return { changes };`,
		'a conflict as a number': `${counting} return { status: changes ? 200 : 409 };`,
		'a conflict as the name of a field': `${counting} return changes ? { saved: id } : { stale: id };`,
		'a conflict as the old value': `${counting} return changes ? balance : card.balance;`,
		'a rival that writes the same input': update('balance = :amount, version = :next'),
		'a version that only has to advance': update('version = :next'),
		'a retry loop': `for (let row = card; ; ) {
			const card = row, balance = card.balance - amount, next = card.version + 1;
			${counting}
			if (changes > 0) return;
			row = ${sql('select * from cards where id = :id').replace('run', 'one(Card)')}
		}`,
	},
});
