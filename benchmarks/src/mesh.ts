import type { Bench } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPeers, peerVersions } from './load/missing.ts';

const concurrencies = [1, 64];

function echoing(path: string, hasMesh: boolean): BenchSubject['start'] {
	return async () => {
		const { echoSubject } = await import('./remote-call/echo.ts');
		const start = hasMesh ? (await import('./mesh/flotilla.ts')).withControlPlane : echoSubject;
		return start({ module: import.meta.resolve(path), textBytes: 100 });
	};
}

/** A call with mutual TLS and a policy, beside one without. */
export const bench: Bench = {
	name: 'mesh',
	url: import.meta.url,
	about: [
		'The call of [remote-call](remote-call.md) with a string of 100 B, without a principal. In the mesh it is encrypted, and the callee checks the certificate and a policy of 1,000 rules. grpc-js has certificates of the same authority on both sides, and no policy. The processor time is that of both processes, with the control plane.',
	],
	unit: 'calls/s',
	concurrencies,
	plan: { rounds: 7, roundMs: 300, warmUpMs: 1_000 },
	engines: ['grpc-peers'],
	subjects: [
		{
			id: 'plain',
			subject: 'Flotilla',
			variant: 'fleet token, clear text',
			start: echoing('./remote-call/flotilla.ts', false),
		},
		{
			id: 'mesh',
			subject: 'Flotilla',
			variant: 'mutual TLS, 1,000 rules',
			start: echoing('./mesh/flotilla.ts', true),
		},
		{
			id: 'grpc',
			subject: 'grpc-js',
			variant: 'mutual TLS',
			start: echoing('./peers/grpc/echo-tls.mjs', true),
			missing: () => noPeers('grpc'),
		},
	],
	own: ['mesh'],
	ratios: Object.entries({ plain: 'Flotilla without a mesh', grpc: 'grpc-js with TLS' }).flatMap(
		([against, words]) =>
			concurrencies.map((concurrency) => ({
				name: `${concurrency} in flight: CPU per call of ${words} over ours in a mesh`,
				of: 'mesh',
				against,
				concurrency,
				metric: 'cpuUsPerOp' as const,
			})),
	),
	packages: ['flotilla', 'zod'],
	otherVersions: async () => peerVersions('grpc', ['@grpc/grpc-js']),
};
