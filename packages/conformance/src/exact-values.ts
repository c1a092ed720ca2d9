import assert from 'node:assert/strict';
import { app, contract, json, service, type Writer } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import type { EngineUnderTest, Register } from './engine-under-test.ts';

const LARGE = '1541815603606036481';

const Text = z.object({ value: z.string() });
const Numeric = z.object({ value: z.number() });
const Any = z.object({ value: z.unknown() });

const invalid = { code: 'FLOTILLA_ROW_INVALID', message: /\bvalue\b/ };

/** A value reaches a handler exactly, or the statement fails with the name of its column. */
export function exactValues(register: Register): void {
	const scenario = (title: string, work: (t: Writer) => Promise<void>): void =>
		register(title, (engine) => inTransaction(engine, work));

	scenario('an integer of any size arrives as text, and as a number if it is safe', async (t) => {
		for (const value of [LARGE, '-9223372036854775808', '9007199254740992', '7']) {
			await t.run`delete from samples`;
			const inserted = t.one(
				Text,
			)`insert into samples (id, big) values (1, ${value}) returning big as value`;
			assert.deepEqual(await inserted, { value });
			assert.deepEqual(await t.one(Text)`select big as value from samples`, { value });
			const ignoring = t.one(Numeric)`select 1 as value, big from samples`;
			assert.deepEqual(await ignoring, { value: 1 });
			for (const schema of [Numeric, Any]) {
				const read = t.one(schema)`select big as value from samples`;
				if (value === '7') assert.deepEqual(await read, { value: 7 });
				else await assert.rejects(read, invalid);
			}
		}
	});

	scenario('an average is the nearest number, and a sum is exact', async (t) => {
		await t.run`insert into samples (id, big) values (1, 0), (2, 0), (3, 1)`;
		const Totals = z.object({ total: z.int(), mean: z.number(), orZero: z.number() });
		const totals = await t.one(Totals)`
			select sum(big) as total, avg(big) as mean, coalesce(avg(abs(big)), 0) as or_zero from samples`;
		assert.deepEqual(totals, { total: 1, mean: 1 / 3, orZero: 1 / 3 });
		await t.run`insert into samples (id, big) values (4, ${LARGE})`;
		await assert.rejects(t.one(Numeric)`select sum(big) as value from samples`, invalid);
	});

	scenario('a JSON column is parsed exactly once', async (t) => {
		const Json = z.object({ value: z.json() });
		for (const value of ['a', '12', '{"a":1}', 12, 1e21, true, [0.1 + 0.2], { a: 5e-324 }]) {
			await t.run`delete from samples`;
			await t.run`insert into samples (id, doc) values (1, ${json(value)})`;
			for (const schema of typeof value === 'string' ? [Json, Any, Text] : [Json, Any]) {
				assert.deepEqual(await t.one(schema)`select doc as value from samples`, { value });
			}
		}
	});

	scenario('a number inside JSON is never rounded', async (t) => {
		const Document = z.object({ value: z.object({ id: z.number() }) });
		for (const number of [LARGE, '0.1234567890123456789', '1e400', '1e-400']) {
			const text = `{"id": ${number}}`;
			await t.run`delete from samples`;
			await t.run`insert into samples (id, doc, note) values (1, ${text}, ${text})`;
			await assert.rejects(t.one(Document)`select doc as value from samples`, invalid);
			await assert.rejects(t.one(Document)`select note as value from samples`, invalid);
			await t.one(Numeric)`select 1 as value, doc from samples`;
		}
		await t.run`update samples set doc = ${`{"id": ${LARGE}}`}`;
		const { value } = await t.one(Text)`select doc as value from samples`;
		assert.equal(value, `{"id": ${LARGE}}`);
	});

	scenario(
		'two columns for one property are rejected, unless the schema ignores them',
		async (t) => {
			await assert.rejects(t.one(Numeric)`select 1 as value, 2 as value`, invalid);
			await assert.rejects(
				t.one(z.record(z.string(), z.int()))`select 1 as value, 2 as value`,
				invalid,
			);
			const spelled = t.one(z.object({ aB: z.int() }))`select 1 as a_b, 2 as "aB"`;
			await assert.rejects(spelled, { code: 'FLOTILLA_ROW_INVALID', message: /aB/ });
			assert.deepEqual(await t.one(Numeric)`select 1 as value, 2 as id, 3 as id`, { value: 1 });
		},
	);
}

const Samples = contract('samples', { version: 1, commands: { work: {} } });

async function inTransaction(
	{ databases, dataDir }: EngineUnderTest,
	work: (t: Writer) => Promise<void>,
): Promise<void> {
	const sql = 'create table samples (id bigint primary key, big bigint, doc jsonb, note text)';
	const samples = service(Samples, { migrations: [{ name: '0001', sql }] }, ({ tx }) => ({
		commands: { work: () => tx(work) },
	}));
	await using fleet = await run(app('test', [samples]), { dataDir, databases, logLevel: 'error' });
	await fleet.client(Samples).work();
}
