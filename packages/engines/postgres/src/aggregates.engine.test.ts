import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Count = z.object({ count: z.int() });
const Tallies = contract('tallies', {
	version: 1,
	commands: {
		add: {
			input: z.object({
				id: z.string(),
				expect: z.int().optional(),
				fails: z.boolean().optional(),
			}),
			output: Count,
			errors: { stale: z.object({}), failed: z.object({}) },
		},
	},
});
const Tally = aggregate('tally', {
	state: Count,
	initial: { count: 0 },
	events: { added: z.object({}) },
	evolve: { added: ({ count }) => ({ count: count + 1 }) },
});
const tallies = service(Tallies, { migrations: [], aggregates: [Tally] }, ({ tx }) => ({
	commands: {
		add: ({ id, expect, fails }, { errors }) =>
			tx(async (t) => {
				const { state } = await Tally.change(t, id, () => [{ added: {} }], { expect });
				if (fails) throw errors.failed({});
				return state;
			}),
	},
}));

type Addition = string | { id: string; expect?: number; fails?: boolean };

/** Starts two instances on one database. Each adds concurrently, and returns the counts or the codes of errors. */
async function openTwo(opened: AsyncDisposableStack) {
	const prefix = `streams_${randomUUID().slice(0, 8)}_`;
	const admin = opened.adopt(connect(url, { max: 1, onnotice: () => {} }), (one) => one.end());
	opened.defer(async () => void (await admin.unsafe(`drop schema ${prefix}tallies cascade`)));
	const start = async () => {
		const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'streams-')));
		const databases = postgres({ url, prefix, layout: 'schema' });
		const fleet = opened.use(
			await run(app('tallies', [tallies]), { dataDir, databases, logLevel: 'error' }),
		);
		const add = async (input: Addition) => {
			const result = await fleet
				.client(Tallies)
				.try.add(typeof input === 'string' ? { id: input } : input);
			return result.ok ? result.value.count : result.error.code;
		};
		return (...inputs: readonly Addition[]) => Promise.all(inputs.map(add));
	};
	return [await start(), await start()] as const;
}

const many = Array.from({ length: 200 }, (_, index) => `stream ${index}`);

test('after many new streams, a group takes no stream of another process or member for new', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const [add, addElsewhere] = await openTwo(opened);
	await addElsewhere('old');
	await add(...many);
	const counts = await add('first', 'twice', 'old', 'twice', 'last');
	assert.deepEqual([counts[0], counts[2], counts[4]], [1, 2, 1]);
	assert.deepEqual([counts[1], counts[3]].sort(), [1, 2]);
});

test('after many cached streams were current, a stale one changes no result', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const [add, addElsewhere] = await openTwo(opened);
	await add('moved', 'expected', 'rolled back', ...many);
	await addElsewhere('moved', 'expected');
	await add({ id: 'rolled back', fails: true }, { id: 'never created', fails: true });
	const cases = [
		['moved', 3],
		[{ id: 'expected', expect: 2 }, 3],
		['rolled back', 2],
		['never created', 1],
	] as const;
	for (const [round, [input, count]] of cases.entries()) {
		await add(...many);
		assert.deepEqual(await add('before', input, 'after'), [round + 1, count, round + 1]);
	}
});
