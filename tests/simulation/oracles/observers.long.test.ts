// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Counterexample, type SimulateOptions, simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../edited.ts';

const app = import.meta.resolve('./club.ts');

function run(edits: readonly Edit[], options: Partial<SimulateOptions>, include?: string[]) {
	const replacements = edited(app, edits);
	const all = ['show', 'purse', 'renew', 'token', 'win', 'change', 'pay', 'play', 'move'];
	const exclude = all.filter((name) => include?.includes(name) === false);
	return simulate(app, { seed: 1, replacements, ...options }, async (world) => {
		world.double('https://bank.example', () => Response.json({}));
		await world.runWorkload({ calls: 12, exclude: exclude.map((name) => `club.${name}`) });
	});
}

function example(requests: readonly string[], probes: readonly string[] = []): Counterexample {
	const calls = [...requests, ...probes].map((name, index) => ({
		id: index + 1,
		operation: name.includes('.') ? name : `club.${name}`,
		idempotencyKey: `key-${index}`,
	}));
	return {
		setup: [],
		requests: calls.slice(0, requests.length),
		probes: calls.slice(requests.length),
	};
}

/** Returns the name and the message of the anomaly in all schedules of some requests. */
async function verdictOf(edits: readonly Edit[], oracles: Counterexample): Promise<string> {
	const [failure] = (await run(edits, { oracles })).failures;
	return failure === undefined ? 'passes' : `${failure.name}\n${failure.message}`;
}

async function searched(edits: readonly Edit[], include: string[]): Promise<Counterexample> {
	const { oracles, failures } = await run(edits, { oracles: 'search' }, include);
	assert.deepEqual(failures, []);
	return oracles?.counterexample ?? assert.fail(JSON.stringify(oracles));
}

test('the correct app passes, although it reads before its transactions', async () => {
	const { oracles, failures } = await run([], { oracles: 'search' });
	assert.deepEqual([failures, oracles?.counterexample], [[], undefined]);
	assert.deepEqual(oracles?.unchecked, ['club@1/charge']);
	for (const name of ['token', 'win', 'pay'])
		assert.equal(await verdictOf([], example([name, name], ['show'])), 'passes');
});

test('a lost update of a deadline is found, although each execution has other times', async () => {
	const edits: Edit[] = [
		['const { untilMs } = await t.one(Member)`select * from member`;', ''],
		['renew: async () => {', 'renew: async () => { const { untilMs } = await show();'],
	];
	const verdict = await verdictOf(edits, example(['renew', 'renew'], ['show']));
	assert.match(verdict, /^race in club@1\/renew\n.*until_ms 0 → \d+/s);
});

test('a response with a random value that was never stored is found', async () => {
	const edit: Edit = ['return t.one(Token)`select token from member`;', 'return { token };'];
	assert.match(await verdictOf([edit], example(['token', 'token'])), /^race in club@1\/token\n/);
});

test('two callers that are both told that they have won are found', async () => {
	const edit: Edit = ["changes === 1 ? 'won' : 'just missed'", "'won'"];
	const verdict = await verdictOf([edit], example(['win', 'win']));
	assert.match(verdict, /^race in club@1\/win\n.*A succeeds .*won.*\n +B succeeds .*won/s);
});

test('a query that mixes two states of its database is found', async () => {
	const edit: Edit = [
		'purse: () => show()',
		'purse: async () => ({ gold: (await show()).gold, silver: (await show()).silver })',
	];
	const counterexample = await searched([edit], ['purse', 'change']);
	assert.match(await verdictOf([edit], counterexample), /^race in club@1\/purse\n/);
	assert.equal(await verdictOf([], counterexample), 'passes');
});

const NO_JOB: Edit = ['t.enqueue.self.charge(undefined, { jobKey: commandId });', ''];
const CHECK = 'if ((await show()).isPaid === 1) throw errors.paid({});';

test('a second charge by the loser of a race is found, unless it has the same key or is refunded', async () => {
	const pair = example(['pay', 'pay']);
	const early = (key: string): Edit[] => [
		NO_JOB,
		[CHECK, `${CHECK}\nawait post('charges', ${key});`],
	];
	const verdict = await verdictOf(early('commandId'), pair);
	assert.match(verdict, /^race in club@1\/pay\n.*A sends POST https:\/\/bank.example\/charges/s);
	assert.equal(await verdictOf(early("'the fee'"), pair), 'passes');
	const refund: Edit = [
		'if (changes === 0) throw errors.paid({});\n\t\t\t\t\t\t\n\t\t\t\t\t});',
		`if (changes === 0) throw errors.paid({});
		}).catch(async (error) => {
			await post('refunds', \`refund \${commandId}\`);
			throw error;
		});`,
	];
	assert.equal(await verdictOf([...early('commandId'), refund], pair), 'passes');
});

test('a lost update is found although both requests reach an external server', async () => {
	const edits: Edit[] = [
		['gold = gold - 1', 'gold = ${gold - 1}'],
		[
			'change: async () => {',
			`change: async () => {
			const { gold } = await show();
			await fetch('https://rates.example/quotes', { method: 'POST' });`,
		],
	];
	const verdict = await verdictOf(edits, example(['change', 'change'], ['show']));
	assert.match(verdict, /^race in club@1\/change\n/);
});

test('a request after the commit is lost in a crash', async () => {
	const edit: Edit = [
		`${NO_JOB[0]}\n\t\t\t\t\t});`,
		"});\nawait fetch('https://bank.example/receipts', { method: 'POST' });",
	];
	const verdict = await verdictOf([edit], example(['pay']));
	assert.match(verdict, /^a crash changes the effect of club@1\/pay\n/);
	assert.match(verdict, /But A alone:.*A sends POST https:\/\/bank.example\/receipts/s);
	assert.equal(await verdictOf([], example(['pay'])), 'passes');
});

test('two events of one request overtake each other unless they have the same key', async () => {
	const play = example(['play'], ['board.current']);
	const verdict = await verdictOf([["key: 'id'", "key: 'phase'"]], play);
	assert.match(verdict, /^race in board on club@1\/moved\n/);
	assert.equal(await verdictOf([], play), 'passes');
});

test('a copy that ends with the older of two values is found, although each service has seen a serial order', async () => {
	const { requests, ...others } = example(['move', 'move'], ['show', 'board.current']);
	const phases = ['begun', 'ended'];
	const moves = {
		...others,
		requests: requests.map((call, index) => ({ ...call, input: { phase: phases[index] } })),
	};
	const verdict = await verdictOf([["key: 'id'", "key: 'phase'"]], moves);
	assert.match(verdict, /^race in board on club@1\/moved\n/);
	assert.equal(await verdictOf([], moves), 'passes');
});

test('a cache that only its own instance clears is found, unless there is no other instance', async () => {
	const edits: Edit[] = [
		['const show = ', 'let cached;\nconst show = '],
		['purse: () => show()', 'purse: async () => (cached ??= await show())'],
		['change: async () => {', 'change: async () => { cached = undefined;'],
	];
	const oracles = await searched(edits, ['purse', 'change']);
	assert.match(await verdictOf(edits, oracles), /^club@1\/purse misses the work of another/);
	assert.deepEqual((await run(edits, { oracles, instances: 'one process' })).failures, []);
});

test('a command that decides from memory is found, by its response or by a later one', async () => {
	const memory: Edit = ['const show = ', 'let count = 0;\nconst show = '];
	const won: Edit[] = [memory, ['if (isWon === 1)', 'if (count++ > 0)']];
	const direct = await verdictOf(won, await searched(won, ['win']));
	assert.match(direct, /^club@1\/win responds differently after a restart/);
	const fee: Edit[] = [memory, ['gold = gold - 1', 'gold = gold - ${count++ > 0 ? 1 : 0}']];
	const later = await verdictOf(fee, await searched(fee, ['change', 'purse']));
	assert.match(
		later,
		/^club@1\/change responds differently after a restart.*Afterwards, club.purse/s,
	);
});

test('a transaction that gives another result when it runs again is found', async () => {
	const edits: Edit[] = [
		['const Won = ', 'let tries = 0;\nconst Won = '],
		["changes === 1 ? 'won'", 'changes === 1 ? `prize ${++tries}`'],
	];
	const verdict = await verdictOf(edits, example(['win']));
	assert.match(verdict, /^a retried transaction changes the effect of club@1\/win\n/);
});

test('a column with an integer beyond 2^53 does not end a comparison', async () => {
	const edits: Edit[] = [
		[
			'insert into member',
			'create table ticks (n bigint); insert into ticks values (9007199254740993); insert into member',
		],
		[
			'gold = gold - 1, silver = silver + 10`;',
			'gold = gold - 1`; await t.run`update ticks set n = n + 1`;',
		],
	];
	assert.equal(await verdictOf(edits, example(['change', 'change'])), 'passes');
});
