import assert from 'node:assert/strict';
import { test } from 'node:test';
import { calling, run } from './passes/runs.ts';

test('a focus reaches the takeover of a job that runs only once, and briefly', async () => {
	const { coverage, failures } = await run(calling('issue'), [], {
		focus: 'job.taken-over',
		faults: ['process.crash'],
		instances: 2,
		settleMs: 60_000,
	});
	assert.deepEqual(failures, []);
	assert.ok(coverage.find(({ name }) => name === 'job.taken-over')?.count);
});
