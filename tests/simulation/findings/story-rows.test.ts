// A story must find the writers of the failing row, however a check names that row.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '@flotilla/simulator';
import { calling, run } from '../checks/passes/runs.ts';
import type { Edit } from '../edited.ts';

const stepsOf = ({ stories }: Report) => Object.values(stories)[0] ?? [];

function assertShows(report: Report, text: string): void {
	const story = stepsOf(report)
		.map((step) => step.text)
		.join('\n');
	assert.ok(story.includes(text), story);
}

test('the owner of a busy row does not displace the row itself', async () => {
	const report = await run(
		async (world) => {
			await calling(['issue', 'grace'])(world);
			for (let count = 0; count < 20; count++) await calling(['pay', 'grace'])(world);
			world.eventually(
				'nothing is paid',
				() => world.rows('passes')`select id, holder as owner_id from passes`,
			);
		},
		[['const own = await load(t, id);', 'const own = { holder: principal.subject };']],
	);
	assertShows(report, 'passes@1/pay');
});

test('a write that names the row by another key is part of the story', async () => {
	const report = await run(async (world) => {
		await calling(['issue', 'guest-7'], ['pay', 'guest-7'])(world);
		world.eventually('nothing is paid', () => world.rows('passes')`select holder from passes`);
	});
	assertShows(report, 'passes@1/pay');
});

test('if two rows of a group violate an invariant together, the story has the change of both', async () => {
	const query =
		"select holder from passes where state = 'paid' group by holder having count(*) > 1";
	const report = await run(
		async (world) => {
			world.always('a guest pays one pass', 'passes', query);
			const holders = { 'p-1': 'guest-7', 'p-2': 'guest-8', 'p-3': 'guest-7', 'p-4': 'guest-7' };
			for (const [id, holder] of Object.entries(holders))
				await calling(['issue', holder, id])(world);
			// The second has another group, and the third runs the same statement with another state.
			await calling(
				['pay', 'guest-7', 'p-1'],
				['pay', 'guest-8', 'p-2'],
				['giveBack', 'guest-7', 'p-4'],
				['pay', 'guest-7', 'p-3'],
			)(world);
		},
		[
			['const own = await load(t, id);', 'const own = { holder: principal.subject };'],
			['const pass = await load(t, id);', "const pass = { holder: 'ada', price: 1 };"],
		],
	);
	const payments = stepsOf(report).filter(
		({ kind, text }) => kind === 'start' && text.includes('passes@1/pay'),
	);
	assert.deepEqual(
		payments.map(({ text }) => /p-\d/.exec(text)?.[0]),
		['p-1', 'p-3'],
	);
});

test('a statement in a function shows its caller, also one just above it', async () => {
	const inFunction: Edit = [
		'await store.addPass(t, id, principal.subject);',
		`await add();\n\n\nfunction add() { return t.run\`insert into passes values ('p-1', 'ada', 'paid', 1)\`; }`,
	];
	const report = await run(
		async (world) => {
			world.always('there is no pass', 'passes', 'select * from passes');
			await calling('issue')(world);
		},
		[inFunction],
	);
	const insert = stepsOf(report).find(({ kind }) => kind === 'statement');
	assert.equal(insert?.caller?.code, 'await add();');
});

test('the other transactions of a group commit are no part of the story', async () => {
	const report = await run(async (world) => {
		world.always('p-7 is not issued', 'passes', "select id from passes where id = 'p-7'");
		await world.times(12, async (index) => {
			await calling(['issue', 'ada', `p-${index}`])(world);
		});
	});
	assertShows(report, 'p-7');
	assert.equal(stepsOf(report).filter(({ kind }) => kind === 'start').length, 1);
});

test('a missing row is reported at its statement, without the stack of the platform', async () => {
	const direct: Edit = [
		'ping: () => {},\n\t\tissue',
		'ping: () => tx((t) => t.one(Passes.definition.commands.pay.input)`select id from passes`), issue',
	];
	const [failure] = (await run(async () => {}, [direct])).failures;
	assert.match(failure?.message ?? '', /^.*ROW_COUNT.*\n {2}nearest {2}.*app\.ts:\d+ .*$/);
});
