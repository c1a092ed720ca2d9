// The process of one subject: `node subject-process.ts BENCH_URL SUBJECT_ID PLAN`. It communicates
// with its parent over IPC.

import type { Bench } from './bench.ts';
import { serveParent } from './child-process.ts';
import { Meter } from './meter.ts';
import type { Plan } from './plan.ts';

/**
 * The share of a round that is not counted, in which CPU caches and clock rates recover from the
 * previous subject.
 */
const LEAD_IN = 0.1;

const [url = '', id = '', plan = ''] = process.argv.slice(2);

export type SubjectCalls = Awaited<ReturnType<typeof open>>;

async function open() {
	const { bench } = (await import(url)) as { bench: Bench };
	const listed = bench.subjects.find((subject) => subject.id === id);
	if (listed === undefined) throw new Error(`The bench ${bench.name} has no subject '${id}'.`);
	const subject = await listed.start(JSON.parse(plan) as Plan);
	const meter = new Meter(subject);
	let isClosed = false;
	process.on('disconnect', async () => {
		if (!isClosed) await subject.close?.();
		process.exit();
	});
	return {
		start: () => {},
		warmUp: (concurrency: number, durationMs: number) => meter.warmUp(concurrency, durationMs),
		warmUpBy: (concurrency: number, operations: number, limitMs?: number) =>
			meter.warmUpBy(concurrency, operations, limitMs),
		round: async (concurrency: number, durationMs: number) => {
			await meter.round(concurrency, durationMs * LEAD_IN);
			return { round: await meter.round(concurrency, durationMs), footprint: subject.footprint };
		},
		heapRound: (concurrency: number, durationMs: number) =>
			meter.heapRound(concurrency, durationMs),
		prove: () => subject.prove?.(),
		count: async () => (await subject.count?.()) ?? [],
		observe: () => subject.observe?.(),
		close: () => {
			isClosed = true;
			return subject.close?.();
		},
	};
}

serveParent(open);
