import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPeers, peerVersions } from './load/missing.ts';
import { compiledNestjs, compileNestjs } from './peers/compile-nestjs.ts';
import type { EchoOptions } from './remote-call/echo.ts';

const concurrencies = [1, 16, 64, 256];
const sizes = { '100 B': 100, '10 KB': 10_000 } as const;
type Size = keyof typeof sizes;

type Listed = Omit<BenchSubject, 'start'> & Omit<EchoOptions, 'textBytes'>;

const systems: readonly Listed[] = [
	{
		id: 'framed',
		subject: 'node:net',
		variant: 'frames of JSON, nothing else',
		module: import.meta.resolve('./remote-call/framed.ts'),
	},
	{
		id: 'flotilla',
		subject: 'Flotilla',
		variant: 'all policies, validation both ways, tracing, metrics',
		module: import.meta.resolve('./remote-call/flotilla.ts'),
		validates: true,
	},
	{
		id: 'grpc',
		subject: 'grpc-js',
		variant: 'protocol buffers',
		module: import.meta.resolve('./peers/grpc/echo.mjs'),
		missing: () => noPeers('grpc'),
	},
	{
		id: 'nestjs',
		subject: 'NestJS',
		variant: 'TCP, input validation',
		module: compiledNestjs('nestjs-echo/echo.js'),
		validates: true,
	},
	{
		id: 'moleculer',
		subject: 'Moleculer',
		variant: 'TCP, parameter validation',
		module: import.meta.resolve('./remote-call/moleculer.ts'),
		validates: true,
	},
];

function subjectOf(size: Size, listed: Listed): BenchSubject {
	return {
		...listed,
		id: `${listed.id}, ${size}`,
		group: size,
		variant: `${size}; ${listed.variant}`,
		start: async () =>
			(await import('./remote-call/echo.ts')).echoSubject({ ...listed, textBytes: sizes[size] }),
	};
}

/** Compares the CPU time per call of another subject with ours. The budgets are those with 64 in flight. */
function cheaper(id: string, words: string, budgets: Partial<Record<Size, number>>): Ratio[] {
	return (Object.keys(sizes) as Size[]).flatMap((size) =>
		concurrencies.map((concurrency) => ({
			name: `remote call, ${size}, ${concurrency} in flight: CPU per call of ${words} over ours`,
			of: `flotilla, ${size}`,
			against: `${id}, ${size}`,
			concurrency,
			metric: 'cpuUsPerOp' as const,
			atLeast: concurrency === 64 ? budgets[size] : undefined,
		})),
	);
}

/** A call to a service in another process. */
export const bench: Bench = {
	name: 'remote-call',
	url: import.meta.url,
	about: [
		'A process sends a number and a string of 100 B or 10 KB to a service in another process, over TCP on the loopback device. The service returns the next number and the same string. The processor time and the memory are those of both processes.',
		[
			'- **node:net** is the floor: JSON after its length, responses in the order of the requests. All frames of a turn of the event loop leave in one write.',
			'- **Flotilla** has its default settings. Each call passes a bulkhead, a retry budget, the choice of an instance, a circuit breaker and a timer for a second attempt. Both processes validate the message and the response (Zod), and record a span and a histogram. The connection is authenticated.',
			'- **grpc-js** has generated no code: `@grpc/proto-loader` reads the definition. It has deadlines and cancellation, but no retries, breaker, tracing or metrics here.',
			'- **NestJS** validates the message with the same schema, **Moleculer** with its own validator; neither validates responses. Their tracing, metrics and policies do not exist or are off. NestJS gets `setNoDelay`, which it leaves out.',
		].join('\n'),
		'Two processes work on each call, so a machine with two cores is busy with one caller already. CPU per call is what the budget compares.',
	],
	unit: 'calls/s',
	concurrencies,
	// A warm-up by time alone ends before the compiler has, and the rounds would measure it.
	plan: { rounds: 5, warmUpOperations: 50_000 },
	engines: ['grpc-peers'],
	subjects: (Object.keys(sizes) as Size[]).flatMap((size) =>
		systems.map((listed) => subjectOf(size, listed)),
	),
	own: Object.keys(sizes).map((size) => `flotilla, ${size}`),
	ratios: [
		...cheaper('grpc', 'grpc-js', { '100 B': 6 }),
		...cheaper('nestjs', 'NestJS', { '100 B': 1.3, '10 KB': 1 }),
		...cheaper('moleculer', 'Moleculer', { '100 B': 1.3, '10 KB': 1 }),
		...cheaper('framed', 'node:net', { '100 B': 0.3 }),
	],
	prepare: compileNestjs,
	packages: ['flotilla', '@nestjs/microservices', 'moleculer', 'zod'],
	otherVersions: async () => peerVersions('grpc', ['@grpc/grpc-js']),
};
