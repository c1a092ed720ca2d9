import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { z } from 'zod';
import { contract } from '../../contract/contract.ts';
import { NodeCryptography } from '../../node/cryptography.ts';
import { textOf } from '../../transport/frame.ts';
import { utf8 } from '../consensus/bytes.ts';
import { Executor } from './executor.ts';

type State = Record<string, unknown>;

const Any = contract('any', {
	version: 1,
	commands: { run: { input: z.object({ key: z.string() }), output: z.string() } },
});

function executorOf(run: (state: State, input: { key: string }) => unknown) {
	const executor = new Executor({
		contract: Any,
		initial: {},
		handlers: { run },
		crypto: new NodeCryptography(),
		threw: () => {},
	});
	const call = (member: string, id: string, key: unknown = '') => {
		const request = utf8(
			JSON.stringify({ nonce: '', calls: [{ name: 'run', id, input: { key } }] }),
		);
		return JSON.parse(textOf(executor.execute(request, `${member}/client`))).outcomes[0];
	};
	return { executor, call };
}

function count(state: State, { key }: { key: string }): string {
	state[key] = Number(state[key] ?? 0) + 1;
	return `${state[key]}`;
}

test('a command that fails changes nothing', () => {
	for (const [failure, value, result] of [
		['threw', 1, () => assert.fail()],
		['threw', 1, async () => assert.fail()],
		['threw', 1, () => 7],
		['threw', new Map(), () => ''],
		['state-too-large', 'x'.repeat(1_048_576), () => ''],
		['answer-too-large', 1, () => 'x'.repeat(16_384)],
	] as const) {
		const { executor, call } = executorOf((state) => Object.assign(state, { value }) && result());
		const before = executor.save();
		assert.deepEqual(call('a', 'id'), { failure });
		assert.deepEqual(executor.save(), before);
	}
});

test('a liar can neither take nor push out the idempotency keys of another member', () => {
	const { executor, call } = executorOf(count);
	assert.deepEqual([call('liar', 'id'), call('a', 'id')], [{ output: '1' }, { output: '2' }]);
	for (let number = 0; number < 200; number++) call('liar', `${number}`.padEnd(3_000));
	assert.ok(executor.save().length < 300_000);
	const loaded = executorOf(count);
	loaded.executor.load(executor.save());
	assert.deepEqual(loaded.call('a', 'id'), { output: '2' });
});

test('no request makes a member throw, or reaches a prototype', async () => {
	const { executor, call } = executorOf(count);
	assert.deepEqual(call('liar', '1', 7), { failure: 'invalid' });
	assert.deepEqual(call('liar', '2', 'constructor'), { output: '1' });
	assert.deepEqual(call('liar', '3', '__proto__'), { failure: 'threw' });
	const any = fc.jsonValue();
	const one = fc.record({ name: fc.oneof(fc.constant('run'), any), id: any, input: any });
	const request = fc.record({
		nonce: fc.string(),
		calls: fc.oneof(any, fc.array(fc.oneof(one, any))),
	});
	const bytes = fc.oneof(
		fc.uint8Array(),
		request.map((value) => utf8(JSON.stringify(value))),
	);
	await fc.assert(
		fc.property(bytes, (given) => void executor.execute(given, 'liar/client')),
		{ numRuns: 500 },
	);
});
