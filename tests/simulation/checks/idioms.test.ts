import type { Edit } from '../edited.ts';
import type { Calls } from '../scenarios.ts';
import { Passes } from './passes/contracts.ts';
import { acceptIdioms, after, before, sql } from './passes/idioms.ts';
import { bugs, calling, twoLockers } from './passes/runs.ts';

// Amounts that move twice

const refund = 'await credit(t, pass.holder, pass.price);';

acceptIdioms(calling('issue', 'giveBack', 'giveBack'), [bugs.secondRefund], {
	'an amount that equals an id of the row': [
		['price bigint not null);', 'price bigint not null, plan bigint default 7 unique);'],
		['insert into passes values', 'insert into passes (id, holder, state, price) values'],
		[refund, 'await credit(t, pass.holder, 7);'],
	],
	'a move by 1 for a row that has a 1': [["'unpaid', 30", "'unpaid', 1"]],
	'a pair of moves that cancel each other out': [
		after(refund, 'await store.charge(t, pass.holder, pass.price);'),
	],
	'an amount that moves only the second time': [before(refund, "if (pass.state === 'returned')")],
});

const refundTwice: Calls = async (world) => {
	const input = { id: 'p-1', amount: 30 };
	await calling('issue')(world);
	await world.client(Passes).giveBack(input);
	await world.client(Passes).giveBack(input);
};

acceptIdioms(refundTwice, [bugs.secondRefund], {
	'an amount from the input': [
		['giveBack: byId', 'giveBack: { input: ById.extend({ amount: z.int() }) }'],
		['giveBack: ({ id })', 'giveBack: ({ id, amount })'],
		[refund, 'await credit(t, pass.holder, amount);'],
	],
});

// Counters beside an insert that may do nothing

const count = 'await store.countPass(t, guestId);';

acceptIdioms(calling('enter', 'enter'), [bugs.secondCount], {
	'a counter beside a conditional upsert': [
		[
			'on conflict do nothing',
			'on conflict (guest_id, pass_id) do update set pass_id = null where false',
		],
	],
	'a counter in the table of the insert': [
		['pass_id text not null,', 'pass_id text not null, uses bigint default 0,'],
		['into entries values', 'into entries (guest_id, pass_id) values'],
		[count, sql('update entries set uses = uses + 1 where guest_id = :guestId')],
	],
	'a counter before the insert': [[count, ''], before('const changes =', count)],
	'a counter of the rows of another insert': [
		after(count, sql("insert into badges values (random(), 'blank')")),
	],
	'a counter that shares no value with the insert': [[`\${guestId}, 1,`, "'all', 1,"]],
	'a counter of another amount': [['guests.passes + 1', `guests.passes + \${5}`]],
	'a counter with all ids of the insert': [
		[
			count,
			sql(
				'insert into guests values (:guestId, 1, :passId) on conflict (id) do update set passes = guests.passes + 1',
			),
		],
	],
});

// Compensations in a saga

const undoBusy = ', { compensate: (_, t) => setBusy(t, null) }';

/** The saga lets the gates prepare something, and only the compensation of an earlier step calls them again. */
function preparing(prepare: string, undo: string): readonly Edit[] {
	return [
		before('occupy: {', 'prepare: byId, undo: byId,'),
		before('occupy: (', `prepare: ({ id }) => tx(async (t) => { ${prepare} }),`),
		before('occupy: (', `undo: ({ id }) => tx(async (t) => { ${undo} }),`),
		before(
			'const locker =',
			`await s.step('open', () => call.gates.ping(), { compensateWith: ({ gates }) => gates.undo({ id }) });
			await s.step('prepare', () => call.gates.prepare({ id }));`,
		),
	];
}

const voidBadge = sql("insert into badges values (:id, 'void')");

acceptIdioms(twoLockers, [], {
	'a fee that the compensation of another step returns': [
		bugs.keptFee,
		[undoBusy, ', { compensate: (_, t) => charge(t, -5) }'],
	],
	'a step that also writes what another compensation resets': [
		bugs.keptFee,
		['(t) => charge(t, 5)', '(t) => charge(t, 5).then(() => setBusy(t, id))'],
	],
	'an added row that a compensation voids elsewhere': preparing(
		sql("insert into entries values ('ada', :id)"),
		voidBadge,
	),
	'a changed row that a compensation looks at': preparing(
		sql("insert into guests values (:id, 1, 'new') on conflict (id) do update set level = 'new'"),
		`${sql('select * from guests')} ${voidBadge}`,
	),
});

acceptIdioms(calling('issue'), [], {
	'a recurring job that computes the same fee twice, and then a higher one': [
		before('const SETTLED', 'const fees = [30, 30, 60];'),
		[
			't.enqueue.self.expire({ id }, { delayMs: 2_000 });',
			't.enqueue.self.remind({ id, atMs: 0 });',
		],
		["'unpaid', 30)", "'unpaid', 0)"],
		[
			'remind: (input) =>\n\t\t\ttx((t) => {',
			`remind: (input) => tx(async (t) => {
				const fee = fees[input.atMs];
				await load(t, input.id);
				${sql('update passes set price = :fee where id = :input.id')}
				if (input.atMs < 2) t.enqueue.self.remind({ ...input, atMs: input.atMs + 1 });`,
		],
	],
});
