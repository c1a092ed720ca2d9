import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import * as fc from 'fast-check';
import { app, contract, json, service, type Writer } from 'flotilla';
import { type RunOptions, run } from 'flotilla/run';
import { z } from 'zod';
import { drop } from '../../../../packages/engines/postgres/src/testing-databases.ts';

const url = process.env.FLOTILLA_POSTGRES_URL;
const skip = url === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const text = fc.string({ unit: 'binary' }).filter((one) => !one.includes('\0'));
/** The characters that arrays and records quote. */
const awkward = fc.oneof(text, fc.constantFrom('', 'NULL', '{a,b}', '"', '\\', ' a ', "'"));
const bigint = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const digits = (count: number) => fc.bigInt({ min: 0n, max: 10n ** BigInt(count) - 1n });
const padded = (count: number) => digits(count).map((n) => String(n).padStart(count, '0'));
const decimal = fc
	.tuple(fc.constantFrom('', '-'), digits(19), padded(18))
	.map(([sign, whole, fraction]) => `${sign}${whole + 1n}.${fraction}`);
const between = (min: string, max: string) =>
	fc.date({ min: new Date(min), max: new Date(max), noInvalidDate: true });
const date = between('-004000-01-01', '+200000-01-01');
const iso = between('0001-01-01', '9999-12-31').map((one) => one.toISOString());
const count = (max: number) => fc.integer({ min: 1, max });
const mood = fc.constantFrom('sad', 'very "glad", too');

/** For each column: its type, its schema, and its values in the form in which they come back. */
const columns = {
	exact: ['numeric(38,18)', z.string(), decimal],
	large: ['bigint', z.bigint(), bigint],
	small: ['integer', z.int(), fc.integer()],
	float: [
		'double precision',
		z.number(),
		fc.double({ noNaN: true, noDefaultInfinity: true }).map((n) => n + 0),
	],
	flag: ['boolean', z.boolean(), fc.boolean()],
	words: ['text', z.string(), awkward],
	instant: ['timestamptz', z.date(), date],
	local: ['timestamp', z.date(), date],
	precise: [
		'timestamptz',
		z.iso.datetime(),
		fc
			.tuple(iso, count(999))
			.map(([at, micros]) => at.replace('Z', `${String(micros).padStart(3, '0')}Z`)),
	],
	day: ['date', z.iso.date(), iso.map((at) => at.slice(0, 10))],
	clock: ['time', z.iso.time(), iso.map((at) => at.slice(11, 19))],
	span: [
		'interval',
		z.iso.duration(),
		fc
			.tuple(count(999), count(11), count(999), count(999), count(59), count(59), count(9))
			.map(([y, mo, d, h, m, s, micros]) => `P${y}Y${mo}M${d}DT${h}H${m}M${s}.00000${micros}S`),
	],
	bytes: ['bytea', z.instanceof(Uint8Array), fc.uint8Array()],
	document: [
		'jsonb',
		z.object({ list: z.array(z.json()) }),
		fc
			.array(fc.oneof(awkward, fc.integer(), fc.boolean(), fc.constant(null)))
			.map((list) => ({ list })),
	],
	mood: ['mood', z.string(), mood],
	id: ['uuid', z.guid(), fc.uuid()],
	caseless: ['citext', z.string(), awkward],
	path: [
		'ltree',
		z.string(),
		fc.array(fc.stringMatching(/^\w{1,8}$/), { minLength: 1 }).map((labels) => labels.join('.')),
	],
	texts: ['text[]', z.array(z.string().nullable()), fc.array(fc.option(awkward))],
	larges: ['bigint[]', z.array(z.bigint()), fc.array(bigint)],
	exacts: ['numeric[]', z.array(z.string()), fc.array(decimal)],
	instants: ['timestamptz[]', z.array(z.date()), fc.array(date)],
	moods: ['mood[]', z.array(z.string()), fc.array(mood)],
	matrix: [
		'integer[][]',
		z.array(z.array(z.int())),
		fc.array(fc.tuple(fc.integer(), fc.integer())),
	],
} as const;

const entries = Object.entries(columns);
const Row = z.object(
	Object.fromEntries(entries.map(([name, [, schema]]) => [name, schema.nullable()])),
);
const rows = fc.record(
	Object.fromEntries(
		entries.map(([name, [, , values]]) => [name, fc.option<unknown>(values, { freq: 10 })]),
	),
	{ noNullPrototype: true },
);

const script = `
	create extension citext;
	create extension ltree;
	create type mood as enum ('sad', 'very "glad", too');
	create table samples (${entries.map(([name, [type]]) => `"${name}" ${type}`).join(', ')})`;

const insert = ['insert into samples values (', ...entries.slice(1).map(() => ', '), ')'];
const template = Object.assign(insert, { raw: insert });

async function roundTrip(t: Writer, row: Readonly<Record<string, unknown>>) {
	const values = entries.map(([name]) =>
		name === 'document' && row[name] ? json(row[name]) : row[name],
	);
	await t.run`delete from samples`;
	await t.run(template, ...(values as never[]));
	await t.run`set local time zone 'Asia/Kathmandu'`;
	const decoded = await t.one(Row)`select * from samples`;
	await t.run`set local time zone 'UTC'`;
	return { decoded, raw: (await t.query('select * from samples')).rows };
}

const Samples = contract('samples', { version: 1, commands: { store: {} } });

/** Starts a service, and returns a function that sends a row through its database. */
async function start(opened: AsyncDisposableStack, options: Partial<RunOptions>) {
	let given: Readonly<Record<string, unknown>> = {};
	let result: Awaited<ReturnType<typeof roundTrip>> | undefined;
	const database = { dialect: 'postgres', extensions: ['citext', 'ltree'] } as const;
	const migrations = [{ name: '0001', sql: script }];
	const samples = service(Samples, { migrations, database }, ({ tx }) => ({
		commands: {
			store: () =>
				tx(async (t) => {
					result = await roundTrip(t, given);
				}),
		},
	}));
	const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-values-')));
	const fleet = opened.use(
		await run(app('lab', [samples]), { dataDir, logLevel: 'error', ...options }),
	);
	return async (row: typeof given) => {
		given = row;
		await fleet.client(Samples).store();
		return result;
	};
}

test('every type returns unchanged from a server and from PGlite, as the same text', {
	skip,
}, async () => {
	const prefix = `test_${randomBytes(4).toString('hex')}_`;
	await using opened = new AsyncDisposableStack();
	opened.defer(() => drop(url as string, 'database', `${prefix}samples`));
	const onServer = await start(opened, { databases: postgres({ url: url as string, prefix }) });
	const onPglite = await start(opened, {});
	const property = fc.property(rows, async (row) => {
		const [real, embedded] = await Promise.all([onServer(row), onPglite(row)]);
		assert.deepEqual(real?.decoded, row);
		assert.deepEqual(embedded, real);
	});
	await fc.assert(property, { numRuns: 100 });
});
