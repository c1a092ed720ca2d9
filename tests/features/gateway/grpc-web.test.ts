import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import {
	type CallOptions,
	Code,
	ConnectError,
	createClient,
	type Transport,
} from '@connectrpc/connect';
import * as node from '@connectrpc/connect-node';
import * as web from '@connectrpc/connect-web';
import { gatewayHandler } from '@flotilla/gateway';
import { openTestGateway, testTokens } from '../../../packages/gateway/src/testing-gateway.ts';
import { ReflectingClient } from './testing-grpc.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const api = opened.use(await openTestGateway({ grpc: true }));
const mounted = opened.use(await gatewayHandler(api.fleet, { grpc: true, auth: testTokens }));
const baseUrl = api.gateway.url;
const reflecting = opened.use(await ReflectingClient.open(baseUrl, ['probe.v1.Probe']));
const sessionManager = opened.adopt(new node.Http2SessionManager(baseUrl), (one) => one.abort());

type Unary = (input: object, options?: CallOptions) => Promise<{ name?: string; subject?: string }>;
interface Probe extends Record<'member' | 'find' | 'held' | 'ping', Unary> {
	count(input: object, options?: CallOptions): AsyncIterable<{ number: bigint }>;
}

const clientOf = (transport: Transport) =>
	createClient(reflecting.describe('probe.v1.Probe/Find').parent, transport) as unknown as Probe;

const protocols = [
	{ name: 'Connect', ofWeb: web.createConnectTransport, ofNode: node.createConnectTransport },
	{ name: 'gRPC-Web', ofWeb: web.createGrpcWebTransport, ofNode: node.createGrpcWebTransport },
];

function transportsOf({ ofWeb, ofNode }: (typeof protocols)[number], useBinaryFormat: boolean) {
	const common = { baseUrl, useBinaryFormat };
	const gzip = { sendCompression: node.compressionGzip, compressMinBytes: 0 };
	return {
		'for browsers': ofWeb(common),
		'on HTTP/2 with gzip': ofNode({ ...common, ...gzip, httpVersion: '2', sessionManager }),
		mounted: ofWeb({ ...common, fetch: (url, init) => mounted.fetch(new Request(url, init)) }),
	};
}

const modes = protocols.flatMap((protocol) =>
	[true, false].flatMap((isBinary) =>
		Object.entries(transportsOf(protocol, isBinary)).map(([way, transport]) => ({
			name: `${protocol.name} with ${isBinary ? 'protobuf' : 'JSON'}, ${way}`,
			probe: clientOf(transport),
		})),
	),
);

for (const [index, { name, probe }] of modes.entries()) {
	describe(name, () => {
		test('a unary call has its credentials, its result and its errors', async () => {
			const headers = { authorization: 'Bearer user-token-ada' };
			assert.equal((await probe.member({}, { headers })).subject, 'ada');
			await probe.ping({});
			await assert.rejects(probe.member({}), { code: Code.Unauthenticated });
			await assert.rejects(probe.find({ id: 'a', limit: 101 }), { code: Code.InvalidArgument });
			const { code, details } = ConnectError.from(
				await probe.find({ id: 'missing' }).catch((error) => error),
			);
			const data = details[1] as { type: string; value: Uint8Array };
			assert.deepEqual(
				[code, reflecting.decode(data.type, data.value)],
				[Code.NotFound, { name: 'missing' }],
			);
		});

		test('a stream ends with success, or with an error before or after its messages', async () => {
			const numbers: bigint[] = [];
			const read = async (input: object) => {
				for await (const { number } of probe.count(input)) numbers.push(number);
			};
			await read({ to: 2n });
			await assert.rejects(read({ to: -1n }), { code: Code.NotFound });
			await assert.rejects(read({ to: 1n, thenFail: true }), { code: Code.NotFound });
			assert.deepEqual(numbers, [1n, 2n, 1n]);
		});

		test('a client that leaves cancels its call', async () => {
			const leaving = new AbortController();
			const rejected = assert.rejects(probe.held({ name: `${index}` }, { signal: leaving.signal }));
			const signal = await api.handlers.begun(`${index}`);
			leaving.abort();
			await Promise.all([rejected, signal.aborted || once(signal, 'abort')]);
			api.handlers.release(`${index}`);
		});
	});
}

test('a broken, late or expanding request gets its status, and calls nothing', async () => {
	const bomb = gzipSync(Buffer.alloc(20_000_000));
	const head = Buffer.from([1, 0, 0, bomb.length >> 8, bomb.length & 255]);
	const before = api.handlers.ran.length;
	for (const [code, body, headers] of [
		[Code.InvalidArgument, Buffer.alloc(4), {}],
		[Code.InvalidArgument, Buffer.alloc(10), {}],
		[Code.DeadlineExceeded, Buffer.alloc(5), { 'grpc-timeout': '0m' }],
		[Code.Unimplemented, Buffer.alloc(5), { 'grpc-encoding': 'br' }],
		[Code.ResourceExhausted, Buffer.concat([head, bomb]), { 'grpc-encoding': 'gzip' }],
	] as const) {
		const response = await api.fetch('/probe.v1.Probe/Ping', {
			method: 'POST',
			headers: { 'content-type': 'application/grpc-web', ...headers },
			body,
		});
		assert.match(await response.text(), new RegExp(`grpc-status:${code}\r\n`));
	}
	// A form of any page can send this content type.
	assert.equal(
		(await api.fetch('/probe.v1.Probe/Ping', { method: 'POST', body: '{}' })).status,
		415,
	);
	assert.equal(api.handlers.ran.length, before);
});
