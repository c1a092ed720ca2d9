import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 2;

/**
 * Below the range that Linux uses for outgoing connections. One of those could take a port before
 * its server listens, or while the server restarts. Above 10080, the highest of the ports to which
 * `fetch` and browsers never connect (Fetch Standard, "Port blocking").
 */
const PORT_MIN = 10_081;
const PORT_MAX = 32_767;

export async function freePort(): Promise<number> {
	const [port] = await freePorts(1);
	return port ?? 0;
}

/** Returns different free ports: binds all of them before it releases any. */
export async function freePorts(count: number): Promise<readonly number[]> {
	const servers: Server[] = [];
	while (servers.length < count) {
		const server = createServer().listen(randomInt(PORT_MIN, PORT_MAX + 1), '127.0.0.1');
		const isFree = await once(server, 'listening').then(
			() => true,
			() => false,
		);
		if (isFree) servers.push(server);
	}
	const ports = servers.map((server) => (server.address() as AddressInfo).port);
	await Promise.all(servers.map((server) => server[Symbol.asyncDispose]()));
	return ports;
}

/**
 * Retries a request until there is a response.
 *
 * @param status The required status. Default: any.
 * @throws {Error} There is no such response within the time limit.
 */
export async function whenResponding(
	port: number,
	path: string,
	limitMs: number,
	{ status, headers = {} }: { status?: number; headers?: Record<string, string> } = {},
): Promise<void> {
	const endMs = performance.now() + limitMs;
	for (;;) {
		const responded = await fetch(`http://127.0.0.1:${port}${path}`, { headers }).then(
			async (response) => {
				await response.arrayBuffer();
				return response.status;
			},
			() => undefined, // No server is listening yet.
		);
		if (responded !== undefined && (status === undefined || responded === status)) return;
		if (performance.now() > endMs) {
			throw new Error(`no response at port ${port} within ${limitMs} ms, but ${responded}`);
		}
		await sleep(POLL_MS);
	}
}
