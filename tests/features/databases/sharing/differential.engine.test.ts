// Runs generated programs concurrently through Flotilla, and then one by one, in the order of their commits, through a
// plain driver with a fresh session for each. Responses and rows must be the same.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import * as fc from 'fast-check';
import { isFlotillaError } from 'flotilla';
import type { SqlSession } from 'flotilla/engine';
import pg from 'pg';
import {
	PLACES,
	type Schema,
	SOURCES,
	schemaOf,
	type TableChoice,
	WRAPPERS,
} from './generated-schemas.ts';
import { codeOf, type Driver, runProgram, STEP_KINDS, type Step, type Trace } from './programs.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

const SCHEMAS = process.env.FLOTILLA_FULL ? 200 : 4;
const CALLERS = 5;

interface Response extends Trace {
	readonly steps: readonly Step[];
	readonly error: string | undefined;
}

const SAVEPOINTS = { create: 'savepoint own', release: 'release own', rollback: 'rollback to own' };

/** Flotilla recognises a statement by the identity of its strings. */
const templates = new Map<string, readonly string[]>();

function flotillaDriver(session: SqlSession): Driver {
	const statement = (text: string, values: number[]) => {
		if (!templates.has(text)) templates.set(text, [text]);
		return { strings: templates.get(text) ?? [], values, isRaw: true };
	};
	return {
		query: async (text, ...values) =>
			(await session.query(statement(text, values))).rows.map((row) => row[0]),
		write: (text, ...values) => session.query({ ...statement(text, values), isWrite: true }),
		savepoint: (action) =>
			session.query({ ...statement(SAVEPOINTS[action], []), savepoint: { action, depth: 0 } }),
	};
}

function plainDriver(client: pg.Client): Driver {
	const types = { getTypeParser: () => String };
	return {
		query: async (text, ...values) =>
			(await client.query({ text, values, types, rowMode: 'array' })).rows.map((row) => row[0]),
		write: async (text, ...values) => ({
			changes: (await client.query(text, values)).rowCount ?? 0,
		}),
		savepoint: (action) => client.query(SAVEPOINTS[action]),
	};
}

/** Returns the responses in the order of the commits. */
async function runConcurrently(
	name: string,
	schema: Schema,
	programs: readonly (readonly Step[])[],
): Promise<Response[]> {
	await using opened = new AsyncDisposableStack();
	const open = async () =>
		opened.adopt(await postgres({ url, layout: 'schema' }).open(name, { directory: '' }), (one) =>
			one.close(),
		);
	const first = await open();
	await first.exclusive((t) => t.script(schema.script));
	const instances = [first, await open()];
	const responses: Response[] = [];
	for (let from = 0; from < programs.length; from += CALLERS) {
		const wave = programs.slice(from, from + CALLERS).map(async (steps, index) => {
			const trace: Trace = { turn: 0, seen: [] };
			try {
				const database = instances[Number(index === 0)] ?? first;
				await database.transaction((session) =>
					runProgram(flotillaDriver(session), schema, steps, trace),
				);
				responses.push({ ...trace, steps, error: undefined });
			} catch (error) {
				// A transaction may lose too often, and then has no effect.
				if (!isFlotillaError(error, 'FLOTILLA_DATABASE_CONTENTION'))
					responses.push({ ...trace, steps, error: codeOf(error) });
			}
		});
		await Promise.all(wave);
	}
	return responses.sort(
		(a, b) => a.turn - b.turn || Number(b.error !== undefined) - Number(a.error !== undefined),
	);
}

async function runOneByOne(
	client: pg.Client,
	name: string,
	schema: Schema,
	order: readonly Response[],
): Promise<Response[]> {
	await client.query(`create schema ${name}; set search_path = ${name}; ${schema.script}`);
	const responses: Response[] = [];
	for (const { steps } of order) {
		await client.query('discard all');
		await client.query(`begin isolation level serializable; set local search_path = ${name}`);
		const trace: Trace = { turn: 0, seen: [] };
		const error = await runProgram(plainDriver(client), schema, steps, trace)
			.then(() => client.query('commit').then(() => undefined))
			.catch((failure) => client.query('rollback').then(() => codeOf(failure)));
		responses.push({ ...trace, steps, error });
	}
	await client.query('discard all');
	return responses;
}

/** Returns a line for each response and row. Times and ids are numbered as they first appear, so only their equality counts. */
async function outcomeOf(
	client: pg.Client,
	name: string,
	schema: Schema,
	responses: readonly Response[],
): Promise<string[]> {
	// The response of a failing program is only its error.
	const lines = responses.map(({ turn, seen, error }) => JSON.stringify([turn, error ?? seen]));
	for (const table of ['turns', ...schema.queries.map((_, index) => `t${index}`)]) {
		const { rows } = await client.query(
			`select t::text as line from ${name}.${table} t order by t`,
		);
		lines.push(...rows.map(({ line }) => `${table} ${line}`));
	}
	const { rows } = await client.query(
		`select t::text as line from ${name}.audit t order by turn, length(stamp), stamp`,
	);
	const numbers = new Map<string, number>();
	return [...lines, ...rows.map(({ line }) => `audit ${line}`)].map((line) =>
		line.replaceAll(/\d{4}-\d\d-\d\d [\d:.+-]+|id:\d+/g, (value) => {
			if (!numbers.has(value)) numbers.set(value, numbers.size);
			return `<${numbers.get(value)}>`;
		}),
	);
}

/** Returns how many programs have shared their commit with an earlier one. */
async function compare(
	tables: readonly TableChoice[],
	programs: readonly (readonly Step[])[],
): Promise<number> {
	await using opened = new AsyncDisposableStack();
	const client = opened.adopt(new pg.Client(url), (one) => one.end());
	await client.connect();
	const [shared, serial] = ['s', 'o'].map((prefix) => prefix + randomUUID().slice(0, 8)) as [
		string,
		string,
	];
	opened.defer(
		async () => void (await client.query(`drop schema if exists ${shared}, ${serial} cascade`)),
	);
	const schema = schemaOf(tables);
	const responses = await runConcurrently(shared, schema, programs);
	const expected = await runOneByOne(client, serial, schema, responses);
	assert.deepEqual(
		await outcomeOf(client, shared, schema, responses),
		await outcomeOf(client, serial, schema, expected),
	);
	// In a transaction of its own, the insert is the second statement that writes.
	const { rows } = await client.query(
		`select count(*) as shared from ${shared}.turns where cmin::text::int > 1`,
	);
	return Number(rows[0].shared);
}

const keysOf = <T extends object>(object: T) => Object.keys(object) as (keyof T)[];

const tableChoice = fc.record({
	source: fc.constantFrom(...keysOf(SOURCES)),
	wrapper: fc.constantFrom(...keysOf(WRAPPERS)),
	place: fc.constantFrom(...keysOf(PLACES)),
});

const rare: readonly Step['kind'][] = ['divide', 'cursor', 'throw', 'insert'];

const step = fc.record({
	kind: fc.constantFrom(
		...STEP_KINDS.flatMap((kind) => Array(rare.includes(kind) ? 1 : 4).fill(kind)),
	),
	table: fc.nat(2),
	id: fc.nat(3),
	isNested: fc.constantFrom(false, false, false, true),
	readsChanges: fc.constantFrom(false, false, true),
});

const programs = fc.array(fc.array(step, { minLength: 1, maxLength: 3 }), {
	minLength: 80,
	maxLength: 80,
});

const plain: TableChoice = { source: 'sequence', wrapper: 'recursion', place: 'beforeTrigger' };

/** Each source, wrapper and place once, beside `now()` or in a default, so that nothing else keeps its programs alone. */
const eachOnce: readonly TableChoice[] = [
	...keysOf(SOURCES).map(
		(source) => ({ source, wrapper: 'none', place: 'columnDefault' }) as const,
	),
	...keysOf(WRAPPERS).map(
		(wrapper) => ({ source: 'now', wrapper, place: 'columnDefault' }) as const,
	),
	...keysOf(PLACES).map((place) => ({ source: 'now', wrapper: 'none', place }) as const),
];

/** The same few programs many times, so that all statements are proved and then meet in groups. */
function repeated(tables: number): readonly (readonly Step[])[] {
	const kinds = ['insertNew', 'query', 'deleteReturning'] as const;
	const waves = [0, 1].flatMap(() =>
		kinds.flatMap((kind) => Array.from({ length: tables }, (_, table) => ({ kind, table }))),
	);
	return waves.flatMap((wave) =>
		Array(CALLERS).fill([{ ...wave, id: 0, isNested: false, readsChanges: false }]),
	);
}

for (let from = 0; from < eachOnce.length; from += 3) {
	const tables = eachOnce.slice(from, from + 3);
	const words = tables.map((table) => Object.values(table).join(' ')).join(', ');
	test(`sharing changes nothing with ${words}`, { skip }, async () => {
		assert.ok(
			(await compare(tables, repeated(tables.length))) > 0,
			'no transactions have shared a commit',
		);
	});
}

test('generated programs over generated schemas give the same responses and rows as one by one', {
	skip,
	timeout: 3_600_000,
}, async () => {
	let shared = 0;
	const property = fc.property(
		fc.noBias(fc.tuple(tableChoice, tableChoice, programs)),
		async ([first, second, all]) => {
			shared += await compare([plain, first, second], all);
		},
	);
	await fc.assert(property, { numRuns: SCHEMAS, endOnFailure: true });
	assert.ok(shared > 0, 'no transactions have shared a commit');
});
