// Node runs TypeScript without checking it, so these mistakes reach `flotilla dev`.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { Writer } from '../database/session/session.ts';
import { nodeHost } from '../node/node-host.ts';
import { run } from '../run/run.ts';
import { app } from './app.ts';
import { service } from './service.ts';

const Count = z.object({ count: z.int() });
const Rooms = contract('rooms', {
	version: 1,
	queries: { count: { output: Count } },
	commands: { book: { errors: { taken: z.object({}) } } },
});
const migrations = [{ name: '0001-rooms', sql: 'create table rooms (id text primary key)' }];

type Work = (t: Writer, taken: () => Error) => unknown;

/** Runs a service whose command inserts a row, and then does `work` in the same transaction. */
async function open(t: TestContext, work: Work, more: object = {}) {
	const rooms = service(Rooms, { migrations }, ({ read, tx }) => ({
		queries: { count: () => read((t) => t.one(Count)`select count(*) as count from rooms`) },
		commands: {
			book: (_, { errors }) =>
				tx(async (t) => {
					await t.run`insert into rooms (id) values ('a')`;
					return (await work(t, () => errors.taken({}))) as undefined;
				}),
		},
		...more,
	}));
	const dataDir = await mkdtemp(join(tmpdir(), 'mistakes-'));
	t.after(() => rm(dataDir, { recursive: true }));
	const host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	return run(app('test', [rooms]), { dataDir, host });
}

const mistakes: Readonly<Record<string, readonly [Work, RegExp]>> = {
	'a declared error that is returned': [
		(_, taken) => taken(),
		/returned the error 'taken'.* `throw`/,
	],
	'a parameter in quotes': [
		(t) => t.run`delete from rooms where id like '%${'a'}%'`,
		/inside quotes or a comment/,
	],
	'a parameter in quotes before another one': [
		(t) => t.run`delete from rooms where id = '${'a'}' and id <> ${'b'}`,
		/inside quotes or a comment/,
	],
	'a Date as a parameter': [
		(t) => t.run`delete from rooms where id = ${new Date(0) as never}`,
		/a Date; pass its getTime\(\)/,
	],
	'an array as a parameter': [
		(t) => t.run`delete from rooms where id in (${['a'] as never})`,
		/an array; pass list\(values\)/,
	],
};

for (const [name, [work, cure]] of Object.entries(mistakes)) {
	test(`${name} is rejected with a remedy, and changes nothing`, async (t) => {
		await using fleet = await open(t, work);
		const { book, count } = fleet.client(Rooms);
		await assert.rejects(book(), (error: Error) => {
			assert.match(String(error.cause ?? error), cure);
			return true;
		});
		assert.deepEqual(await count(), { count: 0 });
	});
}

test('a member of a service that nothing would read is rejected', async (t) => {
	await assert.rejects(
		open(t, () => {}, { cron: { book: { everyMs: 1_000 } } }),
		/'rooms' returns the unknown member 'cron'; known are queries, commands, on, schedules/,
	);
});

test('an app rejects an entry that is no service', () => {
	for (const entry of [Rooms, undefined, () => {}]) {
		assert.throws(() => app('test', [entry as never]), /Entry 1 of the app 'test' is no service/);
	}
});

test('upcasters that cannot run are rejected when the service is defined', () => {
	const same = (old: object): object => old;
	const event = { data: z.object({ id: z.string() }), key: 'id' };
	const wrong: readonly (readonly [object, RegExp])[] = [
		[{ events: { booked: { ...event, from: [same, 7] } } }, /booked is invalid: `from` must be a/],
		[{ events: { booked: { ...event, from: same, unversioned: 3 } } }, /version from 1 to 2/],
		[{ commands: { book: { from: same } } }, /book is invalid: it has `from` but no input/],
	];
	for (const [members, message] of wrong) {
		const Wrong = contract('rooms', { version: 1, ...members });
		assert.throws(() => service(Wrong, () => ({})), { code: 'FLOTILLA_CONTRACT_INVALID', message });
	}
});
