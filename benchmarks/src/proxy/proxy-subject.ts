import assert from 'node:assert/strict';
import { getting, openServer, posting } from '../gateway/gateway-subject.ts';
import type { Subject } from '../harness/subject.ts';
import type { HttpResponse } from '../load/http-connection.ts';
import type { ReverseProxy } from '../load/reverse-proxy.ts';

/** Starts a server and a proxy in front of it. Only the processes of the proxy are measured. */
export async function proxySubject(
	method: 'GET' | 'POST',
	start: (upstreamPort: number) => Promise<ReverseProxy>,
): Promise<Subject<HttpResponse>> {
	const module = import.meta.resolve('../gateway/node-http.ts');
	const { server, proxy, client, close } = await openServer(module, '', start);
	const asking = method === 'GET' ? getting(client) : posting(client);
	return {
		...asking,
		handlerRuns: () => server.handlerRuns(),
		processes: () => ({ roots: [(proxy as ReverseProxy).id] }),
		prove: async () => assert.match((await asking.operate(1)).head, /\r\nx-request-id: \w/i),
		close,
	};
}
