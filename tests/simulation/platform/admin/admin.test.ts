import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Scenario, simulate } from '@flotilla/simulator';
import { adminClient, JobsAdmin, ProcessesAdmin } from 'flotilla/admin';
import { NotesAdmin } from '../../../../packages/flotilla/src/admin/testing-notes.ts';

const scenario: Scenario = async (world) => {
	const notes = adminClient(NotesAdmin, world);
	assert.equal((await notes.add({ text: 'n', times: 2 })).items.length, 2);
	assert.partialDeepStrictEqual(await adminClient(JobsAdmin, world).list({}), { isComplete: true });
	world.faults.pause('desk-1', 60_000);
	const { items, failures, isComplete } = await notes.list({});
	assert.deepEqual(
		items.map(({ text }) => text),
		['n0', 'n1'],
	);
	assert.deepEqual([failures.map(({ services }) => services), isComplete], [[['desk']], true]);
	assert.equal((await adminClient(ProcessesAdmin, world).list({})).isComplete, false);
};

test('instances that share a database count once, a frozen one is reported, and the first run of a seed is like the next', async () => {
	const run = () =>
		simulate(import.meta.resolve('./app.ts'), { seed: 1, faults: 'none' }, scenario);
	const [first, second] = [await run(), await run()];
	assert.deepEqual(first.failures, []);
	assert.equal(first.traceHash, second.traceHash);
});
