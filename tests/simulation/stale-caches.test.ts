import { Cards } from './cards/contracts.ts';
import { inTx, run, testCases } from './cards/runs.ts';
import { sql } from './passes/idioms.ts';
import type { Calls } from './passes/runs.ts';

const calls: Calls = async (world) => {
	const cards = world.client(Cards);
	await cards.get({ id: 'c-1' });
	await cards.change({ id: 'c-1', amount: 5 });
	world.skipTime(2 * 86_400_000);
	await cards.get({ id: 'c-1' });
};

const upsert = (rest: string) =>
	sql(`insert into cards ${rest} on conflict (id) do update set balance = excluded.balance`);
const deletion = sql('delete from cards where id = :id');

testCases((code) => run(calls, { change: inTx(code) }), {
	warning: 'cards@1/get responds from a stale cache',
	lines: /changed .*(?:insert|delete)/,
	bugs: {
		'an upsert that names its columns': upsert('(id, balance, version) values (:id, :amount, 1)'),
		'an upsert that does not name them': upsert('values (:id, :amount, 1)'),
		'an upsert of a literal': upsert('(id, balance, version) values (:id, 0, 20)'),
		'an upsert before that of another row':
			upsert('values (:id, :amount, 1)') + upsert("values ('c-2', 20, 1)"),
		'a deletion': deletion,
		'a replacement': deletion + sql('insert into cards values (:id, :amount, 1)'),
	},
	idioms: {
		'an upsert of the same value': upsert('values (:id, 20, :amount)'),
		'an upsert of an expression with that value': upsert('values (:id, :amount * 4, 1)'),
		'an upsert of another row': upsert("values ('c-2', :amount, 1)"),
		'a deletion of another row': sql('delete from cards where id <> :id'),
		'a replacement with the same value': deletion + sql('insert into cards values (:id, 20, 2)'),
	},
});
