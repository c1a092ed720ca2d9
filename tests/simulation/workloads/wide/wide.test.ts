// A generated workload must reach the operations of an app with many of them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { quiet } from '../../quiet.ts';

test('one run of a large app has some calls for each command, and reads what they have added', async () => {
	const app = import.meta.resolve('./app.ts');
	const { failures, coverage, script } = await simulate(app, { ...quiet, entries: 1 }, (world) =>
		world.runWorkload(),
	);
	assert.deepEqual(failures, []);
	const reached = (verb: string): readonly string[] =>
		coverage
			.filter(({ kind, name, count }) => kind === 'operation' && name.includes(verb) && count > 0)
			.map(({ name }) => name.replace(verb, ''));
	const added = reached('/add');
	assert.ok(added.length >= 60, `${added.length} of 80 commands`);
	const { length: read } = reached('/get');
	assert.ok(read >= 0.9 * added.length, `${read} of ${added.length} queries`);
	// One call of each query at the start, and four for each command.
	assert.ok(Number(script?.calls.length) >= 80 + 4 * 80);
});
