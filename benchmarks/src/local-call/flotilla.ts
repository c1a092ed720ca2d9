import assert from 'node:assert/strict';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import type { Subject } from '../harness/subject.ts';
import { countedCalls } from '../load/counted-calls.ts';
import { processDirectory } from '../load/scratch.ts';
import { A } from './first-number.ts';
import { SumInput, SumOutput } from './sum-schemas.ts';

const MathService = contract('math', {
	version: 1,
	queries: {
		add: { input: SumInput, output: SumOutput },
		/** Never responds. For the proof of the deadline. */
		hang: { input: SumInput, output: SumOutput },
	},
});

/** The number of calls whose spans are checked: sampling must not omit any. */
const SPANS = 1_000;

export async function start(): Promise<Subject<{ sum: number }>> {
	let runs = 0;
	const math = service(MathService, () => ({
		queries: {
			add: ({ a, b }) => {
				runs++;
				return { sum: a + b };
			},
			hang: () => new Promise(() => {}),
		},
	}));
	const fleet = await run(app('bench', [math]), { dataDir: processDirectory(), logLevel: 'warn' });
	const client = fleet.client(MathService);
	return {
		operate: (n) => client.add({ a: A, b: n }),
		isRight: (n, { sum }) => sum === A + n,
		handlerRuns: () => runs,
		async prove() {
			const { telemetry } = fleet;
			const counted = countedCalls(
				fleet,
				'duration_seconds_count{',
				'rpc_method="add"',
				'outcome="ok"',
			);
			assert.equal(counted, runs, 'metrics count every call');
			const startMs = fleet.host.clock.monotonicMs();
			for (let n = 0; n < SPANS; n++) await client.add({ a: A, b: n });
			const spans = telemetry.spans
				.list()
				.filter(({ name, endMs }) => name === 'math@1/add' && endMs >= startMs);
			assert.equal(spans.length, SPANS, 'a span for every call');
			const input = { a: 'no number', b: 3 } as never;
			await assert.rejects(client.add(input), { code: 'FLOTILLA_INPUT_INVALID' });
			const huge = { a: Number.MAX_VALUE, b: Number.MAX_VALUE };
			await assert.rejects(client.add(huge), { code: 'FLOTILLA_OUTPUT_INVALID' });
			const late = client.hang({ a: A, b: 3 }, { timeoutMs: 5 });
			await assert.rejects(late, { code: 'FLOTILLA_DEADLINE_EXCEEDED' });
		},
		close: () => fleet.close(),
	};
}
