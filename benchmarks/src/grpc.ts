import type { Bench } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPeers, peerVersions } from './load/missing.ts';

const concurrencies = [1, 64];
const peer = import.meta.resolve('./peers/grpc/quotes.mjs');

function servedBy(module: string): Pick<BenchSubject, 'start' | 'missing'> {
	return {
		start: async ({ trials }) => (await import(peer)).grpcSubject(module, trials > 1 ? 20_000 : 0),
		missing: () => noPeers('grpc'),
	};
}

/** A unary call of gRPC to a service in the same process as its gateway. */
export const bench: Bench = {
	name: 'grpc',
	url: import.meta.url,
	about: [
		'The query of the benchmark `gateway` as a unary call of gRPC, on one connection without TLS. The same client, grpc-js with a `.proto` file, calls both servers. It limits the requests a second, so compare the CPU time, which is that of the server alone.',
		[
			'- **Flotilla** makes its messages from the contract, and calls the service as for REST: validation both ways, a copy between gateway and service, spans, histograms, a request id.',
			'- **grpc-js** validates with the same Zod schemas, and has neither tracing nor metrics.',
		].join('\n'),
		'Both servers run with `--no-memory-reducer`. Otherwise the one that waits during the warm-up of the other loses its optimized code, and takes half as much again for its next 20,000 calls.',
	],
	unit: 'requests/s',
	concurrencies,
	// The speed of a shared machine drifts within seconds. With 9 rounds of a second, the ratio ranged from 0.79x to 1.26x.
	plan: { rounds: 41, roundMs: 250, warmUpMs: 10_000 },
	engines: ['grpc-peers'],
	subjects: [
		{
			id: 'flotilla',
			subject: 'Flotilla',
			variant: 'gateway: validation both ways, tracing, metrics, request ids',
			...servedBy(import.meta.resolve('./gateway/flotilla.ts')),
		},
		{
			id: 'grpc-js',
			subject: 'grpc-js',
			variant: 'Zod both ways, nothing else',
			...servedBy(peer),
		},
	],
	own: ['flotilla'],
	ratios: concurrencies.map((concurrency) => ({
		name: `gRPC, ${concurrency} at once: CPU per request of grpc-js over ours`,
		of: 'flotilla',
		against: 'grpc-js',
		concurrency,
		metric: 'cpuUsPerOp',
		atLeast: concurrency === 64 ? 0.9 : undefined,
	})),
	packages: ['flotilla', '@flotilla/gateway', 'zod'],
	otherVersions: async () => peerVersions('grpc', ['@grpc/grpc-js']),
};
