// grpc-js → gateway → service → external API → grpc-js: each value passes both directions of both sides.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { externalApi } from '@flotilla/gateway/external';
import {
	type Metadata,
	type ServerUnaryCall,
	type ServerWritableStream,
	type sendUnaryData,
	status,
} from '@grpc/grpc-js';
import * as fc from 'fast-check';
import { app, contract } from 'flotilla';
import { compareLocks, lockContracts } from 'flotilla/internal';
import { double } from 'flotilla/testing';
import { openApp } from '../gateway/testing-library.ts';
import { grpcClient, grpcServer, type Message, serviceIn } from './testing-peers.ts';
import { fileNamed, forwarding, openProject } from './testing-project.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const project = opened.use(openProject());
const {
	contract: Kinds,
	notes,
	source,
} = await project.import('kinds.ts', fileNamed('kinds.proto'), { auth: 'public' });
const definition = serviceIn(fileNamed('kinds.proto'), 'acme.kinds.v2.KindsService');
const last: {
	input?: Message;
	metadata?: Metadata;
	deadline?: number;
	cancelled?: Promise<unknown>;
} = {};
let failures = 0;
const handlers = {
	Echo(call: ServerUnaryCall<Message, Message>, respond: sendUnaryData<Message>) {
		Object.assign(last, { metadata: call.metadata, deadline: Number(call.getDeadline()) });
		respond(null, call.request.text === 'large' ? { text: 'x'.repeat(200_000) } : call.request);
	},
	Count(call: ServerWritableStream<{ value: number }, Message>) {
		last.cancelled = once(call, 'cancelled');
		for (let i32 = 0; i32 < Math.abs(call.request.value); i32++) call.write({ i32 });
		if (call.request.value >= 0) call.end();
	},
	fail_with({ request }: ServerUnaryCall<Message, Message>, respond: sendUnaryData<Message>) {
		failures++;
		respond(request.i32 === 0 ? null : { code: Number(request.i32), details: 'größer 100%' }, {});
	},
};
let server = await grpcServer(definition, handlers);
opened.defer(() => server[Symbol.dispose]());
const Behind = contract('behind', Kinds.definition);
const front = forwarding(Kinds, Behind, (input) => Object.assign(last, { input }));
const api = externalApi(Behind, { url: server.url, responseBytes: 100_000 });
const gateway = opened.use(
	await openApp(app('kinds', [front, api]), { grpc: true, graphql: true }),
);
const client = opened.use(grpcClient(definition, gateway.url));

test('the module compiles, and lists what it lacks', () => {
	project.compile();
	assert.match(notes, /client streaming is not supported: KindsService.Upload/);
	assert.match(notes, /groups are not supported: acme.old.Legacy.part/);
	assert.match(notes, /extensions are not supported: acme.old.remark/);
});

test('any message comes back as a direct call returns it', async () => {
	const signed = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n).map(String);
	const unsigned = fc.bigInt(0n, 2n ** 64n - 1n).map(String);
	const [integer, natural] = [fc.integer(), fc.nat(2 ** 32 - 1)];
	const finite = { noNaN: true, noDefaultInfinity: true };
	const colour = fc.constantFrom('COLOUR_UNSPECIFIED', 'RED', 'BLACK', 77);
	const time = fc.record({ seconds: natural, nanos: fc.nat(999_999_999) });
	const fields = {
		i32: integer,
		u32: natural,
		s32: integer,
		f32: natural,
		sf32: integer,
		i64: signed,
		u64: unsigned,
		s64: signed,
		f64: unsigned,
		sf64: signed,
		// JSON has no negative zero.
		single: fc.float(finite).map((one) => one + 0),
		real: fc.double(finite).map((one) => one + 0),
		isSet: fc.boolean(),
		text: fc.string({ unit: 'grapheme' }),
		data: fc.uint8Array(),
		colour,
		maybe: fc.nat(1),
		numbers: fc.array(signed),
		colours: fc.array(colour),
		byNumber: fc.dictionary(integer.map(String), fc.uint8Array()),
		at: time,
		took: time,
		wrapped: fc.record({ value: unsigned }),
		mask: fc.record({ paths: fc.array(fc.string()) }),
	};
	const leaf = fc.record(fields, { requiredKeys: [] });
	const tree = fc.record(
		{ ...fields, nested: leaf, children: fc.dictionary(fc.constantFrom('', 'a'), leaf) },
		{ requiredKeys: [] },
	);
	using direct = grpcClient(definition, server.url);
	await fc.assert(
		fc.property(tree, async (message) =>
			assert.deepEqual(await client.call('Echo', message), await direct.call('Echo', message)),
		),
	);
});

test('a handler gets the values of ProtoJSON, with the defaults of the file', async () => {
	await client.call('Echo', {
		u64: '18446744073709551615',
		data: Buffer.from('hi'),
		colours: [5, 77],
		byLong: { '-9007199254740993': 'a' },
		nothing: 0,
		at: { seconds: 1, nanos: 1 },
		took: { seconds: -1, nanos: -5e8 },
		wrapped: {},
		labels: { fields: { a: { boolValue: true } } },
		legacy: { id: 'a' },
	});
	assert.partialDeepStrictEqual(last.input, {
		i32: 0,
		i64: '0',
		u64: '18446744073709551615',
		data: 'aGk=',
		colour: 'COLOUR_UNSPECIFIED',
		colours: ['RED', 77],
		byLong: { '-9007199254740993': 'a' },
		nothing: null,
		at: '1970-01-01T00:00:01.000000001Z',
		took: '-1.500s',
		wrapped: '0',
		labels: { a: true },
		legacy: { id: 'a', limit: '50', size: 'LARGE' },
	});
	assert.equal(last.input?.maybe, undefined);
	assert.match(String(last.metadata?.get('traceparent')), /^00-/);
	assert.ok(Number(last.deadline) <= Date.now() + 10_000);
});

test('the JSON of Connect may use the names of the file, and numbers for enums and long integers', async () => {
	const message = {
		is_set: true,
		i64: 7,
		colour: 5,
		byFlag: { true: 'RED' },
		mask: 'isSet,text',
		wrapped: 3,
		nothing: null,
	};
	const { json } = await gateway.send('POST /acme.kinds.v2.KindsService/Echo', message);
	assert.partialDeepStrictEqual(json, {
		isSet: true,
		i64: '7',
		colour: 'RED',
		byFlag: { true: 'RED' },
		mask: { paths: ['is_set', 'text'] },
		wrapped: '3',
		nothing: null,
	});
});

test('values that a handler could not see exactly are rejected', async () => {
	for (const message of [
		{ real: Number.NaN },
		{ word: '', nested: {} },
		{ at: { seconds: 2 ** 50 } },
	]) {
		await assert.rejects(client.call('Echo', message), { code: status.INVALID_ARGUMENT });
	}
});

test('statuses are declared errors, and a command is not retried', async () => {
	assert.deepEqual(await client.call('fail_with', {}), {});
	for (const code of [status.NOT_FOUND, status.ALREADY_EXISTS, status.OUT_OF_RANGE]) {
		await assert.rejects(client.call('fail_with', { i32: code }), { code, details: 'größer 100%' });
	}
	await assert.rejects(client.call('fail_with', { i32: status.UNAVAILABLE }), {
		code: status.UNAVAILABLE,
	});
	assert.equal(failures, 5);
});

test('streams arrive whole, and a reader that leaves cancels them', async () => {
	for (const value of [0, 500])
		assert.equal((await client.stream('Count', { value }).toArray()).length, value);
	const endless = client.stream('Count', { value: -1 }).on('error', () => {});
	await once(endless, 'data');
	endless.cancel();
	await last.cancelled;
});

test('a response beyond the limit fails, also if it is compressed', async () => {
	await assert.rejects(client.call('Echo', { text: 'large' }), { code: status.INTERNAL });
	assert.match(JSON.stringify(gateway.logs), /more than 100000 bytes/);
});

test('a lost server breaks its streams, and calls reach its successor', async () => {
	const endless = client.stream('Count', { value: -1 });
	await once(endless, 'data');
	server[Symbol.dispose]();
	assert.equal((await once(endless, 'error'))[0].code, status.UNAVAILABLE);
	server = await grpcServer(definition, handlers, server.port);
	assert.equal((await client.call('Echo', { text: 'a' })).text, 'a');
});

let edits = 0;
async function edited(from: string, to: string) {
	assert.ok(source.includes(from), from);
	return (await project.load(`edit-${edits++}.ts`, source.replace(from, to))).Kinds;
}

test('a diff finds each edit that changes the encoding', async () => {
	const changes = [
		['field(21,', 'field(99,'],
		['proto.sint32', 'proto.sfixed32'],
		['RED: 5', 'RED: 6'],
		["map('sint32'", "map('int32'"],
		["'fail_with'", "'Fail'"],
	] as const;
	for (const [from, to] of changes) {
		const found = compareLocks(lockContracts([Kinds]), lockContracts([await edited(from, to)]));
		assert.deepEqual(
			[...new Set(found.map(({ verdict, affects }) => `${verdict} ${affects}`))],
			['breaking gRPC'],
			from,
		);
	}
});

test('a rule that an author adds keeps the encoding, and applies to an absent field', async () => {
	const Stricter = await edited('proto.sint32', 'proto.sint32.min(1)');
	await using strict = await openApp(
		app('kinds', [double(Stricter, { echo: (input: unknown) => input } as never)]),
		{ grpc: true },
	);
	using caller = grpcClient(definition, strict.url);
	assert.equal((await caller.call('Echo', { s32: 1 })).s32, 1);
	for (const message of [{}, { s32: -1 }])
		await assert.rejects(caller.call('Echo', message), { code: status.INVALID_ARGUMENT });
});

test('a gateway rejects a field without a number, and two with the same', async () => {
	const start = async (from: string, to: string) =>
		openApp(app('kinds', [double(await edited(from, to), {})]), { grpc: true });
	await assert.rejects(start('field(21,', 'field(1,'), /number 1 for both 'i32' and 'maybe'/);
	await assert.rejects(start('proto.field(21,', '('), /maybe needs a number/);
});
