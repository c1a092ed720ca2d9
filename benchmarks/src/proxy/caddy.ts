import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ReverseProxy, startReverseProxy } from '../load/reverse-proxy.ts';

/** Starts Caddy with keep-alive connections to the server, request ids, and no log. */
export function startCaddy(upstreamPort: number): Promise<ReverseProxy> {
	const requestId = { set: { 'X-Request-Id': ['{http.request.uuid}'] } };
	const handler = {
		handler: 'reverse_proxy',
		upstreams: [{ dial: `127.0.0.1:${upstreamPort}` }],
		transport: { protocol: 'http', keep_alive: { max_idle_conns_per_host: 64 } },
		headers: { request: requestId, response: requestId },
	};
	return startReverseProxy((directory, port) => {
		const server = { listen: [`127.0.0.1:${port}`], routes: [{ handle: [handler] }] };
		const configuration = {
			admin: { disabled: true, config: { persist: false } },
			logging: { logs: { default: { level: 'ERROR' } } },
			apps: { http: { servers: { server } } },
		};
		const file = join(directory, 'caddy.json');
		writeFileSync(file, JSON.stringify(configuration));
		return ['caddy', 'run', '--config', file];
	});
}
