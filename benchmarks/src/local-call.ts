import type { Bench, Ratio } from './harness/bench.ts';
import type { Subject } from './harness/subject.ts';
import { callers } from './harness/table.ts';

const concurrencies = [1, 64];

const against = (id: string, words: string, atLeast?: number): Ratio[] =>
	concurrencies.map((concurrency) => ({
		name: `local call, all policies on, against ${words}, ${callers(concurrency)}`,
		of: 'flotilla',
		against: id,
		concurrency,
		atLeast,
	}));

/** Imports by URL, so that this file compiles without the peer's packages. */
const startPeer = async (path: string): Promise<Subject> =>
	(await import(import.meta.resolve(path))).start();

/** A call to a service in the same process: the cost of the platform itself. */
export const bench: Bench = {
	name: 'local-call',
	url: import.meta.url,
	about: [
		'Two numbers are sent to a service in the same process, which returns their sum. Nothing leaves the process, so what is measured is what the platform itself costs.',
		'- **Flotilla** always runs with validation of input and output (Zod), a deadline of 10 s, a span, a duration histogram and an isolated context for each call. Its resilience policies protect calls that leave the process, so none of them runs here: [remote-call](remote-call.md) has them.\n- **Moleculer, everything on** runs its policies on local calls, too. It validates parameters but has no validation of results, so it does less in that respect. Its request timeout is 10 s, its retry policy, breaker and metrics have their defaults, and its bulkhead lets 10,000 calls in: with the default of 10 it would queue 54 of 64 callers. Spans go to a ring of 8,192 in memory, as they do in Flotilla, because the exporters that come with it either print or keep seconds of spans.\n- **Moleculer, default** does none of that: the fastest that Moleculer gets, for less work.\n- The **plain functions** are the floor, without any platform.',
		'Effect RPC, tRPC and oRPC, which can also call within a process, are not in this run.',
	],
	unit: 'calls/s',
	concurrencies,
	subjects: [
		{
			id: 'plain',
			subject: 'plain async function',
			variant: 'nothing else',
			start: async () => (await import('./local-call/plain-function.ts')).start(),
		},
		{
			id: 'plain-zod',
			subject: 'plain async function',
			variant: 'Zod validation both ways',
			start: async () => (await import('./local-call/plain-function-zod.ts')).start(),
		},
		{
			id: 'flotilla',
			subject: 'Flotilla',
			variant: 'validation both ways, deadline, tracing, metrics',
			start: async () => (await import('./local-call/flotilla.ts')).start(),
		},
		{
			id: 'moleculer-default',
			subject: 'Moleculer',
			variant: 'default, logger off',
			start: () => startPeer('./local-call/moleculer-default.ts'),
		},
		{
			id: 'moleculer-everything',
			subject: 'Moleculer',
			variant: 'parameter validation, timeout, retry, breaker, bulkhead, tracing, metrics',
			start: () => startPeer('./local-call/moleculer-everything.ts'),
		},
	],
	own: ['flotilla'],
	ratios: [
		...against('moleculer-everything', 'Moleculer with all of them on', 10),
		...against('moleculer-default', 'Moleculer default'),
	],
	packages: ['flotilla', 'moleculer', 'zod'],
};
