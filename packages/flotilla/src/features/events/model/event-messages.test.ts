import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { decodeEvent, decodeSubscribe, encodeEvent, encodeSubscribe } from './event-messages.ts';

const json = fc.json().map((text) => JSON.parse(text) as unknown);
const whole = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const plain = { noNullPrototype: true } as const;
const bytesOf = (text: string) => new TextEncoder().encode(text);

test('an event arrives as it was sent, and its data are not read on the way', async () => {
	const event = fc.record(
		{
			subscriber: fc.string(),
			id: fc.string(),
			event: fc.string(),
			orderingKey: fc.string(),
			emittedAtMs: whole,
			schemaVersion: fc.option(fc.integer({ min: 1 }), { nil: undefined }),
			data: json.map((value) => JSON.stringify(value)),
			context: fc.dictionary(fc.string(), json).map((value) => JSON.stringify(value)),
		},
		plain,
	);
	await fc.assert(
		fc.property(event, (sent) => assert.deepEqual(decodeEvent(bytesOf(encodeEvent(sent))), sent)),
	);
});

test('a subscription arrives as it was sent', async () => {
	const subscription = fc.record(
		{
			subscriber: fc.string(),
			version: whole,
			emitter: fc.string(),
			events: fc.array(fc.string()),
		},
		plain,
	);
	await fc.assert(
		fc.property(subscription, (sent) => {
			assert.deepEqual(decodeSubscribe(bytesOf(encodeSubscribe(sent))), sent);
		}),
	);
});
