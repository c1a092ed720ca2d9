import assert from 'node:assert/strict';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../contract/contract.ts';
import type { Fleet } from '../../run/fleet.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import { replicatedStateMachine } from './machine.ts';
import { parties } from './testing-parties.ts';

const timeoutMs = 120_000;
const Counter = contract('counter', {
	version: 1,
	queries: { count: { output: z.int(), timeoutMs } },
	commands: {
		add: {
			input: z.object({ amount: z.int(), note: z.string().optional() }),
			output: z.int(),
			errors: { negative: z.object({ member: z.string() }) },
			timeoutMs,
		},
	},
});

const counter = replicatedStateMachine(
	Counter,
	{ protocol: 'pbft', initial: { count: 0 } },
	{
		queries: { count: (state) => state.count },
		commands: {
			add(state, { amount }, { errors, member }) {
				state.count += amount;
				if (state.count < 0) throw errors.negative({ member });
				return state.count;
			},
		},
	},
);

async function prepare(t: TestContext) {
	const directory = mkdtempSync(`${tmpdir()}/flotilla-machine-`);
	const settingsOf = await parties();
	const fleets: Fleet[] = [];
	const stopAll = () => Promise.all(fleets.splice(0).map((fleet) => fleet.close()));
	t.after(() => stopAll().then(() => rmSync(directory, { recursive: true })));
	const start = async (member: string, changed: object = {}) => {
		const settings = { counter: { ...settingsOf(member), ...changed } };
		const fleet = await run(app('tested', [counter]), {
			dataDir: `${directory}/${member}`,
			settings,
			logLevel: 'error',
		});
		fleets.push(fleet);
		return fleet.client(Counter);
	};
	return { directory, settingsOf, start, stopAll };
}

test('the state and the idempotency keys survive restarts, a lost directory and a lost primary', async (t) => {
	const { start, stopAll, directory } = await prepare(t);
	const [a, b, c] = await Promise.all([start('a'), start('b'), start('c'), start('d')]);
	const once = { idempotencyKey: 'once' };
	assert.equal(await b.add({ amount: 1 }, once), 1);
	await assert.rejects(b.add({ amount: 2 }, once), {
		code: 'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
		effect: 'none',
	});
	await assert.rejects(c.add({ amount: -5 }), { code: 'negative', data: { member: 'c' } });
	const counts = await Promise.all(Array.from({ length: 99 }, () => a.add({ amount: 1 })));
	assert.equal(new Set(counts).size, 99);
	// Enough batches for a checkpoint.
	for (let batch = 0; batch < 40; batch++) assert.equal(await b.count(), 100);
	await stopAll();
	rmSync(`${directory}/b`, { recursive: true });
	const [emptied, restarted] = await Promise.all([start('b'), start('c'), start('d')]);
	assert.equal(await emptied.add({ amount: 1 }, once), 1);
	assert.equal(await restarted.count(), 100);
});

test('without a quorum, calls miss their deadline, and one that has not left is withdrawn', async (t) => {
	const { start } = await prepare(t);
	const a = await start('a');
	const code = 'FLOTILLA_DEADLINE_EXCEEDED';
	await assert.rejects(a.add({ amount: 1 }, { timeoutMs: 1_000 }), { code, effect: 'unknown' });
	await assert.rejects(a.add({ amount: 10 }, { timeoutMs: 50 }), { code });
	await assert.rejects(a.add({ amount: 10, note: 'x'.repeat(4_000) }), {
		code: 'FLOTILLA_BODY_TOO_LARGE',
	});
	await Promise.all([start('b'), start('c'), start('d')]);
	assert.equal(await a.count(), 1);
});

test('bad settings, a directory of another group and a damaged log are rejected', async (t) => {
	const { start, stopAll, settingsOf, directory } = await prepare(t);
	const {
		members: { d, ...three },
		privateKey,
	} = settingsOf('b');
	await assert.rejects(start('a', { members: three }), /needs 4 or 7 members/);
	await assert.rejects(start('a', { members: { ...three, d, c: d } }), /its own key/);
	await assert.rejects(start('a', { privateKey: undefined }), /'privateKey' in the settings/);
	await assert.rejects(start('a', { privateKey }), /does not match the public key/);
	await start('a').then(stopAll);
	await assert.rejects(start('a', { members: { ...three, e: d } }), /other members or keys/);
	for (const path of globSync(`${directory}/a/*/log-*`)) writeFileSync(path, 'x');
	await assert.rejects(start('a'), /log-1-0 is damaged/);
});

test('a machine has the protocol pbft, a JSON state, and neither events nor secrets', () => {
	const define =
		(options: object, events = {}) =>
		() =>
			replicatedStateMachine(
				contract('one', { version: 1, events }),
				{ protocol: 'pbft', initial: {}, ...options },
				{},
			);
	assert.throws(define({ protocol: 'raft' }), /must have the protocol 'pbft'/);
	assert.throws(define({ initial: new Map() }), /needs a JSON object/);
	assert.throws(
		define({}, { done: { data: z.object({ id: z.string() }), key: 'id' } }),
		/cannot emit events/,
	);
	const create = { output: z.object({ key: z.string() }), secret: ['key'] };
	const Keys = contract('keys', { version: 1, commands: { create } });
	const handlers = { commands: { create: () => ({ key: 'a' }) } };
	assert.throws(
		() => replicatedStateMachine(Keys, { protocol: 'pbft', initial: {} }, handlers),
		/cannot keep the result of 'create' secret/,
	);
});
