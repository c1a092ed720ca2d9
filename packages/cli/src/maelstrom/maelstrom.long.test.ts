import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
	casRegister,
	checkCounter,
	checkLinearizable,
	checkListAppend,
	checkSet,
	checkUniqueIds,
	type Operation,
	type Verdict,
	verdictText,
} from '@flotilla/checkers';
import { ended, start } from '../sim/testing-command.ts';
import type { Body } from './packet.ts';
import { Harness } from './testing-harness.ts';

interface Trial {
	readonly requestOf: (count: number) => Body;
	/** These two translate for the checker. */
	readonly inputOf: (request: Body) => unknown;
	readonly outputOf: (reply: Body, request: Body) => unknown;
	readonly check: (history: readonly Operation<never, never>[]) => Verdict;
}

const linKv: Trial = {
	requestOf: (count) => {
		const type = ['read', 'write', 'cas', 'write'][count % 4] as string;
		return { type, key: 0, value: count, from: count - 1, to: count };
	},
	inputOf: ({ type, value, from }) => ({ kind: type, value, expected: from }),
	outputOf: ({ type, value = null }, request) =>
		request.type === 'cas' ? type === 'cas_ok' : value,
	check: (history) => checkLinearizable(casRegister(), history),
};

const trials: Readonly<Record<string, Trial>> = {
	'lin-kv': linKv,
	'lin-kv --protocol paxos': linKv,
	'txn-list-append --protocol paxos': {
		requestOf: (count) => ({
			type: 'txn',
			txn: [
				['r', count % 3, null],
				['append', count % 4, count],
			],
		}),
		inputOf: ({ txn }) => txn,
		outputOf: ({ txn }) => txn,
		check: checkListAppend,
	},
	broadcast: {
		requestOf: (count) => (count % 4 ? { type: 'broadcast', message: count } : { type: 'read' }),
		inputOf: ({ type, message }) => ({ kind: type === 'read' ? type : 'add', element: message }),
		outputOf: ({ messages = null }) => messages,
		check: checkSet,
	},
	'unique-ids': {
		requestOf: () => ({ type: 'generate' }),
		inputOf: () => null,
		outputOf: ({ id }) => id,
		check: checkUniqueIds,
	},
	'g-counter': {
		requestOf: (count) => (count % 4 ? { type: 'add', delta: count % 5 } : { type: 'read' }),
		inputOf: ({ type, delta }) => ({ kind: type, delta }),
		outputOf: ({ value = null }) => value,
		check: checkCounter,
	},
};

describe('three processes stay consistent while their leader is cut off', {
	concurrency: 3,
}, () => {
	for (const [line, { requestOf, inputOf, outputOf, check }] of Object.entries(trials)) {
		test(line, async () => {
			await using harness = new Harness(...line.split(' '));
			const history = (await harness.record(requestOf)).map(({ input, output, ...rest }) => ({
				...rest,
				input: inputOf(input) as never,
				...(output && { output: outputOf(output, input) as never }),
			}));
			const verdict = check(history);
			assert.equal(verdict.verdict, 'ok', verdictText(verdict));
		});
	}
});

test('bad lines and requests are rejected, and the node keeps running', async () => {
	const child = start('.', 'maelstrom', 'broadcast');
	const bodies = [
		{ type: 'read' },
		{ type: 'init', node_ids: [] },
		{ type: 'init', node_ids: ['n0'] },
		{ type: 'toString' },
		{ type: 'topology' },
	];
	const packets = bodies.map((body, id) => ({
		src: 'c1',
		dest: 'n0',
		body: { ...body, msg_id: id },
	}));
	child.stdin?.end([null, ...packets].map((packet) => JSON.stringify(packet)).join('\n'));
	const { stdout, stderr } = await ended(child);
	const replies = stdout
		.trim()
		.split('\n')
		.map((line) => JSON.parse(line).body);
	assert.deepEqual(
		replies.map(({ code, type }) => code ?? type),
		[11, 12, 'init_ok', 10, 'topology_ok'],
	);
	assert.match(stderr, /Ignored a line/);
});
