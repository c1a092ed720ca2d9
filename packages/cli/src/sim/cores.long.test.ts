import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { flotilla } from './testing-command.ts';

/** A clean search proves little unless these happened. */
const OF_LOGS = [
	'writes',
	'reads',
	'elections',
	'ignored proposals',
	'promotions',
	'removals',
	'snapshots sent in pieces',
	'crashes that lost records',
];

const SEARCHES = [
	{ name: 'raft', seeds: 1_750, eventsMin: 16_000_000, expected: OF_LOGS },
	{ name: 'paxos', seeds: 1_550, eventsMin: 14_000_000, expected: OF_LOGS },
	{
		name: 'pbft',
		seeds: 100,
		eventsMin: 500_000,
		expected: ['responses', 'view changes', 'stable checkpoints', 'falsified messages'],
	},
];

describe('30 million events of cores', { concurrency: true }, () => {
	for (const { name, seeds, eventsMin, expected } of SEARCHES) {
		test(`${name} keeps its invariants under all faults, and recovers`, async (t) => {
			const { code, stdout, stderr } = await flotilla(
				'.',
				'sim',
				'--cores',
				name,
				`--seeds=${seeds}`,
			);
			const countOf = (what: string): number =>
				Number(stdout.replaceAll(',', '').match(`(\\d+) ${what}\n`)?.[1]);
			t.diagnostic(stdout);
			assert.equal(code, 0, stdout + stderr);
			assert.ok(countOf('events') >= eventsMin, stdout);
			for (const what of expected) assert.ok(countOf(what) >= 100, `too few ${what}`);
		});
	}
});
