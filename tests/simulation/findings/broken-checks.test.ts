// A mistake in a check must not look like a bug of the app.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { quiet } from '../quiet.ts';
import { Garden } from './garden/app.ts';

type Declare = (world: World) => void;

function run(declare: Declare) {
	const options = { ...quiet, entries: 1, settleMs: 1_000 };
	return simulate(import.meta.resolve('./garden/app.ts'), options, async (world) => {
		declare(world);
		await world.client(Garden).water({ id: 'p-1' });
	});
}

const always =
	(check: Parameters<World['always']>[2]): Declare =>
	(world) =>
		world.always('x', 'garden', check);
const misspelt = (world: World) => world.rows('garden')`select * from clams`;

const mistakes: Readonly<Record<string, readonly [Declare, RegExp]>> = {
	'a call of rows': [always((rows) => rows('select 1' as never)), /tagged template.*as never/s],
	'a misspelt column': [
		always('select di from claims'),
		/(?:no such column: di|column "di" does not exist).*world\.always/s,
	],
	'a column in camelCase': [
		always((rows) => rows`select 1 as paid_cents`.filter((row) => row.paidCents)),
		/no column 'paidCents'.*'paid_cents'.*row\.paidCents/s,
	],
	'a syntax error': [always('selct 1'), /syntax error/],
	'two statements': [always('select 1 where false; select 2'), /one statement|multiple commands/],
	'the bare name of a projected table': [always('select * from plots'), /"projection:wet:plots"/],
	'a count': [always('select count(*) as n from claims'), /always returns a row/],
	'a minimum': [always('select min(id) from claims where false'), /always returns a row/],
	'an exists': [always('select exists (select 1 from claims)'), /always returns a row/],
	'a named parameter': [
		always('select 1 from claims where id = :id'),
		// Only SQLite would run the query, with `null` for the parameter.
		quiet.engine === 'postgres' ? /syntax error at or near ":"/ : /parameter :id has no/,
	],
	'a question mark': [always(`select ':a' from claims where id = ?`), /\? has no value|syntax/],
	'an empty query': [always(' '), /query is empty/],
	'a misspelt table': [(world) => world.eventually('x', () => misspelt(world)), /from clams/],
	'an asynchronous query': [
		(world) => world.eventually('x', async () => misspelt(world)),
		/from clams/,
	],
};

for (const [mistake, [declare, expected]] of Object.entries(mistakes)) {
	test(`a check that fails by ${mistake} is reported at its own line`, async () => {
		const { failures, stories } = await run(declare);
		const { kind, name, message, place = '' } = failures[0] ?? assert.fail('It is clean.');
		assert.equal(`${kind}: ${name}`, "scenario: the check 'x' could not run");
		assert.match(message, expected);
		assert.match(place, /broken-checks\.test\.ts:\d+$/);
		assert.deepEqual(
			stories[`${kind}: ${name}`]?.map(({ machine }) => machine),
			['scenario'],
		);
	});
}

test('only the last evaluation of an eventually counts, because its table may come later', async () => {
	let count = 0;
	const { failures } = await run((world) =>
		world.eventually('x', () => ++count < 3 && misspelt(world)),
	);
	assert.equal(failures[0]?.kind, 'eventually');
});

test('a count with a condition and an error from the data remain violations', async () => {
	for (const query of [
		'select count(*) from claims having count(*) = 0',
		"select json('{')",
		'select exists (select 1 from claims) from (select 1 as n) as one where abs(n) = abs(1)',
	]) {
		assert.equal((await run(always(query))).failures[0]?.kind, 'always');
	}
});

for (const [first, second] of [
	['eventually', 'eventually'],
	['eventually', 'whenIdle'],
	['whenIdle', 'eventually'],
] as const) {
	test(`${second} does not replace an earlier ${first} of the same name`, async () => {
		const { failures } = await run((world) => {
			world[first]('x', () => false);
			world[second]('x', () => true);
		});
		assert.equal(failures[0]?.kind, 'scenario');
		assert.match(failures[0].message, /^The run already has a check named 'x'.*world\[second\]/s);
	});
}
