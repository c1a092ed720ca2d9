import type { Bench } from './harness/bench.ts';
import type { BenchSubject, Subject } from './harness/subject.ts';
import { noPeers, peerVersions } from './load/missing.ts';

const concurrency = 64;

function served(option: string, variant: string): BenchSubject {
	const server = import.meta.resolve('./gateway/flotilla.ts');
	return {
		id: option,
		group: 'a request',
		subject: 'Flotilla',
		variant,
		start: async ({ trials }) => {
			const { gatewaySubject } = await import('./gateway/gateway-subject.ts');
			return warmed(await gatewaySubject({ server, option, method: 'GET' }), trials > 1 ? 500 : 0);
		},
	};
}

/** Warms by a number of requests, not a time: a new store keeps its first thousand traces, with code that is not compiled yet. */
async function warmed(subject: Subject, turns: number): Promise<Subject> {
	for (let turn = 0; turn < turns; turn++) {
		await Promise.all(Array.from({ length: concurrency }, (_, n) => subject.operate(n)));
	}
	return {
		...subject,
		handlerRuns: async () => (await subject.handlerRuns()) - turns * concurrency,
	};
}

/** The processor time of recording and keeping telemetry. */
export const bench: Bench = {
	name: 'telemetry',
	url: import.meta.url,
	about: [
		'**A request** is the query of the benchmark `gateway`, which does almost no work, so telemetry weighs most. It makes two spans and, at the level `error`, no log line. The CPU time is that of the whole server, with the thread of its store. At the end, the store must have counted every request. With `--telemetry off` a process still records in memory, for `/metrics`.',
		"**A span** has new ids, a start, an end and six attributes, and is not exported. Flotilla's spans of one operation share their attributes; the SDK checks and copies them for each span.",
	],
	unit: 'operations/s',
	concurrencies: [concurrency],
	// A store writes four times a second, so short rounds would leave out much of its work.
	plan: { rounds: 5, roundMs: 2_000, warmUpMs: 1_000 },
	engines: ['opentelemetry-peers'],
	subjects: [
		served('kept', 'telemetry kept in the data directory'),
		served('off', 'telemetry off'),
		{
			id: 'span',
			group: 'a span',
			subject: 'Flotilla',
			variant: 'into the ring',
			start: async () => (await import('./telemetry/spans.ts')).ownSpans(),
		},
		{
			id: 'sdk',
			group: 'a span',
			subject: 'OpenTelemetry SDK',
			variant: 'only counted',
			start: async () => (await import('./telemetry/spans.ts')).sdkSpans(),
			missing: () => noPeers('opentelemetry'),
		},
	],
	own: ['kept', 'span'],
	ratios: [
		{
			name: 'CPU per request with telemetry off over that with telemetry kept',
			of: 'kept',
			against: 'off',
			concurrency,
			metric: 'cpuUsPerOp',
			atLeast: 0.9,
		},
		{
			name: 'CPU per span of the OpenTelemetry SDK over ours',
			of: 'span',
			against: 'sdk',
			concurrency,
			metric: 'cpuUsPerOp',
		},
	],
	packages: ['flotilla', '@flotilla/opentelemetry'],
	otherVersions: async () => peerVersions('opentelemetry', ['@opentelemetry/sdk-trace']),
};
