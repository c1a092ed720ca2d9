import type { GatewaySubjectOptions } from './gateway/gateway-subject.ts';
import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noExecutable, versionOf } from './load/missing.ts';
import { compiledNestjs, compileNestjs } from './peers/compile-nestjs.ts';

const concurrencies = [1, 64];

type Listed = Omit<BenchSubject, 'start'> & Omit<GatewaySubjectOptions, 'method'>;

const servers: readonly Listed[] = [
	{
		id: 'http',
		subject: 'node:http',
		variant: 'Zod both ways, nothing else',
		server: import.meta.resolve('./gateway/node-http.ts'),
	},
	{
		id: 'fastify',
		subject: 'Fastify',
		variant: 'Zod both ways',
		server: import.meta.resolve('./gateway/fastify.ts'),
	},
	{
		id: 'nginx',
		subject: 'Fastify',
		variant: 'Zod both ways, behind nginx with request ids',
		server: import.meta.resolve('./gateway/fastify.ts'),
		behindNginx: true,
		namesRequests: true,
		missing: () => noExecutable('nginx'),
	},
	{
		id: 'flotilla',
		subject: 'Flotilla',
		variant: 'gateway: validation both ways, tracing, metrics, request ids',
		server: import.meta.resolve('./gateway/flotilla.ts'),
		namesRequests: true,
	},
	{
		id: 'nestjs',
		subject: 'NestJS',
		variant: 'on Fastify: Zod both ways, request ids',
		server: compiledNestjs('nestjs-gateway/server.js'),
		namesRequests: true,
	},
	{
		id: 'moleculer',
		subject: 'Moleculer',
		variant: 'moleculer-web: parameter validation, tracing, metrics, request ids',
		server: import.meta.resolve('./gateway/moleculer-web.ts'),
		namesRequests: true,
	},
];

const methods = ['GET', 'POST'] as const;

function subjectOf(method: 'GET' | 'POST', listed: Listed): BenchSubject {
	return {
		...listed,
		id: `${listed.id} ${method}`,
		group: method,
		variant: `${method}; ${listed.variant}`,
		start: async () =>
			(await import('./gateway/gateway-subject.ts')).gatewaySubject({ ...listed, method }),
	};
}

/** Compares the CPU time per request of another subject with ours. */
function cheaper(id: string, words: string, atLeast?: number): Ratio[] {
	return methods.flatMap((method) =>
		concurrencies.map((concurrency) => ({
			name: `gateway to a co-located service, ${method}, ${concurrency === 1 ? '1 connection' : `${concurrency} connections`}: CPU per request of ${words} over ours`,
			of: `flotilla ${method}`,
			against: `${id} ${method}`,
			concurrency,
			metric: 'cpuUsPerOp' as const,
			atLeast: concurrency === 64 ? atLeast : undefined,
		})),
	);
}

/** A request over HTTP to a service in the same process as its gateway. */
export const bench: Bench = {
	name: 'gateway',
	url: import.meta.url,
	about: [
		'A request over HTTP/1.1 to a service that runs in the same process as its gateway: `GET /v1/quotes/{sku}?quantity&currency`, and `POST /v1/quotes` with a basket of three lines as JSON. The handler multiplies and adds, so the benchmark measures the gateway.',
		[
			'- **Flotilla** has its default settings: strict parsing (no key twice, no unknown field), validation of input and output, a copy between gateway and service, a span for the request and one for the call, two histograms, a request id and a `traceparent` on every response, time limits on slow clients. Its log level is `error`.',
			'- **node:http** and **Fastify** with the same Zod schemas, both ways, are the floors: no tracing, no metrics, no request ids.',
			'- **Fastify behind nginx** is how teams usually get request ids and limits. nginx gives request ids, has a worker for each core and keeps its connections to Fastify alive; its access log is off. The CPU is that of nginx and Fastify together.',
			'- **NestJS** validates with its own pipe and serializer for standard schemas, with the same Zod schemas. It has no built-in tracing or metrics, so it does less.',
			'- **moleculer-web** validates parameters, not responses; tracing goes to a ring in memory and metrics have their defaults, as in the local call.',
		].join('\n'),
		'The client shares the two cores with the server. With 64 connections, requests per second are therefore less reliable than CPU per request, which the budget uses.',
	],
	unit: 'requests/s',
	concurrencies,
	plan: { rounds: 7, warmUpMs: 5_000, leadInMs: 300 },
	engines: ['nginx'],
	subjects: methods.flatMap((method) => servers.map((listed) => subjectOf(method, listed))),
	own: methods.map((method) => `flotilla ${method}`),
	ratios: [
		...cheaper('nginx', 'nginx in front of Fastify', 0.8),
		...cheaper('fastify', 'Fastify alone'),
		...cheaper('nestjs', 'NestJS', 1),
		...cheaper('moleculer', 'moleculer-web'),
	],
	prepare: compileNestjs,
	packages: [
		'flotilla',
		'@flotilla/gateway',
		'fastify',
		'@nestjs/core',
		'@nestjs/platform-fastify',
		'moleculer',
		'moleculer-web',
		'zod',
	],
	otherVersions: async () => ({ nginx: versionOf('nginx', '-v') }),
};
