import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A mail server that remembers the idempotency key of each mail. */
export async function openMailServer(): Promise<{ url: string; keys: ReadonlySet<unknown> }> {
	const keys = new Set();
	const server = createServer((request, response) => {
		keys.add(request.headers['idempotency-key']);
		request.resume().once('end', () => response.end());
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, keys };
}
