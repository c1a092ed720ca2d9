import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';

const app = import.meta.resolve('./app.ts');

const lookups = [
	['post', 'in another service'],
	['classify', 'as the item of a list, in a table whose insert names no columns'],
	['challenge', 'in a nested field, by an update of a row with a generated id'],
	['thank', 'among the subjects of callers'],
	['consult', 'as a number, among ids that the database has generated'],
	['award', 'by a later job, after the call has succeeded'],
] as const;

for (const engine of process.env.FLOTILLA_FULL
	? (['sqlite', 'postgres'] as const)
	: (['sqlite'] as const)) {
	test(`a workload finds the value that a field needs by its lookup, on ${engine}`, async (t) => {
		const options = { faults: 'none', instances: 1, engine } as const;
		const reached: string[] = [];
		for (const seed of [1, 2]) {
			const report = await simulate(app, { ...options, seed }, (world) => world.runWorkload());
			assert.deepEqual(report.failures, []);
			reached.push(...report.coverage.flatMap(({ name, count }) => (count > 0 ? name : [])));
		}
		for (const [command, place] of lookups) {
			await t.test(`it is looked up ${place}`, () => {
				assert.equal(reached.filter((name) => name === `board@1/${command}`).length, 2);
			});
		}
	});
}
