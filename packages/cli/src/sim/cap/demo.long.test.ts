import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flotilla } from '../testing-command.ts';
import type { CapResult } from './scenario.ts';

test('a minority rejects writes and strong reads, serves everything else, and converges afterwards', async () => {
	const { stdout, stderr } = await flotilla('.', 'sim', '--demo', 'cap', '--seed=2', '--json');
	assert.equal(stderr, '');
	const results: CapResult[] = stdout
		.trim()
		.split('\n')
		.map((line) => JSON.parse(line));
	const rows = Map.groupBy(results, ({ phase, question }) => `${phase}: ${question}`);
	assert.deepEqual(
		[...rows].map(([row, both]) => [row, ...both.map(({ result }) => result)]),
		[
			['partition: set the price to 12', 12, 'FLOTILLA_UNAVAILABLE'],
			['partition: strong read', 12, 'FLOTILLA_UNAVAILABLE'],
			['partition: causal read', 12, 10],
			['partition: eventual read', 12, 10],
			['partition: add a like (shared)', 1, 1],
			['healed: strong read', 12, 12],
			['healed: causal read', 12, 12],
			['healed: eventual read', 12, 12],
			['healed: count the likes', 2, 2],
		],
	);
});
