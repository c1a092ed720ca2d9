import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { TraceContext } from '../context/trace-context.ts';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { decodeEvent, decodeSubscribe } from '../features/events/model/event-messages.ts';
import { decodeError } from '../transport/error-body.ts';
import {
	type CallRequest,
	decodeDeclaredError,
	decodeRequest,
	encodeDeclaredError,
	encodeRequest,
} from './call-request.ts';
import { encoded, rawCall } from './testing-request.ts';

const bytesOf = (text: string) => new TextEncoder().encode(text);
const json = fc.json().map((text) => JSON.parse(text) as unknown);
const whole = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const duration = fc.double({ min: 0, noNaN: true, noDefaultInfinity: true }).map((ms) => ms + 0);
const perhaps = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
	fc.option(value, { nil: undefined });
const plain = { noNullPrototype: true } as const;
const principal = fc.oneof(
	fc.record({ subject: fc.string(), issuer: fc.string(), scopes: fc.array(fc.string()) }, plain),
	fc.record(
		{
			subject: fc.string(),
			issuer: fc.string(),
			tenant: fc.string(),
			scopes: fc.array(fc.string()),
		},
		plain,
	),
);

const traced = fc.tuple(fc.uuid(), fc.boolean(), perhaps(fc.constant('shop=1,other=x')));
const trace = traced.map(([uuid, sampled, state]) => {
	const id = uuid.replaceAll('-', '');
	return TraceContext.parse(`00-${id}-${id.slice(16)}-0${Number(sampled)}`, state);
});
const anyText = fc.string({ unit: 'binary' });
const request: fc.Arbitrary<CallRequest> = fc.record(
	{
		to: anyText,
		timeoutMs: perhaps(duration),
		trace: perhaps(trace),
		principal: perhaps(principal),
		principalToken: perhaps(fc.string()),
		from: perhaps(fc.string()),
		internal: perhaps(fc.constant(true as const)),
		depth: fc.nat(255),
		priority: perhaps(fc.constant('background' as const)),
		idempotencyKey: perhaps(anyText),
		origin: perhaps(
			fc.record(
				{
					kind: fc.constantFrom(
						'client' as const,
						'service' as const,
						'schedule' as const,
						'step' as const,
					),
					atMs: perhaps(whole),
					holder: perhaps(fc.string()),
					takesGuests: perhaps(fc.constant(true as const)),
					isBelowStored: perhaps(fc.constant(true as const)),
					hasVersionedIds: perhaps(fc.constant(true as const)),
				},
				plain,
			),
		),
		onlyRecorded: perhaps(fc.constant(true)),
		followsCommand: perhaps(fc.constant(true)),
		readsWhile: perhaps(fc.constant({ status: 'pending', attempts: 0 })),
		isAccepted: perhaps(fc.constant(true)),
		operatorRetries: perhaps(fc.integer({ min: 1 })),
		clientAddress: perhaps(fc.ipV4()),
		consistency: perhaps(fc.constantFrom('causal' as const, 'eventual' as const)),
		lastProgress: perhaps(anyText),
		schemaVersion: perhaps(fc.integer({ min: 1 })),
		seen: perhaps(fc.string()),
		transaction: perhaps(fc.uuid().map((id) => `wallets/${id}`)),
		credit: perhaps(whole),
		input: perhaps(fc.oneof(json, anyText)),
	},
	plain,
);

/** The fields of a trace are private, so a comparison would not see them. */
const comparable = (one: CallRequest) => ({ ...one, trace: one.trace?.headers });

/** A call of `a@1/b` with these options and this input, as another implementation may write them. */
function callWith(options: string, input = ''): Buffer {
	const bare = encoded(rawCall({ to: 'a@1/b' }));
	bare.writeUint32BE(Buffer.byteLength(options), 36);
	return Buffer.concat([bare, Buffer.from(options), Buffer.from(input)]);
}

function decodedOrRejected(decode: (body: Uint8Array) => unknown, body: Uint8Array): void {
	try {
		decode(body);
	} catch (error) {
		if (!isFlotillaError(error, 'FLOTILLA_FRAME_MALFORMED')) throw error;
	}
}

test('a request arrives as it was sent', async () => {
	await fc.assert(
		fc.property(request, (sent) => {
			const arrived = decodeRequest(encoded(encodeRequest(sent)));
			assert.deepEqual(comparable(arrived), comparable(sent));
		}),
	);
});

test('a request has the bytes that the page on the wire shows', () => {
	const body = rawCall({
		to: 'a@1/b',
		trace: TraceContext.parse('00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'),
		timeoutMs: 5_000,
		internal: true,
		depth: 1,
		from: 'c',
		input: 7,
	});
	const head =
		'4bf92f3577b34da6a3ce929d0e0e4736 00f067aa0ba902b7 40b3880000000000 03 01 0005 0000000c';
	const expected = [Buffer.from(head.replaceAll(' ', ''), 'hex'), bytesOf('a@1/b{"from":"c"}7')];
	assert.deepEqual(encoded(body), Buffer.concat(expected));
});

test('a request with a wrong head, wrong options or a wrong input is malformed', () => {
	const changed = (change: (bytes: Buffer) => void): Buffer => {
		const bytes = callWith('{}');
		change(bytes);
		return bytes;
	};
	for (const [body, reason] of [
		[callWith('').subarray(0, 39), /shorter than the head/],
		[changed((bytes) => bytes.writeUint16BE(6, 34)), /end after the frame/],
		[changed((bytes) => bytes.writeUint32BE(0xffffffff, 36)), /end after the frame/],
		[changed((bytes) => bytes.writeDoubleBE(-1, 24)), /timeout/],
		[changed((bytes) => bytes.writeDoubleBE(Number.NaN, 24)), /timeout/],
		[changed((bytes) => bytes.writeUint8(0xff, 40)), /not UTF-8/],
		[callWith('[]'), /not an object/],
		[callWith('{', '}'), /not JSON/],
		[callWith('{"from":1}'), /'from' is not a string/],
		[callWith('{"principal":{"subject":"ada"}}'), /'issuer' is not a string/],
		[callWith('', '1 2'), /not JSON/],
		[callWith('', `${'['.repeat(300)}${']'.repeat(300)}`), /nested deeper/],
	] as const) {
		assert.throws(() => decodeRequest(body), { code: 'FLOTILLA_FRAME_MALFORMED', message: reason });
	}
});

test('unknown flags and options are ignored, and options cannot set the fields of the head', () => {
	const body = callWith('{"later":1,"internal":true,"to":"x@1/y","input":1}');
	body.writeUint8(0xc0, 32);
	assert.deepEqual(decodeRequest(body), decodeRequest(callWith('')));
});

test('a damaged request is decoded or rejected, whatever bytes lie around it', async () => {
	const changes = fc.array(fc.tuple(fc.oneof(fc.nat(39), fc.nat(400)), fc.nat(255)));
	const outcomeAmid = (body: Uint8Array, filler: string): unknown => {
		const around = Buffer.alloc(1_000, filler);
		try {
			return comparable(
				decodeRequest(Buffer.concat([around, body, around]).subarray(1_000, -1_000)),
			);
		} catch (error) {
			if (!isFlotillaError(error, 'FLOTILLA_FRAME_MALFORMED')) throw error;
			return error.message;
		}
	};
	await fc.assert(
		fc.property(request, changes, perhaps(fc.nat(400)), (sent, all, length) => {
			const body = encoded(encodeRequest(sent)).subarray(0, length);
			for (const [at, byte] of all) body[at] = byte;
			assert.deepEqual(outcomeAmid(body, ' '), outcomeAmid(body, '1'));
		}),
		{ numRuns: 1_000 },
	);
});

test('a declared error arrives as it was sent', async () => {
	await fc.assert(
		fc.property(fc.string(), json, fc.boolean(), (code, data, isReplayed) => {
			const sent = bytesOf(encodeDeclaredError(code, data, isReplayed));
			assert.deepEqual(decodeDeclaredError(sent), { code, data, isReplayed });
		}),
	);
});

test('any body is decoded or rejected', async () => {
	const names = ['to', 'from', 'tracestate', 'principal', 'scopes', 'code', 'message', 'effect'];
	const name = fc.oneof(fc.constantFrom(...names, '__proto__', 'constructor'), fc.string());
	const { body } = fc.letrec<{ value: unknown; body: string }>((tie) => ({
		value: fc.oneof(json, fc.array(fc.tuple(name, tie('body'))).map(written)),
		body: tie('value').map((value) => (typeof value === 'string' ? value : JSON.stringify(value))),
	}));
	const decoders = [decodeRequest, decodeEvent, decodeSubscribe, decodeError, decodeDeclaredError];
	await fc.assert(
		fc.property(body, (text) => {
			for (const decode of decoders) decodedOrRejected(decode, bytesOf(text));
			decodedOrRejected(decodeRequest, callWith(text, text));
			assert.deepEqual(Object.keys(Object.prototype), []);
			assert.equal(({} as { to?: unknown }).to, undefined);
		}),
	);
});

/** Writes an object as JSON, with names that an object literal cannot have. */
function written(fields: readonly (readonly [string, string])[]): string {
	return `{${fields.map(([name, value]) => `${JSON.stringify(name)}:${value}`).join(',')}}`;
}
