import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { edited } from '../edited.ts';
import { quiet } from '../quiet.ts';

const app = import.meta.resolve('./timesheets/app.ts');
const failure = import.meta.resolve('../../../packages/flotilla/src/call/failure.ts');

const failsAfterCommit = edited(app, [
	['contract, service }', 'contract, FlotillaError, service }'],
	[
		'await new Entries(t).add(id, project);\n\t\t\t})',
		`await t.run\`insert into entries values (\${crypto.randomUUID()}, \${project}, '')\`;
		}).then(() => { throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', 'It is too late.'); })`,
	],
]);

async function failuresWith(replacements: ReadonlyMap<string, string>) {
	const options = { ...quiet, replacements };
	const { failures } = await simulate(app, options, (world) =>
		world.runWorkload({ calls: 3, exclude: ['timesheets.approve', 'timesheets.bill'] }),
	);
	return failures.map(({ name }) => name);
}

test("the effect 'none' is checked also for an error that the caller does not retry", async () => {
	assert.deepEqual(await failuresWith(failsAfterCommit), []);
	const hidesCommit = edited(failure, [
		["if (command.effect !== 'none') return command.effect;", ''],
	]);
	assert.deepEqual(await failuresWith(new Map([...failsAfterCommit, ...hidesCommit])), [
		"a failure of timesheets@1/add with the effect 'none' leaves no writes",
	]);
});

test('a second workload has new keys, so it is not blamed for the writes of the first', async () => {
	const insert = `t.run\`insert into entries values (\${crypto.randomUUID()}, \${id}, \${id})\``;
	const replacements = edited(app, [
		['tx((t) => new Entries(t).approve(id))', `tx(async (t) => void (await ${insert}))`],
	]);
	const { failures } = await simulate(app, { ...quiet, replacements }, async (world) => {
		const options = { calls: 9, exclude: ['timesheets.add', 'timesheets.bill'] };
		await world.runWorkload(options);
		await world.runWorkload(options);
	});
	assert.deepEqual(failures, []);
});
