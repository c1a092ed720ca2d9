import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatLimits } from '../host/format-limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { InnerCommands } from './inner-commands.ts';
import { callLimits } from './limits.ts';

const { crypto } = nodeHost();
const order = {
	address: 'orders@1/place',
	idempotencyKey: 'k',
	input: 1,
	takesGuests: false,
	origin: { kind: 'client' } as const,
};
const tried = (other: Partial<typeof order> = {}) =>
	new InnerCommands({ ...order, ...other }, crypto);

test('each attempt gives the same keys in the same order, and each call has its own', () => {
	const keysOf = (commands: InnerCommands): string[] =>
		['charge', 'charge', 'ship'].map((name) => commands.begin(name, { name }).idempotencyKey);
	const keys = keysOf(tried());
	assert.deepEqual(keysOf(tried()), keys);
	const others = [
		{ idempotencyKey: 'other' },
		{ address: 'orders@1/cancel' },
		{ input: 2 },
		{ takesGuests: true },
	].flatMap((other) => keysOf(tried(other)));
	assert.equal(new Set([...keys, ...others]).size, 15);
	for (const key of keys) assert.ok(key.length <= formatLimits.idempotencyKeyLength);
});

test('a call that is repeated by hand keeps its key, and one that is given up keeps its number', () => {
	const first = tried();
	const [red, blue] = [first.begin('charge', 'red'), first.begin('charge', 'blue')];
	blue.unresolved();
	red.unresolved();
	assert.equal(first.begin('charge', 'red').idempotencyKey, red.idempotencyKey);
	const green = first.begin('charge', 'green');
	const second = tried();
	const keys = ['red', 'blue', 'green'].map((input) => second.begin('charge', input));
	assert.deepEqual(
		keys.map(({ idempotencyKey }) => idempotencyKey),
		[red, blue, green].map(({ idempotencyKey }) => idempotencyKey),
	);
});

test('a handler with too many calls without a result may only repeat those', () => {
	const commands = tried();
	for (let index = 0; index < callLimits.failedNestedCommands; index++) {
		const call = commands.begin('charge', index);
		assert.equal(call.rejection, undefined);
		call.unresolved();
	}
	assert.equal(commands.begin('charge', 'another').rejection?.code, 'FLOTILLA_OVERLOADED');
	assert.equal(commands.begin('charge', 7).rejection, undefined);
});
