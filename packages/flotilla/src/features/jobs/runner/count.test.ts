import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../call/testing-manual-clock.ts';
import type { Database } from '../../../host/database.ts';
import { defaultLimits } from '../../../limits.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { Telemetry } from '../../../telemetry/telemetry.ts';
import { JobCount } from './count.ts';

/** How often a queue of some length is counted in ten minutes, while so many jobs end each second. */
async function countsOf(jobs: number, endedPerSecond = 0): Promise<number> {
	const clock = new ManualClock();
	let counts = 0;
	const snapshot = async () => {
		counts++;
		return { due: 0, delayed: jobs, retrying: 0, failed: 0 };
	};
	const database = { name: 'orders', snapshot } as unknown as Database;
	const count = new JobCount({
		database,
		clock,
		telemetry: new Telemetry(nodeHost()),
		limits: defaultLimits,
	});
	for (let second = 0; second < 600; second++) {
		await count.refresh();
		count.ended(endedPerSecond);
		clock.advance(1_000);
	}
	return counts;
}

test('counting reads no more rows for a backlog of 100,000 than for one of 10,000, unless it changes fast or is full', async () => {
	assert.deepEqual(
		[await countsOf(0), await countsOf(10_000), await countsOf(100_000)],
		[60, 60, 6],
	);
	assert.deepEqual(
		[await countsOf(100_000, 4_000), await countsOf(defaultLimits.pendingJobs)],
		[30, 60],
	);
});
