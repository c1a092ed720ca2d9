// Other writes to the same row must neither hide a bug nor make correct code look like one.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Calls, namesOf } from '../scenarios.ts';
import { Cards } from './cards/contracts.ts';
import { inTx, run, testCases } from './cards/runs.ts';
import { sql } from './passes/idioms.ts';

const five = { id: 'c-1', amount: 5 };
const add = sql('update cards set balance = balance + :amount where id = :id');
const subtract = add.replace('+', '-');
const assign = sql('update cards set balance = :balance where id = :id');
const select = sql('select * from cards where id = :id').replace('run', 'one(Card)');

describe('the retry of an idempotent command', () => {
	const calls: Calls = async (world) => {
		const cards = world.client(Cards);
		await cards.credit(five, { idempotencyKey: 'first' });
		await cards.credit({ ...five, amount: 7 });
		await cards.review({ id: 'c-1' });
		await cards.credit(five, { idempotencyKey: 'first' });
	};
	const review = inTx(sql('update cards set version = 1 where id = :id'));
	const claim = sql('update cards set version = 2 where id = :id and version = 1');

	testCases((code) => run(calls, { credit: inTx(code), review }), {
		warning: 'cards@1/credit is not idempotent',
		lines: /written .*balance \+/,
		bugs: { 'a second credit': add, 'a second credit after a query': select + add },
		idioms: {
			'a credit whose guard was reset': `const { changes } = ${claim} if (changes) ${add}`,
			'a difference to a target that was changed': `const card = ${select} amount -= card.balance; ${add}`,
		},
	});

	test('a debit does not hide a credit without any guard', async () => {
		const bodies = { credit: inTx(add), review: inTx(`amount = 5; ${subtract}`) };
		assert.deepEqual(namesOf(await run(calls, bodies)), ['cards@1/credit is not idempotent']);
	});

	test('a difference to another column is no problem', async () => {
		const credit = inTx(
			`const card = ${select} amount = card.version - card.balance; if (amount) ${add}`,
		);
		const review = inTx(sql('update cards set version = 9 where id = :id'));
		assert.deepEqual(namesOf(await run(calls, { credit, review })), []);
	});
});

describe('a compensation of a debit', () => {
	const calls: Calls = async (world) => {
		const cards = world.client(Cards);
		await cards.try.change(five);
		const credit = world.sleep(500).then(() => cards.credit({ ...five, amount: 7 }));
		await Promise.all([cards.try.change(five), credit]);
	};
	const bodiesWith = (undo: string) => ({
		credit: inTx(add),
		change: `return saga(async (s) => {
			const compensate = async (left, t) => { const balance = left.balance + amount; ${undo} };
			await s.tx('debit', async (t) => { ${subtract} return ${select} }, { compensate });
			await s.step('send', () => new Promise((resolve) => setTimeout(resolve, 1_000)));
			throw errors.conflict({ id });
		});`,
	});

	test('an old balance is not to be fixed by a condition, which would drop the refund', async () => {
		const { warnings } = await run(calls, bodiesWith(assign));
		assert.match(warnings[0]?.message ?? '', /overwritten .*\nTo add or return an amount/);
	});
});

describe('an input that names a row twice', () => {
	const calls: Calls = async (world) => {
		const lines = [
			{ id: 'c-2', amount: 1 },
			{ id: 'c-2', amount: 3 },
			five,
			{ ...five, amount: -5 },
		];
		await world.client(Cards).book({ lines });
	};
	const each = (code: string) => `for (const { id, amount } of lines) { ${code} }`;
	const singly = `const old = {}; ${each(`old[id] = ${select}`)}`;
	const together = `const rows = await t.all(Card.extend({ id: z.string() }))\`select * from cards\`;
		const old = Object.fromEntries(rows.map((row) => [row.id, row]));`;
	const assigning = (value: string) => each(`const balance = ${value}; ${assign}`);

	testCases((code) => run(calls, { book: inTx(code) }), {
		warning: 'cards@1/book overwrites its own write',
		lines: /read .*select.*\n +written .*\n +overwritten .*set balance/s,
		bugs: {
			'a transfer to oneself': singly + assigning('old[id].balance + amount'),
			'a transfer to oneself by upserts':
				singly +
				each(
					`const balance = old[id].balance + amount; ${sql('insert into cards values (:id, 0, 1) on conflict (id) do update set balance = :balance')}`,
				),
			'a transfer to oneself with a fee':
				singly + assigning('old[id].balance + (amount < 0 ? 5 : -amount - 20)'),
			'a transfer to oneself with a debit in SQL':
				singly +
				each(
					`const balance = old[id].balance - amount; if (amount > 0) { ${subtract} } else ${assign}`,
				),
			'two lines for one row of a list': together + assigning('old[id].balance - Math.abs(amount)'),
		},
		idioms: {
			'sums in SQL': singly + each(add),
			'a running sum': together + assigning('old[id].balance += amount'),
			'a running sum that meets the amounts of other lines':
				together + assigning('old[id].balance += amount === 5 ? 1 : 2'),
			'a query for each line': each(
				`const card = ${select} const balance = card.balance + amount; ${assign}`,
			),
			'values that replace each other': together + assigning('amount'),
		},
	});
});

describe('stored lines that name a row twice', () => {
	const stored = `const lines = await t.all(z.object({ id: z.string(), amount: z.int() }))\`
		select id, 3 as amount from wallets union all select id, 4 from wallets union all select id, -10 from wallets\`;`;
	const take = `const card = ${select} const balance = card.balance - amount; ${assign}`;
	const atOnce = (code: string) =>
		`await Promise.all(lines.map(async ({ id, amount }) => { ${code} }));`;
	const calls: Calls = (world) => world.client(Cards).review({ id: 'order-1' });

	testCases((code) => run(calls, { review: inTx(stored + code) }), {
		warning: 'cards@1/review overwrites its own write',
		lines: /overwritten .*set balance/,
		bugs: { 'a read and a write for all lines at once': atOnce(take) },
		idioms: {
			'one line after another': `for (const { id, amount } of lines) { ${take} }`,
			'differences in SQL for all lines at once': atOnce(select + subtract),
			'a running difference': `const card = ${select.replace('{id}', "{'c-1'}")} ${atOnce(`const balance = card.balance -= amount; ${assign}`)}`,
		},
	});
});

describe('the story of a duplicate number has both writers', () => {
	const writes = {
		'an insert': sql('insert into cards (version, id, balance) values (1, :id, :amount)'),
		'an insert without names of columns': sql('insert into cards values (:id, :amount, 1)'),
		'an update':
			sql('insert into cards values (:id, 0, 1)') +
			sql('update cards set balance = :amount where id = :id'),
	};
	const query = 'select balance, count(*) from cards group by balance having count(*) > 1';
	const calls: Calls = async (world) => {
		world.always('numbers are unique', 'cards', query);
		for (const [index, amount] of [2, 1, 3, 4, 1].entries())
			await world.client(Cards).change({ id: `n-${index}`, amount });
	};

	for (const [name, write] of Object.entries(writes)) {
		test(`of ${name}`, async () => {
			const [story = []] = Object.values((await run(calls, { change: inTx(write) })).stories);
			const starts = story.filter(({ kind }) => kind === 'start');
			assert.deepEqual(
				starts.map(({ text }) => /n-\d/.exec(text)?.[0]),
				['n-1', 'n-4'],
			);
		});
	}
});

test('a transaction without `await` is reported at its line, while a later call is in flight', async () => {
	const change = `await load(id); await new Promise((resolve) => setTimeout(resolve, 100));\nvoid tx(async (t) => { ${add} });\nvoid load(id);`;
	const calls: Calls = (world) =>
		Promise.all([0, 50].map((ms) => world.sleep(ms).then(() => world.client(Cards).change(five))));
	const { failures } = await run(calls, { change });
	assert.match(failures[0]?.message ?? '', /without awaiting.*\n +nearest .*void tx/);
});

describe('the story of a row', () => {
	const storyAfter = async (calls: Calls, bodies: Parameters<typeof run>[1], id: string) => {
		const { stories } = await run(async (world) => {
			await calls(world);
			world.eventually(
				'it is gone',
				() => world.rows('cards')`select id from cards where id = ${id}`,
			);
		}, bodies);
		return (stories['eventually: it is gone'] ?? []).filter(({ kind }) => kind === 'statement');
	};

	const storyOfLoop = (length: number) => {
		const lines = Array.from({ length }, (_, amount) => ({ id: `n-${amount}`, amount }));
		const insert = sql('insert into cards values (:id, :amount, 1)');
		const book = inTx(`for (const { id, amount } of lines) ${insert}`);
		return storyAfter((world) => world.client(Cards).book({ lines }), { book }, `n-${length / 2}`);
	};

	test('has only its own write from the middle of a long loop', async () => {
		const texts = (await storyOfLoop(30)).map(({ text }) => text);
		assert.deepEqual(texts, ['insert into cards values ("n-15", 15, 1)']);
	});

	test('has all writes of a short loop', async () =>
		assert.equal((await storyOfLoop(4)).length, 4));

	test('has an old write that changed nothing, although its handler has written since', async () => {
		const calls: Calls = async (world) => {
			for (let amount = 0; amount < 20; amount++)
				await world.client(Cards).credit({ ...five, amount });
		};
		const credit = inTx(sql('update cards set balance = 1 where id = :id and version <= :amount'));
		const story = await storyAfter(calls, { credit }, 'c-1');
		assert.ok(story.some(({ result }) => result === 'changes nothing'));
	});
});
