import assert from 'node:assert/strict';
import { test } from 'node:test';
import { calling, exclude, run } from '../checks/passes/runs.ts';
import type { Calls } from '../scenarios.ts';

const faultOf = {
	'job.taken-over': 'process.crash',
	'job.retried': 'database.crash',
	'job.outcome-unsaved': 'database.crash',
} as const;

for (const [focus, fault] of Object.entries(faultOf)) {
	const options = { focus, instances: 2, settleMs: 60_000 };

	test(`a focus reaches ${focus} with a delayed job that runs only once, and briefly`, async () => {
		// In some seeds the outage hits a poll of the dispatcher, which then writes the outcome only afterwards.
		for (const seed of focus === 'job.outcome-unsaved' ? [1, 2, 3] : [1]) {
			const { coverage, failures } = await run(calling('issue'), [], {
				...options,
				seed,
				faults: [fault],
			});
			assert.deepEqual(failures, []);
			if (coverage.find(({ name }) => name === focus)?.count) return;
		}
		assert.fail('It was never reached.');
	});

	test(`a focus on ${focus} holds back other faults, and its faults replay`, async () => {
		const stormy = { ...options, faults: 'all' } as const;
		let enqueuedMs = 0;
		const calls: Calls = async (world) => {
			const workload = world.runWorkload({ calls: 60, exclude });
			await calling('issue')(world);
			enqueuedMs = world.nowMs();
			await workload;
		};
		const { faults, traceHash } = await run(calls, [], stormy);
		assert.match(faults.find(({ atMs }) => atMs > enqueuedMs)?.text ?? '', /during the job/);
		const replay = await run(calls, [], { ...stormy, only: faults.map(({ id }) => id) });
		assert.equal(replay.traceHash, traceHash);
	});

	test(`a focus on ${focus} holds back no faults without a job`, async () => {
		const calls: Calls = (world) => world.runWorkload({ calls: 60, exclude });
		const { faults } = await run(calls, [], { ...options, faults: 'all' });
		assert.ok(faults.some(({ atMs }) => atMs > 1_000));
	});

	test(`a focus on ${focus} injects no fault that is not selected`, async () => {
		const { faults } = await run(calling('issue'), [], { ...options, faults: 'none' });
		assert.deepEqual(faults, []);
	});
}
