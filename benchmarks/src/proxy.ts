import { startNginx } from './gateway/nginx.ts';
import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noExecutable, versionOf } from './load/missing.ts';
import { forkServer } from './load/server-child.ts';
import { startCaddy } from './proxy/caddy.ts';

const methods = ['GET', 'POST'] as const;
const concurrency = 64;

const proxies = [
	{
		id: 'flotilla',
		subject: 'Flotilla',
		variant: 'request ids, tracing, metrics, checks of path and headers',
		start: (port: number) => forkServer(import.meta.resolve('./proxy/flotilla.ts'), String(port)),
	},
	{ id: 'nginx', subject: 'nginx', variant: 'request ids', start: startNginx },
	{ id: 'caddy', subject: 'Caddy', variant: 'request ids', start: startCaddy },
];

function subjectsOf(method: 'GET' | 'POST'): BenchSubject[] {
	return proxies.map(({ id, subject, variant, start }) => ({
		id: `${id}-${method}`,
		group: method,
		subject,
		variant: `${method}: ${variant}`,
		start: async () => (await import('./proxy/proxy-subject.ts')).proxySubject(method, start),
		missing: () => (id === 'flotilla' ? undefined : noExecutable(id)),
	}));
}

function ratiosWith(peer: string, atLeast?: number): Ratio[] {
	return methods.map((method) => ({
		name: `Proxy, ${method}: CPU per request of ${peer} over ours`,
		of: `flotilla-${method}`,
		against: `${peer.toLowerCase()}-${method}`,
		concurrency,
		metric: 'cpuUsPerOp',
		atLeast,
	}));
}

/** A route to a service without a contract. */
export const bench: Bench = {
	name: 'proxy',
	url: import.meta.url,
	about: [
		'The requests of the benchmark `gateway`, passed on to a plain node:http server. CPU and memory are those of the proxy alone.',
		'All proxies speak HTTP/1.1 on both sides, keep their connections to the server, give each request an id, and write no access log.',
	],
	unit: 'requests/s',
	concurrencies: [concurrency],
	plan: { rounds: 7, roundMs: 600, warmUpMs: 4_000, leadInMs: 300 },
	engines: ['nginx', 'caddy'],
	subjects: methods.flatMap(subjectsOf),
	own: methods.map((method) => `flotilla-${method}`),
	ratios: [...ratiosWith('Caddy', 0.9), ...ratiosWith('nginx')],
	packages: ['@flotilla/gateway', 'undici'],
	otherVersions: async () => ({
		nginx: versionOf('nginx', '-v'),
		caddy: versionOf('caddy', 'version'),
	}),
};
