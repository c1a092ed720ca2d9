// A comment on a harmless line must not hide the same mistake further down in its handler.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Calls, namesOf } from '../scenarios.ts';
import { Cards } from './cards/contracts.ts';
import { inTx, run } from './cards/runs.ts';
import { sql } from './passes/idioms.ts';

interface Mistake {
	readonly check: string;
	readonly command?: 'credit';
	/** One line with the mistake, about a table. */
	readonly line: (table: string) => string;
	readonly handler: (lines: string) => string;
}

const add = (table: string) =>
	sql(`update ${table} set balance = balance + :amount where id = :id`);
const post = (path: string) => `fetch('https://bank.test/${path}', { method: 'POST' })`;
const mistakes: Readonly<Record<string, Mistake>> = {
	'a step without a compensation': {
		check: 'partial-effect',
		line: (table) => `await s.tx('${table}', async (t) => { ${add(table)} });`,
		handler: (lines) => `return saga(async (s) => { ${lines}
			await s.step('last', () => {});
			throw errors.conflict({ id });
		});`,
	},
	'a request after the commit': {
		check: 'partial-effect',
		line: (table) => `await ${post(table)};`,
		handler: (lines) => `await tx(async (t) => { ${add('cards')} }); ${lines}`,
	},
	'a timer in memory': {
		check: 'partial-effect',
		line: (table) => `setTimeout(() => ${post(table)}, 600_000);`,
		handler: (lines) => lines,
	},
	'a write that a retry repeats': {
		check: 'repeated-effect',
		command: 'credit',
		line: add,
		handler: inTx,
	},
};

const calls: Calls = async (world) => {
	world.double('https://bank.test', () => Response.json({}));
	const cards = world.client(Cards);
	await Promise.all([5, 7].map((amount) => cards.try.change({ id: 'c-1', amount })));
	for (let attempt = 0; attempt < 2; attempt++)
		await cards.credit({ id: 'c-1', amount: 5 }, { idempotencyKey: 'first' });
};

for (const [name, { check, command = 'change', line, handler }] of Object.entries(mistakes)) {
	test(`a comment dismisses ${name}, and not the next one`, async () => {
		const comment = `// flotilla-ignore ${check}: harmless`;
		const runWith = (...lines: readonly string[]) =>
			run(calls, { [command]: handler(`\n${lines.join('\n')}\n`) });
		const { warnings } = await runWith(comment, line('cards'), line('wallets'));
		assert.equal(warnings.length, 1);
		const message = warnings[0]?.message ?? '';
		assert.ok(message.includes(line('wallets')), message);
		assert.doesNotMatch(message, /does not dismiss/);
		assert.deepEqual(namesOf(await runWith(comment, line('cards'), comment, line('wallets'))), []);
	});
}

async function warningsWith(comment: string) {
	return (await run(calls, { credit: inTx(`${comment}\n${add('cards')}`) })).warnings;
}

test('a block comment dismisses a warning too', async () => {
	for (const comment of [
		'/* flotilla-ignore repeated-effect: harmless */',
		'/* flotilla-ignore  repeated-effect: harmless */',
		'/**\n * flotilla-ignore repeated-effect: harmless\n */',
	])
		assert.deepEqual(await warningsWith(comment), [], comment);
});

test('a comment that names a warning of an earlier release changes nothing', async () => {
	const correct = sql('update cards set balance = :amount where id = :id');
	for (const check of ['missing-event', 'missing-authorization', 'stale-cache', 'event-order']) {
		const comment = `// flotilla-ignore ${check}: harmless`;
		assert.deepEqual(namesOf(await run(calls, { credit: inTx(`${comment}\n${correct}`) })), []);
		const both = `// flotilla-ignore repeated-effect: harmless\n${comment}`;
		assert.deepEqual(await warningsWith(both), []);
	}
});

test('a warning says why the comment at its line does not dismiss it', async () => {
	const problems = {
		'// Do not add flotilla-ignore repeated-effect: it is a bug.': 'does not begin with',
		'// flotilla-ignore repeated-effects: harmless':
			"names 'repeated-effects' instead of 'repeated-effect'",
		'// flotilla-ignore: harmless': "does not name the check 'repeated-effect'",
		'// flotilla-ignore repeated-effect, lost-update: harmless': 'names several checks',
		'// flotilla-ignore repeated-effect': 'needs a colon and a reason',
		'// flotilla-ignore repeated-effect:\n// harmless':
			'needs a colon and a reason on the same line',
		'/* flotilla-ignore repeated-effect: */': 'needs a colon and a reason',
	};
	for (const [comment, problem] of Object.entries(problems)) {
		const [warning] = await warningsWith(comment);
		assert.match(
			warning?.message ?? '',
			new RegExp(`comment at \\S+:\\d+ does not dismiss this: it ${problem}`),
		);
	}
});
