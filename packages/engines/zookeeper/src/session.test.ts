import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Session } from './session.ts';

/** A `ConnectResponse`: length, version, timeout, session, and a password of 16 bytes. */
const welcome = Buffer.from(
	['00000024', '00000000', '00000fa0', '01000000e92b0001', '00000010', '00'.repeat(16)].join(''),
	'hex',
);

test('a session that ends during its handshake does not end the process', async () => {
	await using server = createServer().listen(0, '127.0.0.1');
	await once(server, 'listening');
	const session = new Session(`127.0.0.1:${(server.address() as AddressInfo).port}`, 60_000);
	const [socket] = (await once(server, 'connection')) as [Socket];
	const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));
	await once(socket, 'data');
	session.end();
	await setImmediate();
	socket.end(welcome);
	await closed;
});
