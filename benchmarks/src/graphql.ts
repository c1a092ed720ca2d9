import type { GraphqlSubjectOptions } from './graphql/graphql-subject.ts';
import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPeers, peerVersions } from './load/missing.ts';

const concurrencies = [1, 64];

type Listed = Omit<BenchSubject, 'start'> & GraphqlSubjectOptions;

const servers: readonly Listed[] = [
	{
		id: 'flotilla',
		subject: 'Flotilla',
		variant: 'gateway: validation both ways, tracing, metrics, request ids, limits of documents',
		server: import.meta.resolve('./gateway/flotilla.ts'),
		field: 'quotesQuote',
	},
	{
		id: 'nestjs',
		subject: 'NestJS',
		variant: 'Apollo on Fastify: Zod both ways',
		server: import.meta.resolve('./peers/graphql/nestjs.mjs'),
		field: 'quote',
		missing: () => noPeers('graphql'),
	},
	{
		id: 'yoga',
		subject: 'GraphQL Yoga',
		variant: 'on node:http: Zod both ways, nothing else',
		server: import.meta.resolve('./peers/graphql/yoga.mjs'),
		field: 'quote',
		missing: () => noPeers('graphql'),
	},
];

function subjectOf(listed: Listed): BenchSubject {
	const start = async () => (await import('./graphql/graphql-subject.ts')).graphqlSubject(listed);
	return { ...listed, start };
}

/** Compares the CPU time per request of another subject with ours. */
function cheaper(id: string, words: string, atLeast?: number): Ratio[] {
	return concurrencies.map((concurrency) => ({
		name: `GraphQL, ${concurrency === 1 ? '1 connection' : `${concurrency} connections`}: CPU per request of ${words} over ours`,
		of: 'flotilla',
		against: id,
		concurrency,
		metric: 'cpuUsPerOp' as const,
		atLeast: concurrency === 64 ? atLeast : undefined,
	}));
}

/** A query of GraphQL to a service in the same process as its gateway. */
export const bench: Bench = {
	name: 'graphql',
	url: import.meta.url,
	about: [
		'The query of the benchmark `gateway` as GraphQL: one document with other variables each time, sent over HTTP/1.1 to a service in the same process.',
		[
			'- **Flotilla** makes its schema from the contract, and calls the service as for REST: validation both ways, a copy between gateway and service, spans, histograms, a request id.',
			'- **NestJS** has its Apollo driver on Fastify, and **GraphQL Yoga** runs on node:http. Both validate with the same Zod schemas, and have neither tracing nor metrics.',
		].join('\n'),
		'All keep parsed documents, so the benchmark measures execution and what surrounds it. All subjects need some 30,000 requests until their code is compiled, so the warm-up is long.',
	],
	unit: 'requests/s',
	concurrencies,
	plan: { rounds: 7, roundMs: 1_000, warmUpMs: 20_000, leadInMs: 300 },
	engines: ['graphql-peers'],
	subjects: servers.map(subjectOf),
	own: ['flotilla'],
	ratios: [...cheaper('nestjs', 'NestJS', 1.1), ...cheaper('yoga', 'GraphQL Yoga')],
	packages: ['flotilla', '@flotilla/gateway', 'graphql', 'zod'],
	otherVersions: async () =>
		peerVersions('graphql', ['@nestjs/graphql', '@apollo/server', 'graphql-yoga']),
};
