import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeRows } from './everyday/rows.ts';
import { survey } from './everyday.ts';
import { OURS, runSurvey } from './harness/survey.ts';
import { noPostgres } from './load/missing.ts';

// `npm run soak -- benchmarks` runs the peers and the other parts.
test('the service of the everyday rows gives the expected response in each', {
	skip: noPostgres() ?? false,
}, async () => {
	const { about, name, parts } = survey;
	const { measured, failures } = await runSurvey(
		{ about, name, packages: [], parts: parts.slice(0, 1) },
		{ effort: 0.002, isAlone: true, onFailure: () => {} },
	);
	assert.deepEqual(failures, []);
	assert.deepEqual(
		measured.map(({ row }) => row),
		Object.values(storeRows),
	);
	for (const { row, costs } of measured)
		assert.ok((costs.get(OURS)?.[row.figure ?? 'cpuMs'] ?? 0) > 0, row.name);
});
