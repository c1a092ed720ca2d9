import { app, contract, service } from 'flotilla';
import { TraceContext } from 'flotilla/internal';
import type { Subject } from '../harness/subject.ts';
import { runWithScratch } from '../load/run-with-scratch.ts';
import { startWithScratch } from '../load/scratch.ts';

interface Recorder {
	record(): void;
	/** The number of finished spans. */
	count(): number;
}

const SPANS_AT_ONCE = 1_000;
const name = 'orders@1/place';
const attributes = {
	system: 'flotilla',
	service: 'orders@1',
	method: 'place',
	zone: 'a',
	port: 7400,
	remote: true,
};

export async function sdkSpans(): Promise<Subject<number>> {
	const { recorder } = await import(import.meta.resolve('../peers/opentelemetry/spans.mjs'));
	return subjectOf(recorder(name, attributes));
}

export function ownSpans(): Promise<Subject<number>> {
	return startWithScratch(false, async (scratch) => {
		const Idle = contract('idle', { version: 1, queries: { wait: {} } });
		const fleet = await runWithScratch(
			app('bench', [service(Idle, () => ({ queries: { wait: () => {} } }))]),
			scratch,
		);
		const { clock, random } = fleet.host;
		const { spans } = fleet.telemetry;
		const shape = { name, kind: 'server', service: 'orders', outcome: 'ok', attributes } as const;
		const record = (): void => {
			const startMs = clock.monotonicMs();
			const trace = TraceContext.root(random);
			const endMs = clock.monotonicMs();
			spans.add(shape, trace, endMs, endMs - startMs);
		};
		return {
			...subjectOf({ record, count: () => spans.since(0).cursor }),
			close: () => fleet.close(),
		};
	});
}

function subjectOf({ record, count }: Recorder): Subject<number> {
	return {
		operationsAtOnce: SPANS_AT_ONCE,
		operate: async (n) => {
			for (let made = 0; made < SPANS_AT_ONCE; made++) record();
			return n;
		},
		// A span has no result. The harness compares the count of the recorder.
		isRight: (n, response) => response === n,
		handlerRuns: count,
	};
}
