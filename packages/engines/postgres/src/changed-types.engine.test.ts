import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Database, SqlSession, SqlStatement } from 'flotilla/engine';
import connect from 'postgres';
import { open } from './testing-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

/** The old type, a value of it, the new type, and a value that the two types treat differently. */
const changes = [
	['integer', '1', 'text', '01067'],
	['integer', '1', 'bigint', '1099511627776'],
	['bigint', '1', 'real', '16777217'],
	['numeric', '1', 'integer', '1.5'],
	['real', '1', 'double precision', '0.123456789012'],
	['double precision', '1', 'real', '0.123456789012'],
	['date', '2027-01-01', 'timestamp', '2027-01-02 10:30:00'],
	['timestamp', '2027-01-01', 'timestamptz', '2027-01-02 10:30:00+02'],
	['timestamptz', '2027-01-01', 'date', '2027-01-02 10:30:00Z'],
	['jsonb', '1', 'json', '{"b": 1,  "a": 2}'],
	['boolean', 'true', 'text', 'yes'],
] as const;

type Write = (session: SqlSession, value: string) => Promise<unknown>;

const savepoint = (action: 'create' | 'rollback', text: string): SqlStatement => ({
	strings: [text],
	values: [],
	savepoint: { action, depth: 1 },
});

/** Each call makes a new statement, of whose types nothing is known. */
const ways: Readonly<Record<string, () => Write>> = {
	tagged: () => writing(['insert into cells (value) values (', ')']),
	raw: () => writing(['insert into cells (value) values ($1)'], true),
	'not understood': () => writing(['explain (analyze) insert into cells (value) values (', ')']),
	'together with its commit': () => {
		const write = writing(['insert into cells (value) values (', ')']);
		return async (session, value) => void write(session, value);
	},
	'with a caught error': () => {
		const write = writing(['insert into cells (value) values (', ')']);
		return async (session, value) => {
			await session.query(savepoint('create', 'savepoint nested_1'));
			await write(session, value).catch(() =>
				session.query(savepoint('rollback', 'rollback to nested_1')),
			);
		};
	},
};

function writing(strings: readonly string[], isRaw = false): Write {
	return (session, value) => session.query({ strings, values: [value], isRaw });
}

for (const query of ['', '?pgbouncer=true']) {
	describe(`a column changes its type ${query === '' ? 'on a server' : 'as behind a pooler'}`, {
		skip,
		concurrency: true,
	}, () => {
		for (const [way, newWrite] of Object.entries(ways)) {
			test(`running instances store what a new one does: ${way}`, async () => {
				await using opened = new AsyncDisposableStack();
				const subject = opened.adopt(await open(server + query, { layout: 'schema' }), (one) =>
					one.close(),
				);
				const first = subject.database;
				const second = opened.adopt(await subject.reopen(), (one) => one.close());
				const admin = opened.adopt(connect(server, { max: 1, onnotice: () => {} }), (one) =>
					one.end(),
				);
				await admin.unsafe(
					`set search_path = ${first.name.replaceAll('-', '_')}; create table cells (value int)`,
				);
				const stored = async (attempt: Promise<unknown>): Promise<unknown> => {
					const error = await attempt.then(
						() => undefined,
						({ code }) => code,
					);
					return [error, ...(await admin.unsafe('delete from cells returning value::text'))];
				};
				for (const [from, usual, to, value] of changes) {
					const write = newWrite();
					const run = (database: Database, one: Write, text: string) =>
						database.transaction((session) => one(session, text));
					await admin.unsafe(`alter table cells drop value, add value ${from}`);
					for (const one of [first, first, first, second, second]) await run(one, write, usual);
					// The first call is sent while the migration has its lock, and the second after its commit.
					await admin.unsafe(
						`begin; truncate cells; alter table cells alter value type ${to} using null`,
					);
					const waiting = run(first, write, value);
					waiting.catch(() => {});
					while (
						(await admin`select from pg_locks where relation = 'cells'::regclass and not granted`)
							.length === 0
					);
					await admin.unsafe('commit');
					const found = [await stored(waiting), await stored(run(second, write, value))];
					const expected = await stored(run(first, newWrite(), value));
					assert.deepEqual(found, [expected, expected], `${from} to ${to}`);
				}
			});
		}
	});
}
