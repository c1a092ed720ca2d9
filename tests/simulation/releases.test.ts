// The warnings about rows that end without releasing what they hold, or that are used after they have.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { acceptIdioms, after, migrating, sql } from './passes/idioms.ts';
import { bothEndings, calling, type Edit, namesOf, run, withDeposit } from './passes/runs.ts';

const deposit = "await store.charge(t, 'ada', 30);";
const refund = 'await credit(t, pass.holder, pass.price);';
const expiry = "await setState(t, id, 'expired');";
const payment = 'await setState(t, id, SETTLED);';

const forgotten: Readonly<Record<string, readonly Edit[]>> = {
	'an amount': [],
	'one that the same statement takes and returns': [[refund, "await store.charge(t, 'ada', -30);"]],
	'a single unit': [[refund, "await credit(t, 'ada', 1);"]],
	'a row that names its holder': [
		migrating('alter table wallets add column held_by text'),
		[deposit, sql('update wallets set held_by = :id')],
		[refund, sql('update wallets set held_by = null')],
	],
	'a hold': [
		migrating('create table holds (id text)'),
		[deposit, sql('insert into holds values (:id)')],
		[refund, sql('delete from holds where id = :id')],
	],
	'that of an update of many rows': [
		[
			expiry,
			"await t.all(Passes.definition.commands.pay.input)`update passes set state = 'expired' where state = 'unpaid' returning id`;",
		],
	],
	'that of a row that is updated twice': [
		after(expiry, sql('update passes set price = 0 where id = :id')),
	],
};

for (const [name, edits] of Object.entries(forgotten)) {
	test(`a forgotten release is found: ${name}`, async () => {
		const report = await run(bothEndings, [...withDeposit, ...edits]);
		assert.deepEqual(namesOf(report), ['suspected missing release in passes@1/expire']);
		assert.match(report.warnings[0]?.message ?? '', /app\.ts:\d+ .*'expired'/);
	});
}

acceptIdioms(bothEndings, withDeposit, {
	'a release by another statement': [after(expiry, "await store.charge(t, 'ada', -30);")],
	'a release in a later job': [after(expiry, 't.enqueue.self.giveBack({ id }, { delayMs: 500 });')],
	'a row that takes over': [after(expiry, "await store.addPass(t, 'p-next', 'grace');")],
	'a failure that is retried': [
		after(expiry, 't.enqueue.self.remind({ id, atMs: 0 });'),
		['if (Date.now() < input.atMs)', "return setState(t, input.id, 'paid');"],
	],
	'a failure in another column': [
		migrating('alter table passes add column mail_status text'),
		["'unpaid', 30)", "'unpaid', 30, null)"],
		[expiry, sql("update passes set mail_status = 'failed' where id = :id")],
	],
	'a counter that only one ending moves': [[deposit, '']],
	'a fee for only one ending': [[refund, "await credit(t, 'ada', -5);"]],
	'a row that has acquired nothing': [[deposit, `if (id === 'p-1') ${deposit}`]],
});

acceptIdioms(
	(world) => bothEndings(world).then(() => calling(['enter', 'ada', 'p-2'])(world)),
	withDeposit,
	{ 'a separate command for refunds': [['t.emit.entered(', "credit(t, 'ada', 30, "]] },
);

const lateCancellation = calling(
	'issue',
	'giveBack',
	...(['issue', 'pay', 'giveBack'] as const).map((name) => [name, 'ada', 'p-2'] as const),
);

test('a cancellation that does nothing else in a later state is found', async () => {
	const skips: Edit = [
		refund,
		`if (pass.state === 'paid') return setState(t, id, 'void'); ${refund}`,
	];
	assert.deepEqual(namesOf(await run(lateCancellation, [...withDeposit, skips])), [
		'suspected missing release in passes@1/giveBack',
	]);
});

acceptIdioms(lateCancellation, withDeposit, {
	'a failure after the goods have left': [
		["SETTLED = 'paid'", "SETTLED = 'shipped'"],
		[refund, `if (pass.state === SETTLED) return setState(t, id, 'delivery_failed'); ${refund}`],
	],
	'a late cancellation that keeps the deposit': [[refund, `if (pass.state !== 'paid') ${refund}`]],
});

const latePayment = calling('issue', 'giveBack', 'pay');

test('a command that goes ahead with a cancelled row is found', async () => {
	const report = await run(latePayment, withDeposit);
	assert.deepEqual(namesOf(report), ['passes@1/pay continues with a row that has ended']);
	assert.match(report.warnings[0]?.message ?? '', /const own = await load/);
});

acceptIdioms(latePayment, withDeposit, {
	'a revival that acquires again': [after(payment, deposit)],
	'a revival as a draft': [["SETTLED = 'paid'", "SETTLED = 'draft'"]],
	'a revival of a row that has released nothing': [[refund, '']],
	'a revival that names the state': [[payment, `if (own.state === 'cancelled') ${payment}`]],
});
