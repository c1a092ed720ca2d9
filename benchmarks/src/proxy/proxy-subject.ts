import assert from 'node:assert/strict';
import { before, getting, posting } from '../edge/edge-subject.ts';
import type { Subject } from '../harness/subject.ts';
import { HttpClient } from '../load/http-client.ts';
import type { HttpAnswer } from '../load/http-connection.ts';
import type { ReverseProxy } from '../load/reverse-proxy.ts';
import { ServerChild } from '../load/server-child.ts';

/** Starts a server and a proxy in front of it. Only the processes of the proxy are measured. */
export async function proxySubject(
	method: 'GET' | 'POST',
	start: (upstreamPort: number) => Promise<ReverseProxy>,
): Promise<Subject<HttpAnswer>> {
	const server = await ServerChild.start(import.meta.resolve('../edge/node-http.ts'));
	const proxy = await before(server, start);
	const client = new HttpClient(proxy.port);
	const asking = method === 'GET' ? getting(client) : posting(client);
	return {
		...asking,
		handlerRuns: () => server.handlerRuns(),
		processes: () => ({ roots: [proxy.id] }),
		prove: async () => assert.match((await asking.operate(1)).head, /\r\nx-request-id: \w/i),
		close: () => {
			client.close();
			proxy.stop();
			server.stop();
		},
	};
}
