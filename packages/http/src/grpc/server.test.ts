import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type ClientHttp2Stream, connect, constants } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { framed } from './frames.ts';
import { type GrpcMethod, type GrpcServerOptions, grpcServer } from './server.ts';

async function serving(method: GrpcMethod, options: Partial<GrpcServerOptions> = {}) {
	const server = grpcServer({ ...options, methods: new Map([['/a', method]]) });
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
	return {
		open: (headers = {}) => session.request({ ':method': 'POST', ':path': '/a', ...headers }),
		async [Symbol.asyncDispose]() {
			session.destroy();
			await server[Symbol.asyncDispose]();
		},
	};
}

/** The status of a call, where it was sent, and the body before it. */
async function outcomeOf(stream: ClientHttp2Stream): Promise<string> {
	const trailers = Promise.withResolvers<Record<string, string>>();
	stream.once('trailers', trailers.resolve);
	const [headers] = await once(stream, 'response');
	if ('grpc-status' in headers) return `only ${headers['grpc-status']}`;
	const body = Buffer.concat(await stream.toArray()).toString('hex');
	return `${body} then ${(await trailers.promise)['grpc-status']}`;
}

test('a unary call has exactly one whole message within the limit, in an accepted compression', async () => {
	await using server = await serving(
		async (call) => {
			const { isGzipped } = call.onlyMessage(Buffer.concat(await call.stream.toArray()), 2);
			call.send(Uint8Array.of(Number(isGzipped)));
		},
		{ acceptsGzip: true },
	);
	const gzip = { 'grpc-encoding': 'gzip' };
	for (const [name, body, headers, expected] of [
		['a message', '00000000024142', gzip, '000000000100 then 0'],
		['gzip', '0100000000', gzip, '000000000101 then 0'],
		['another compression', '0100000000', { 'grpc-encoding': 'snappy' }, 'only 12'],
		['an unknown flag', '0200000000', gzip, 'only 12'],
		['a large message', '0000000003414243', {}, 'only 8'],
		['an endless message', '00ffffffff', {}, 'only 8'],
		['no message', '', {}, 'only 3'],
		['half a message', '000000000241', {}, 'only 3'],
		['two messages', '00000000000000000000', {}, 'only 3'],
		['an unknown method', '0000000000', { ':path': '/b' }, 'only 12'],
		['an invalid timeout', '0000000000', { 'grpc-timeout': 'soon' }, 'only 3'],
		['no time', '0000000000', { 'grpc-timeout': '0m' }, 'only 4'],
		['years of time', '0000000000', { 'grpc-timeout': '99999999H' }, '000000000100 then 0'],
	] as const) {
		assert.equal(await outcomeOf(server.open(headers).end(body, 'hex')), expected, name);
	}
});

test('an error after the first message of a stream comes in the trailers', async () => {
	await using server = await serving(async (call) => {
		for await (const message of call.messages(2)) call.send(message);
	});
	for (const [rest, status] of [
		['', 0],
		['0000', 3],
		['0000000003', 8],
		['0100000000', 12],
	] as const) {
		const stream = server.open();
		stream.write(framed(Buffer.from('A')));
		assert.equal(await outcomeOf(stream.end(rest, 'hex')), `000000000141 then ${status}`);
	}
});

test('the messages of a stream are decompressed up to the limit', async () => {
	const echo: GrpcMethod = async (call) => {
		for await (const message of call.messages(100)) call.send(message.subarray(0, 1));
	};
	await using server = await serving(echo, { acceptsGzip: true });
	for (const [message, expected] of [
		[gzipSync('A'.repeat(100)), '000000000141 then 0'],
		[gzipSync('A'.repeat(101)), 'only 8'],
		[Buffer.from('A'), 'only 3'],
	] as const) {
		const stream = server.open({ 'grpc-encoding': 'gzip' }).end(framed(message).fill(1, 0, 1));
		assert.equal(await outcomeOf(stream), expected);
	}
});

test('a call is cancelled at the earlier of the deadlines of client and server', async () => {
	const waiting: GrpcMethod = async (call) => {
		await once(call.stream, 'close');
		call.send(new Uint8Array());
	};
	for (const [timeoutMs, header] of [
		[1, '1H'],
		[3_600_000, '1m'],
	] as const) {
		await using server = await serving(waiting, { timeoutMs });
		const stream = server.open({ 'grpc-timeout': header });
		await once(stream.resume(), 'close');
		assert.equal(stream.rstCode, constants.NGHTTP2_CANCEL);
	}
});

test('a call is not writable while its client does not read', async () => {
	const full = Promise.withResolvers<void>();
	await using server = await serving(async (call) => {
		while (call.isWritable) call.send(new Uint8Array(65_536));
		full.resolve();
		await once(call.stream, 'drain');
		assert.ok(call.isWritable);
	});
	const stream = server.open().end();
	await full.promise;
	assert.match(await outcomeOf(stream), / then 0$/);
});
