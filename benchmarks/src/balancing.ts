import type { BalancingOptions } from './balancing/instances.ts';
import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';

const concurrencies = [4, 16];

function subjectOf(id: string, variant: string, options: BalancingOptions): BenchSubject {
	return {
		id,
		subject: 'Flotilla',
		variant,
		start: async () => (await import('./balancing/instances.ts')).startInstances(options),
	};
}

/** Compares the 99th percentile of the latency of another subject with that of the choice when one is slow. */
const sooner = (against: string, words: string): Ratio[] =>
	concurrencies.map((concurrency) => ({
		name: `one of four instances ten times slower, ${concurrency} in flight: p99 ${words} over ours`,
		of: 'one slow',
		against,
		concurrency,
		metric: 'p99Ms',
	}));

/** One of several instances is slow: how many callers notice? */
export const bench: Bench = {
	name: 'balancing',
	url: import.meta.url,
	about: [
		'A service has four instances in separate processes. Each responds after 5 ms, but in two of the variants one instance needs 50 ms.',
		'- **The choice** is that of every remote call: of two randomly picked instances, the call goes to the one that has less to do and has recently responded faster.\n- **In turns** every instance gets the same number of calls, as behind a simple load balancer.',
	],
	unit: 'calls/s',
	concurrencies,
	plan: { rounds: 5, roundMs: 1_000 },
	latencyUnit: 'ms',
	subjects: [
		subjectOf('none slow', 'the choice, no instance slow', { isOneSlow: false, takesTurns: false }),
		subjectOf('one slow', 'the choice, one instance slow', { isOneSlow: true, takesTurns: false }),
		subjectOf('turns', 'in turns, one instance slow', { isOneSlow: true, takesTurns: true }),
	],
	own: ['one slow'],
	ratios: [...sooner('none slow', 'with none slow'), ...sooner('turns', 'in turns')],
	packages: ['flotilla'],
};
