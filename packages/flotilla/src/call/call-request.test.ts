import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { decodeEvent, decodeSubscribe } from '../features/events/event-messages.ts';
import { decodeError } from '../transport/error-body.ts';
import {
	decodeDeclaredError,
	decodeRequest,
	encodeDeclaredError,
	encodeRequest,
} from './call-request.ts';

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

test('a request arrives as it was sent', () => {
	const request = fc.record(
		{
			to: fc.string(),
			timeoutMs: perhaps(duration),
			traceparent: fc.string(),
			tracestate: perhaps(fc.string()),
			principal: perhaps(principal),
			principalToken: fc.option(fc.string(), { nil: undefined }),
			from: perhaps(fc.string()),
			internal: perhaps(fc.constant(true as const)),
			depth: whole,
			priority: perhaps(fc.constantFrom('normal', 'background')),
			idempotencyKey: perhaps(fc.string()),
			onlyRecorded: perhaps(fc.constant(true)),
			followsCommand: perhaps(fc.constant(true)),
			isAccepted: perhaps(fc.constant(true)),
			clientAddress: fc.option(fc.ipV4(), { nil: undefined }),
			consistency: perhaps(fc.constantFrom('causal' as const, 'eventual' as const)),
			job: fc.option(fc.string(), { nil: undefined }),
			schemaVersion: perhaps(fc.integer({ min: 1 })),
			seen: perhaps(fc.string()),
			transaction: perhaps(fc.uuid().map((id) => `wallets/${id}`)),
			credit: perhaps(whole),
			input: json,
		},
		plain,
	);
	fc.assert(
		fc.property(request, (sent) =>
			assert.deepEqual(decodeRequest(bytesOf(encodeRequest(sent))), sent),
		),
	);
});

test('a declared error arrives as it was sent', () => {
	fc.assert(
		fc.property(fc.string(), json, fc.boolean(), (code, data, isReplayed) => {
			const sent = bytesOf(encodeDeclaredError(code, data, isReplayed));
			assert.deepEqual(decodeDeclaredError(sent), { code, data, isReplayed });
		}),
	);
});

test('any body is decoded or rejected', () => {
	const names = ['to', 'depth', 'traceparent', 'principal', 'scopes', 'code', 'message', 'effect'];
	const name = fc.oneof(fc.constantFrom(...names, '__proto__', 'constructor'), fc.string());
	const { body } = fc.letrec<{ value: unknown; body: string }>((tie) => ({
		value: fc.oneof(json, fc.array(fc.tuple(name, tie('body'))).map(written)),
		body: tie('value').map((value) => (typeof value === 'string' ? value : JSON.stringify(value))),
	}));
	const decoders = [decodeRequest, decodeEvent, decodeSubscribe, decodeError, decodeDeclaredError];
	fc.assert(
		fc.property(body, (text) => {
			for (const decode of decoders) {
				try {
					decode(bytesOf(text));
				} catch (error) {
					if (!isFlotillaError(error, 'FLOTILLA_FRAME_MALFORMED')) throw error;
				}
			}
			assert.deepEqual(Object.keys(Object.prototype), []);
			assert.equal(({} as { to?: unknown }).to, undefined);
		}),
	);
});

/** Writes an object as JSON, with names that an object literal cannot have. */
function written(fields: readonly (readonly [string, string])[]): string {
	return `{${fields.map(([name, value]) => `${JSON.stringify(name)}:${value}`).join(',')}}`;
}
