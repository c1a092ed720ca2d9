import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { test } from 'node:test';
import './reserved-ports.mjs';

const isSupported = process.platform === 'linux' && net.BoundSocket !== undefined;
const skip = !isSupported && 'ports are reserved only on Linux, from Node 26.4 on';

/** Opens a server, closes it, and returns its port. */
async function released(port: number): Promise<number> {
	await using server = createServer().listen(port, '127.0.0.1');
	await once(server, 'listening');
	return (server.address() as AddressInfo).port;
}

test('the kernel does not choose the port of a closed server again', { skip }, async () => {
	// Without reservations, 99 in 100 runs get a port twice.
	const ports = new Set<number>();
	for (let count = 0; count < 250; count++) ports.add(await released(0));
	assert.equal(ports.size, 250);
});

test('a reserved port rejects connections, and a server can restart on it', { skip }, async () => {
	const port = await released(0);
	await assert.rejects(once(net.connect(port, '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' });
	assert.equal(await released(port), port);
});
