import type { Bench } from './harness/bench.ts';

/** The processor time that the policies need themselves. */
export const bench: Bench = {
	name: 'policies',
	url: import.meta.url,
	about: [
		'A function of the same process adds one. `resilient` puts all policies around it that a request to a server outside of the fleet gets: a bulkhead, a time limit, retries under a budget, and a circuit breaker. Calls between services of one process pass none of these.',
		'The budget is 0.1 us of CPU for each call, about as much as the plain function needs. In a profile of `resilient`, the timer of the time limit takes a fifth, two reads of the clock an eighth, and the garbage collector a tenth.',
	],
	unit: 'calls/s',
	concurrencies: [1],
	plan: { rounds: 7 },
	subjects: [
		{
			id: 'plain',
			subject: 'plain async function',
			variant: 'no policies',
			start: async () => (await import('./policies/next.ts')).start(),
		},
		{
			id: 'resilient',
			subject: 'Flotilla',
			variant: 'resilient with all policies',
			start: async () => (await import('./policies/resilient.ts')).start(),
		},
	],
	own: ['resilient'],
	ratios: [
		{
			name: '0.1 us over the CPU per call with all policies',
			of: 'resilient',
			against: 0.1,
			concurrency: 1,
			metric: 'cpuUsPerOp',
			atLeast: 1,
		},
	],
	packages: ['flotilla'],
};
