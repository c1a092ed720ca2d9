// Each workload runs on some rows and on ten times as many.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Dialect } from 'flotilla/engine';
import { eventLimits } from '../../../packages/flotilla/src/features/events/limits.ts';
import { jobLimits } from '../../../packages/flotilla/src/features/jobs/limits.ts';
import { noPostgres } from '../../features/orm/empty-database.ts';
import { type Cost, meteredDatabase } from './metered-database.ts';
import { workloads } from './workloads.ts';

const SIZE = 1_500;
/** PostgreSQL may choose another plan for a few rows. */
const SLACK = 50;

// Every bound must lie below the smaller size.
Object.assign(eventLimits, { readAhead: 512, scanSize: 600, countedEvents: 500 });
Object.assign(jobLimits, { countBatchSize: 500 });

async function costsAt(dialect: Dialect, size: number): Promise<readonly Cost[]> {
	await using metered = await meteredDatabase(dialect);
	const costs: Cost[] = [];
	for (const { prepare, run } of workloads) {
		await prepare?.(metered, size);
		costs.push(await metered.measure((database) => run(database, size, metered.database)));
	}
	return costs;
}

for (const dialect of ['sqlite', 'postgres'] as const) {
	const skip = dialect === 'postgres' && noPostgres;
	test(`no cost grows with the backlog or the history, on ${dialect}`, { skip }, async (t) => {
		const [small, large] = [await costsAt(dialect, SIZE), await costsAt(dialect, 10 * SIZE)];
		for (const [index, { name, isLinear }] of workloads.entries()) {
			await t.test(name, (t) => {
				const [before, after] = [small[index], large[index]] as [Cost, Cost];
				const text = `${before.total} → ${after.total} in all, ${before.turn} → ${after.turn} in one turn`;
				t.diagnostic(text);
				assert.ok(before.total > 0, 'nothing was measured');
				assert.ok(after.total <= (isLinear ? 16 : 1.5) * before.total + SLACK, text);
				assert.ok(after.turn <= 3 * before.turn + SLACK, text);
			});
		}
	});
}
