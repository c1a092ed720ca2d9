import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { feed } from './feed.ts';
import { relay } from './relay.ts';

const event = { data: z.object({ id: z.string() }), key: 'id' };
const Orders = contract('orders', {
	version: 1,
	events: { placed: event, viewed: { ...event, reach: 'every instance' } },
});

test('relays and feeds refuse a malformed topic, and events that are in no log', () => {
	const cases = [
		['a b', 'placed', /has the topic 'a b'/],
		['shop', 'viewed', /'viewed', which is not stored/],
		['shop', 'plaecd' as never, /'plaecd', which the contract lacks/],
	] as const;
	for (const [topic, name, expected] of cases) {
		assert.throws(
			() => relay('out', { topic, from: { Orders }, events: { Orders: [name] } }),
			expected,
		);
		assert.throws(() => feed(Orders, { topic, types: { type: name } }), expected);
	}
});
