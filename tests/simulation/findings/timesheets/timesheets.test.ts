import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { Timesheets } from './app.ts';

const app = import.meta.resolve('./app.ts');

/** Runs a line in a transaction, and returns the story of its statements. */
async function statementsOf(code: string) {
	const replacements = edited(app, [
		[
			'await new Entries(t).add(id, project);',
			`await t.run\`insert into entries values (\${id}, '', '')\`;\n${code}`,
		],
	]);
	const { stories } = await simulate(app, { ...quiet, entries: 1, replacements }, async (world) => {
		await world.client(Timesheets).add({ id: 'e-1', project: 'p-1' });
		assert.fail('for the story');
	});
	return Object.values(stories)
		.flat()
		.filter(({ kind }) => kind === 'statement')
		.slice(1);
}

for (const keyword of ['await', 'return']) {
	for (const [method, query] of Object.entries({
		ofProject: /selectFrom/,
		approve: /updateTable/,
	})) {
		test(`after \`${keyword}\`, a story has the line in ${method}, and that of its caller`, async () => {
			const code = `${keyword} new Entries(t).${method}(id);`;
			const [{ source, caller } = {}] = await statementsOf(code);
			assert.match(source?.code ?? '', query);
			assert.equal(caller?.code, code);
		});
	}
}

test('concurrent queries do not get the lines of each other', async () => {
	for (const keyword of ['await', 'return']) {
		const code = `${keyword} Promise.all([new Entries(t).ofProject(id), new Entries(t).add('e-2', id)]);`;
		assert.deepEqual(
			(await statementsOf(code)).map(({ source }) => source?.code),
			[code, code],
		);
	}
});

test('shrinking begins with the call that has changed the state of a row by another key', async () => {
	const steps = [
		['add', 1],
		['add', 2],
		['approve', 1],
		['approve', 2],
		['bill', 1],
	] as const;
	const calls = steps.map(([name, number], index) => ({
		id: index + 1,
		operation: `timesheets.${name}`,
		input: { id: `e-${number}`, project: `p-${number}` },
		idempotencyKey: `key-${index}`,
		startMs: 100 * index,
		endMs: 100 * index + 50,
	}));
	const { script } = await simulate(app, { ...quiet, entries: 1, calls }, (world) =>
		world.runWorkload(),
	);
	const [[smallest] = []] = Object.values(script?.slices ?? {});
	assert.deepEqual(smallest?.toSorted(), [1, 3, 5]);
});
