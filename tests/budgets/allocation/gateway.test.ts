import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { gateway, proxy } from '@flotilla/gateway';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { HttpClient } from '../../../benchmarks/src/load/http-client.ts';
import { bytesPerRequest } from './bytes-per-request.ts';

const Message = z.object({ number: z.int(), text: z.string().optional() });
const echo = { input: Message, output: Message, auth: 'public' } as const;
const Echo = contract('echo', {
	version: 1,
	queries: { read: { ...echo, http: 'GET /echoes/{number}' } },
	commands: { write: { ...echo, http: 'POST /echoes', idempotent: true } },
});
// The handlers wait for a turn of the event loop. Otherwise no two requests would be in flight at once.
const echoes = service(Echo, () => ({
	queries: { read: (message) => setImmediate(message) },
	commands: { write: (message) => setImmediate(message) },
}));

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const dataDir = await mkdtemp(join(tmpdir(), 'allocation-'));
opened.defer(() => rm(dataDir, { recursive: true }));
const upstream = opened.use(createServer((_, response) => response.end('{}')));
await once(upstream.listen(0, '127.0.0.1'), 'listening');
const to = `http://127.0.0.1:${(upstream.address() as AddressInfo).port}`;
// A busy machine must not make the gateway shed this load.
const limits = { admissionDelayMs: Infinity };
const fleet = opened.use(
	await run(app('echoes', [echoes]), { dataDir, logLevel: 'error', limits }),
);
const routes = [proxy('/other/*', { to, auth: 'public' })];
const { address } = opened.use(await gateway(fleet, { port: 0, docs: false, routes }));
const client = opened.adopt(new HttpClient(address.port), (one) => one.close());

// After a burst, V8 pretenures literals of the proxy, and a proxied request promotes 7 KB. So it has none here.
for (const [name, burst, requestOf] of [
	['a GET', 500, (number: number) => ({ method: 'GET', path: `/v1/echoes/${number}?text=a` })],
	['a POST', 500, (number: number) => ({ method: 'POST', path: '/v1/echoes', body: { number } })],
	['a proxied GET', 16, (number: number) => ({ method: 'GET', path: `/other/${number}` })],
] as const) {
	test(`${name} promotes under 300 bytes, in client and gateway together`, async (t) => {
		const request = async (number: number): Promise<void> => {
			assert.equal((await client.ask(requestOf(number))).status, 200);
		};
		const bytes = await bytesPerRequest(request, {
			inFlight: 16,
			burst,
			warmUp: 4_000,
			count: 10_000,
		});
		t.diagnostic(JSON.stringify(bytes));
		assert.ok(bytes.promoted < 300, `${bytes.promoted} bytes of each reach the old generation`);
	});
}
