import assert from 'node:assert/strict';
import { test } from 'node:test';
import { calling, run } from './passes/runs.ts';

const faultOf = {
	'job.taken-over': 'process.crash',
	'job.retried': 'database.crash',
	'job.outcome-unsaved': 'database.crash',
} as const;

for (const [focus, fault] of Object.entries(faultOf)) {
	const options = { focus, instances: 2, settleMs: 60_000 };

	test(`a focus reaches ${focus} with a delayed job that runs only once, and briefly`, async () => {
		const { coverage, failures } = await run(calling('issue'), [], { ...options, faults: [fault] });
		assert.deepEqual(failures, []);
		assert.ok(coverage.find(({ name }) => name === focus)?.count);
	});

	test(`a focus on ${focus} injects no fault that is not selected`, async () => {
		const { faults } = await run(calling('issue'), [], { ...options, faults: 'none' });
		assert.deepEqual(faults, []);
	});
}
