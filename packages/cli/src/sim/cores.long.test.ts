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

/** A tenth of the search, except with `--full`. */
const share = process.env.FLOTILLA_FULL ? 1 : 0.1;

const SEARCHES = [
	{ name: 'raft', seeds: 1_750 * share, eventsMin: 16_000_000 * share, expected: OF_LOGS },
	{ name: 'paxos', seeds: 1_550 * share, eventsMin: 14_000_000 * share, expected: OF_LOGS },
	{
		name: 'pbft',
		seeds: 100,
		eventsMin: 500_000,
		expected: ['responses', 'view changes', 'stable checkpoints', 'falsified messages'],
	},
];

describe('millions of events of cores', { concurrency: true }, () => {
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
