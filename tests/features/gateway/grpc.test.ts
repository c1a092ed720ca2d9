import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { bearerToken, type Gateway, gateway } from '@flotilla/gateway';
import { Client, compressionAlgorithms, credentials, type ServiceError } from '@grpc/grpc-js';
import { shop } from '@shop/app';
import { app, contract, service, stream } from 'flotilla';
import { allowedTypes, capitalized, knownFields } from 'flotilla/internal';
import { type Fleet, run } from 'flotilla/run';
import { z } from 'zod';
import { detailsOf, fieldsOf, ReflectingClient } from './testing-grpc.ts';

const Part = z
	.object({
		sku: z.string(),
		get parts() {
			return z.array(Part).optional();
		},
	})
	.meta({ id: 'Part' });

const Everything = z
	.object({
		text: z.string(),
		flag: z.boolean(),
		small: z.int().min(-10).max(1_000),
		large: z.int(),
		real: z.number(),
		color: z.enum(['red', 'green']),
		nothing: z.string().nullable(),
		maybe: z.string().optional(),
		counts: z.array(z.int()),
		stock: z.record(z.string(), z.int()),
		part: Part,
		parts: z.record(z.string(), Part).optional(),
		either: z.union([z.string(), z.object({ a: z.array(z.number()).nullable() })]),
		nested: z.array(z.array(z.string())),
		'odd-name': z.string().optional(),
	})
	// Also the name of the service.
	.meta({ id: 'AllKinds' });

const Probe = contract('all-kinds', {
	version: 2,
	queries: {
		echo: { input: Everything, output: Everything, auth: 'public' },
		count: { input: z.object({ to: z.int() }), output: stream(z.int()), auth: 'public' },
		who: { output: z.object({ subject: z.string() }), auth: 'user' },
		wait: { input: z.object({ name: z.string() }), auth: 'public' },
		find: {
			input: z.object({ id: z.string() }),
			errors: { notFound: z.object({ id: z.string(), near: z.array(z.string()) }) },
			auth: 'public',
		},
		keep: {
			input: z.object({
				text: z.string().optional(),
				any: z.json().optional(),
				names: z.array(z.string().max(1)),
			}),
			output: z.string(),
			auth: 'public',
			deprecated: { since: '2026-01-01', sunset: '2099-01-01' },
		},
		inside: { output: z.string() },
	},
	commands: {
		add: { input: z.object({ by: z.int() }), output: z.object({ sum: z.int() }), auth: 'public' },
	},
});

const SERVICE = 'all_kinds.v2.AllKinds';
let cancelled: (() => void) | undefined;
let sum = 0;
const migrations = [{ name: '0001-sums', sql: 'create table sums (amount bigint not null)' }];
const probe = service(Probe, { migrations }, ({ tx }) => ({
	queries: {
		echo: (input) => input,
		count: async function* ({ to }) {
			for (let number = 1; number <= to; number++) yield number;
		},
		who: (_, { principal }) => ({ subject: principal?.subject ?? '' }),
		wait: (_, { signal }) =>
			new Promise((_, reject) => {
				signal.addEventListener('abort', () => {
					cancelled?.();
					reject(signal.reason);
				});
			}),
		find: ({ id }, { errors }) => {
			throw errors.notFound({ id, near: ['a', 'b'] });
		},
		keep: ({ text = '' }) => text,
		inside: () => 'secret',
	},
	commands: {
		add: ({ by }) =>
			tx(async (t) => {
				await t.run`insert into sums (amount) values (${by})`;
				sum += by;
				return { sum };
			}),
	},
}));

const opened = new AsyncDisposableStack();
let fleet: Fleet;
let server: Gateway;
let client: ReflectingClient;
before(async () => {
	const dataDir = await mkdtemp(join(tmpdir(), 'grpc-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	fleet = opened.use(await run(app('kinds', [probe]), { dataDir }));
	const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };
	const auth = bearerToken({ token: 'the-token-of-ada-0123456789', principal });
	const limits = { grpcMessageBytes: 4 * 2 ** 20, jsonEntries: 10_000 };
	server = opened.use(await gateway(fleet, { port: 0, docs: false, grpc: true, auth, limits }));
	client = opened.use(await ReflectingClient.open(server.url, [SERVICE]));
});
after(() => opened.disposeAsync());

const all = {
	text: 'grüß 😀',
	flag: false,
	small: -3,
	large: '9007199254740991',
	real: 0.1,
	color: 'red',
	counts: ['1', '0', '-5'],
	stock: { a: '1', b: '0' },
	part: { sku: 'x', parts: [{ sku: 'y' }] },
	parts: { one: { sku: 'z' } },
	either: { a: null },
	nested: [['a'], []],
	'odd-name': 'odd',
};

function rejected(code: number, details: RegExp) {
	return (error: ServiceError): boolean => {
		assert.equal(error.code, code, error.message);
		assert.match(error.details, details);
		return true;
	};
}

test('values of every kind travel through a third-party client and back', async () => {
	assert.deepEqual(await client.call(`${SERVICE}/Echo`, all), all);
	const text = { ...all, either: 'text', maybe: '' };
	assert.deepEqual(await client.call(`${SERVICE}/Echo`, text), text);
});

test('a forgotten field is rejected, never taken for 0 or false', async () => {
	for (const name of ['text', 'flag', 'small', 'large', 'real', 'color', 'part', 'either']) {
		const { [name as 'text']: _, ...rest } = all;
		await assert.rejects(client.call(`${SERVICE}/Echo`, rest), rejected(3, new RegExp(name)));
	}
});

test('an unknown field is rejected, also where a message takes any value', async () => {
	const typo = { ...all, either: { a: null, b: 1 } };
	await assert.rejects(client.call(`${SERVICE}/Echo`, typo), rejected(3, /either\/b/));
});

test('a streaming result arrives message by message', async () => {
	const values: unknown[] = [];
	for await (const value of client.stream(`${SERVICE}/Count`, { to: 300 })) values.push(value);
	assert.equal(values.length, 300);
	assert.deepEqual(values.at(-1), { value: '300' });
});

test('credentials, and their lack, are those of every protocol', async () => {
	const authorization = 'Bearer the-token-of-ada-0123456789';
	assert.deepEqual(await client.call(`${SERVICE}/Who`, {}, { authorization }), { subject: 'ada' });
	await assert.rejects(client.call(`${SERVICE}/Who`, {}), rejected(16, /credentials/));
});

test('a declared error has its status, its code and its data', async () => {
	const error = await client.call(`${SERVICE}/Find`, { id: 'x' }).then(
		() => assert.fail('it was found'),
		(error: ServiceError) => error,
	);
	assert.equal(error.code, 5);
	const [details] = error.metadata.get('grpc-status-details-bin') as Buffer[];
	assert.match(
		String(details),
		/google\.rpc\.ErrorInfo.*notFound.*all_kinds\.v2\.FindErrorsNotFound/s,
	);
});

test('a command runs once for each idempotency key', async () => {
	const headers = { 'idempotency-key': 'one' };
	const first = await client.call(`${SERVICE}/Add`, { by: 2 }, headers);
	assert.deepEqual(await client.call(`${SERVICE}/Add`, { by: 2 }, headers), first);
	assert.equal(sum, 2);
	await assert.rejects(client.call(`${SERVICE}/Add`, { by: 3 }, headers), rejected(3, /key/));
});

test('the deadline of a client ends the call', async () => {
	const late = { deadline: Date.now() + 300 };
	const stopped = Promise.withResolvers<void>();
	cancelled = stopped.resolve;
	const call = client.call(`${SERVICE}/Wait`, { name: 'late' }, {}, late);
	await assert.rejects(call, (error: ServiceError) => error.code === 4);
	await stopped.promise;
});

test('an internal operation is no method', async () => {
	assert.throws(() => client.stream(`${SERVICE}/Inside`, {}), /no method/);
});

/** Sends bytes as the body of a gRPC request. Returns the first headers, which have the status of a rejection. */
async function headersOf(
	method: string,
	body: Uint8Array,
	more = {},
): Promise<Record<string, string>> {
	const session = connect(server.url);
	const [headers] = await once(callOn(session, method, more).end(body), 'response');
	session.destroy();
	return headers;
}

function callOn(session: ClientHttp2Session, method: string, more = {}): ClientHttp2Stream {
	return session.request({
		':method': 'POST',
		':path': `/${SERVICE}/${method}`,
		'content-type': 'application/grpc',
		te: 'trailers',
		...more,
	});
}

function framed(message: Uint8Array, isCompressed = false): Buffer {
	const head = Buffer.from([Number(isCompressed), 0, 0, 0, 0]);
	head.writeUInt32BE(message.length, 1);
	return Buffer.concat([head, message]);
}

test('malformed messages are rejected', async () => {
	const empty = framed(Buffer.alloc(0));
	for (const [name, method, body, status] of [
		['compressed without an encoding', 'Find', framed(gzipSync('x'), true), '12'],
		['a large body', 'Find', Buffer.alloc(5_000_000), '8'],
		['only an unknown field', 'Find', framed(Buffer.from([0x7a, 1, 65])), '3'],
		['an unknown method', 'Nothing', empty, '12'],
	] as const) {
		assert.equal((await headersOf(method, body))['grpc-status'], status, name);
	}
});

test('a newer client may send fields that the gateway does not know, also beyond the size of the schema', async () => {
	const by = [0x08, 0];
	const large = Buffer.concat([Buffer.from([0x7a, 0x80, 0x80, 0x08]), Buffer.alloc(2 ** 17)]);
	const numbers = (count: number) => Buffer.alloc(2 * count, Buffer.from([0x78, 1]));
	for (const [unknown, status] of [
		[large, undefined],
		[numbers(10_000), undefined],
		[numbers(10_001), '8'],
	] as const) {
		const headers = await headersOf('Add', framed(Buffer.concat([unknown, Buffer.from(by)])));
		assert.equal(headers['grpc-status'], status);
	}
});

test('a third-party client may compress its calls, health checks included', async (t) => {
	const options = { 'grpc.default_compression_algorithm': compressionAlgorithms.gzip };
	const zipping = new Client(new URL(server.url).host, credentials.createInsecure(), options);
	t.after(() => zipping.close());
	const same = (bytes: Buffer): Buffer => bytes;
	const call = (path: string, hex: string) =>
		new Promise((resolve, reject) => {
			zipping.makeUnaryRequest(path, same, same, Buffer.from(hex, 'hex'), (error, response) =>
				error ? reject(error) : resolve(response?.toString('hex')),
			);
		});
	assert.equal(await call(`/${SERVICE}/Keep`, '0a0141'), '0a0141');
	assert.equal(await call('/grpc.health.v1.Health/Check', '0a00'), '0801');
});

test('a compressed message has the same limit, and other compressions learn what is accepted', async () => {
	// The tag and the length of the field take five bytes.
	const head = Buffer.from([0x7a, 0xfb, 0xff, 0xff, 0x01]);
	const largest = Buffer.concat([head, Buffer.alloc(4 * 2 ** 20 - 5)]);
	// Joined members are one stream of gzip: 3.6 GB in under 4 MiB.
	const bomb = Buffer.concat(Array(900).fill(gzipSync(largest)));
	for (const [name, encoding, message, status] of [
		['at the limit', 'gzip', gzipSync(largest), undefined],
		['beyond it', 'gzip', gzipSync(Buffer.concat([largest, Buffer.of(0)])), '8'],
		['a bomb', 'gzip', bomb, '8'],
		['truncated', 'gzip', gzipSync('').subarray(0, -1), '3'],
		['no gzip', 'gzip', Buffer.from('plain'), '3'],
		['another compression', 'deflate', gzipSync(''), '12'],
	] as const) {
		const headers = await headersOf('Keep', framed(message, true), { 'grpc-encoding': encoding });
		assert.equal(headers['grpc-status'], status, name);
		assert.equal(headers['grpc-accept-encoding'], 'gzip', name);
	}
});

test('decompressed messages count in the memory of all bodies', async () => {
	const limits = { bodyBytes: 1_024, bodiesBytes: 65_536 };
	await using own = await gateway(fleet, { port: 0, docs: false, grpc: true, limits });
	const session = connect(own.url);
	const call = callOn(session, 'Keep', { 'grpc-encoding': 'gzip' });
	const [headers] = await once(call.end(framed(gzipSync(Buffer.alloc(100_000)), true)), 'response');
	session.destroy();
	assert.match(
		String(Buffer.from(headers['grpc-status-details-bin'], 'base64')),
		/FLOTILLA_OVERLOADED/,
	);
});

test('a call whose request is late or cancelled never runs, and its stream ends', async () => {
	const limits = { requestTimeoutMs: 200, headersTimeoutMs: 200 };
	await using own = await gateway(fleet, { port: 0, docs: false, grpc: true, limits });
	const session = connect(own.url);
	const before = sum;
	const [late, endless, cancelled] = [1, 2, 3].map(() => {
		const call = callOn(session, 'Add').on('error', () => {});
		call.resume().write(framed(Buffer.from([0x08, 1])));
		return call;
	}) as [ClientHttp2Stream, ClientHttp2Stream, ClientHttp2Stream];
	const closed = once(endless, 'close');
	await once(callOn(session, 'Nothing').end(), 'response');
	cancelled.destroy(new Error('cancelled'));
	assert.equal((await once(late, 'response'))[0]['grpc-status'], '4');
	late.end();
	await closed;
	session.destroy();
	assert.equal(endless.rstCode, constants.NGHTTP2_NO_ERROR);
	assert.equal(sum, before);
});

test('messages have up to `grpcMessageBytes`, also many at once', async () => {
	// The tag and the length of the field take five bytes.
	const text = 'x'.repeat(4 * 2 ** 20 - 5);
	const keep = async () => {
		for (let count = 0; count < 2; count++) {
			const { value } = (await client.call(`${SERVICE}/Keep`, { text })) as { value: string };
			assert.equal(value.length, text.length);
		}
	};
	await Promise.all(Array.from({ length: 5 }, keep));
	await assert.rejects(
		client.call(`${SERVICE}/Keep`, { text: `${text}x` }),
		rejected(8, /more than/),
	);
});

test('a map may have as many entries as an object of JSON', async () => {
	const keep = (length: number) =>
		client.call(`${SERVICE}/Keep`, {
			any: Object.fromEntries(Array.from({ length }, (_, key) => [key, 0])),
		});
	await keep(9_999);
	await assert.rejects(keep(10_000), rejected(8, /limit 'jsonEntries'/));
});

test('an error fits the 8 KiB of metadata that clients take', async () => {
	for (const [method, input, detail] of [
		['Find', { id: 'ü'.repeat(50_000) }, 'google.rpc.ErrorInfo'],
		['Keep', { names: Array(500).fill('long') }, 'google.rpc.BadRequest'],
	] as const) {
		await assert.rejects(client.call(`${SERVICE}/${method}`, input), (error: ServiceError) => {
			assert.ok(JSON.stringify([error.details, error.metadata.toHttp2Headers()]).length < 7_000);
			return detailsOf(error).has(detail);
		});
	}
});

test('metrics count a failed call as failed', async () => {
	await assert.rejects(client.call(`${SERVICE}/Find`, { id: 'x' }));
	await client.call(`${SERVICE}/Keep`, {});
	const lines = fleet.telemetry.metrics.prometheusText().split('\n');
	assert.ok(lines.some((line) => line.includes('/Find"') && line.includes('status_code="404"')));
});

test('clients learn that an operation is deprecated', async () => {
	const { deprecation, sunset } = await headersOf('Keep', framed(Buffer.alloc(0)));
	assert.deepEqual([deprecation, sunset], ['@1767225600', 'Thu, 01 Jan 2099 00:00:00 GMT']);
});

test('the same methods take JSON, as Connect sends it', async () => {
	const post = async (method: string, body: unknown, more = {}) => {
		const response = await fetch(`${server.url}/${SERVICE}/${method}`, {
			method: 'POST',
			headers: { 'content-type': 'application/json', 'connect-protocol-version': '1', ...more },
			body: JSON.stringify(body),
		});
		return [response.status, (await response.json()) as { code?: string }] as const;
	};
	const [status, echoed] = await post('Echo', all);
	assert.equal(status, 200);
	assert.deepEqual(echoed, {
		...all,
		large: Number.MAX_SAFE_INTEGER,
		counts: [1, 0, -5],
		stock: { a: 1, b: 0 },
		nothing: null,
	});
	assert.deepEqual((await post('Find', { id: 'x' }))[1].code, 'not_found');
	assert.deepEqual((await post('Find', { id: 'x', other: 1 }))[1].code, 'invalid_argument');
	assert.deepEqual((await post('Who', {}))[1].code, 'unauthenticated');
	assert.equal((await post('Find', {}))[0], 400);
	assert.equal((await post('Find', null))[0], 400);
	assert.equal((await post('Count', { to: 1 }))[0], 501);
	for (const [timeout, status] of [
		['20', 504],
		['0', 504],
		['-5', 400],
		['soon', 400],
	]) {
		assert.equal((await post('Wait', { name: '' }, { 'connect-timeout-ms': timeout }))[0], status);
	}
});

test('health reports each service, and a gateway that is closing', async () => {
	const own = await gateway(fleet, { port: 0, docs: false, grpc: true });
	const { host } = new URL(own.url);
	const health = new Client(host, credentials.createInsecure());
	const ask = (service: string): Promise<Buffer | undefined> =>
		new Promise((resolve, reject) => {
			const same = (bytes: Buffer): Buffer => bytes;
			const asked = Buffer.from([10, service.length, ...Buffer.from(service)]);
			const path = '/grpc.health.v1.Health/Check';
			health.makeUnaryRequest(path, same, same, asked, (error, response) =>
				error ? reject(error) : resolve(response),
			);
		});
	assert.deepEqual(await ask(''), Buffer.from([8, 1]));
	assert.deepEqual(await ask(SERVICE), Buffer.from([8, 1]));
	await assert.rejects(ask('nothing'), (error: ServiceError) => error.code === 5);
	const session = connect(own.url);
	const path = '/grpc.health.v1.Health/Check';
	const late = session.request({
		':method': 'POST',
		':path': path,
		'content-type': 'application/grpc',
	});
	// The response to a ping shows that the request has begun.
	await new Promise<void>((resolve) => session.ping(() => resolve()));
	const closed = own.close();
	late.end(framed(Buffer.alloc(0)));
	assert.deepEqual(Buffer.concat(await late.toArray()), framed(Buffer.from([8, 2])));
	health.close();
	await closed;
});

test('a forgotten field is rejected by every operation of the shop', async () => {
	const dataDir = await mkdtemp(join(tmpdir(), 'grpc-shop-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	await using running = await run(shop, { dataDir, logLevel: 'error' });
	const scopes = running.contracts.flatMap(({ operations }) =>
		[...operations.values()].flatMap(({ auth }) => auth ?? []),
	);
	const principal = { subject: 'all', issuer: 'test', scopes };
	const auth = bearerToken({ token: 'the-token-for-all-0123456789', principal });
	await using door = await gateway(running, { port: 0, docs: false, grpc: true, auth });
	let asked = 0;
	for (const { name, version, operations } of running.contracts) {
		const service = `${name}.v${version}.${capitalized(name)}`;
		const reachable = [...operations.values()].filter((one) => one.auth !== undefined);
		if (reachable.length === 0) continue;
		using caller = await ReflectingClient.open(door.url, [service]);
		for (const operation of reachable) {
			const fields = [...knownFields(operation.input?.json ?? {})];
			const needed = fields.filter(([, { required }]) => required);
			if (needed.length === 0) continue;
			const authorization = 'Bearer the-token-for-all-0123456789';
			const call = caller.call(`${service}/${capitalized(operation.name)}`, {}, { authorization });
			const missing = rejectedFields(
				await call.then(
					() => assert.fail(operation.address),
					(error) => error,
				),
			);
			for (const [field, { schemas }] of needed) {
				const types = allowedTypes(schemas, operation.input?.json ?? {});
				// An absent list is an empty one.
				assert.ok(
					types?.has('array') || missing.includes(`/${field}`),
					`${operation.address} ${field}`,
				);
			}
			asked++;
		}
	}
	assert.ok(asked > 5, `only ${asked} operations have required fields`);
});

/** The fields that an error names. */
function rejectedFields(error: ServiceError): string[] {
	assert.equal(error.code, 3);
	return fieldsOf(detailsOf(error).get('google.rpc.BadRequest') as Buffer, 1).map((violation) =>
		String(fieldsOf(violation, 1)),
	);
}
