import assert from 'node:assert/strict';
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { openTestGateway } from '../../../packages/gateway/src/testing-gateway.ts';

const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const request = 'GET /v1/probe/a HTTP/1.1\r\nhost: gateway\r\n\r\n';

/** Calls a method with an empty message, and leaves after the headers of the response. */
async function visitGrpc(socket: Socket, path: string, leave: 'close' | 'destroy'): Promise<void> {
	const session = connectHttp2('http://gateway', { createConnection: () => socket });
	const stream = session.request({
		':method': 'POST',
		':path': path,
		'content-type': 'application/grpc',
	});
	const [headers] = await once(stream.end(Buffer.alloc(5)).resume(), 'response');
	assert.equal(headers['grpc-status'], undefined);
	session[leave]();
}

const visits: readonly ((socket: Socket) => unknown)[] = [
	(socket) => socket.end().resume(),
	(socket) => socket.end(preface.slice(0, 9)).resume(),
	(socket) => socket.end(preface).resume(),
	(socket) => socket.write(preface, () => socket.resetAndDestroy()),
	(socket) => socket.end(request).resume(),
	(socket) => socket.end(request.slice(0, 20)).resume(),
	(socket) => visitGrpc(socket, '/probe.v1.Probe/Ping', 'close'),
	(socket) => visitGrpc(socket, '/grpc.health.v1.Health/Watch', 'destroy'),
];

test('1,000 connections that come and go in every way leave none behind', {
	timeout: 100_000,
}, async () => {
	// No timeout may clean up for the gateway, and a share that it forgets to give back runs out.
	const limits = {
		connectionsPerAddress: 100,
		headersTimeoutMs: 120_000,
		requestTimeoutMs: 600_000,
		keepAliveTimeoutMs: 600_000,
	};
	await using gateway = await openTestGateway({ grpc: true, docs: false, limits });
	const closed: Promise<unknown>[] = [];
	subscribe('net.server.socket', (message) => {
		closed.push(
			new Promise((resolve) => (message as { socket: Socket }).socket.once('close', resolve)),
		);
	});
	for (let count = 0; count < 1_000; count += visits.length) {
		await Promise.all(
			visits.map(async (visit) => {
				const socket = connect({ ...gateway.gateway.address, noDelay: true }).on('error', () => {});
				await once(socket, 'connect');
				await visit(socket);
			}),
		);
		await Promise.all(closed);
	}
	assert.equal(closed.length, 1_000);
});
