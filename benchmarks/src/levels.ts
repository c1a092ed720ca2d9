import type { Bench } from './harness/bench.ts';
import { startWithScratch } from './load/scratch.ts';

/** The cost of each consistency level. */
export const bench: Bench = {
	name: 'levels',
	url: import.meta.url,
	about: [
		'A query reads one row of a replicated SQLite database. The three members run in one process, with real ports and files, and take the calls in turn. The CPU time is that of all three.',
	],
	unit: 'reads/s',
	concurrencies: [1, 64],
	plan: { rounds: 7, warmUpMs: 1_000 },
	subjects: (['strong', 'causal', 'eventual'] as const).map((level) => ({
		id: level,
		subject: 'Flotilla',
		variant: level,
		start: async ({ trials }) => {
			const { readsAt } = await import('./levels/members.ts');
			return startWithScratch(false, ({ directory }) => readsAt(directory, level, trials));
		},
	})),
	own: ['strong'],
	ratios: [
		{
			name: 'levels: causal over strong reads, one caller',
			of: 'causal',
			against: 'strong',
			concurrency: 1,
		},
	],
	observed: {
		title: 'Latency at a distance',
		about: [
			'Simulated milliseconds, for three round-trip times between the members. A client beside each member writes, and reads at once. Each cell has the median read at the fastest and at the slowest member. The simulator counts no CPU time.',
		],
	},
	packages: ['flotilla', '@flotilla/simulator', 'zod'],
};
