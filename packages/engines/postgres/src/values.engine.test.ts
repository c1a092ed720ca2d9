import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import * as fc from 'fast-check';
import { app, contract, json, type ParameterValue, type Reader, service, sql } from 'flotilla';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';
import { fitsReal } from './reals.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

/** Settings of the role that change how the server prints values. */
const SETTINGS = [
	'extra_float_digits = -3',
	"datestyle = 'German'",
	"bytea_output = 'escape'",
	"intervalstyle = 'sql_standard'",
	"timezone = 'Asia/Kolkata'",
];

const Probe = contract('probe', { version: 1, queries: { look: {} } });

const invalid = { code: 'FLOTILLA_ROW_INVALID', message: /amount/ };
const rejected = { code: 'FLOTILLA_DATABASE_STATEMENT', effect: 'none' };

const digits = (maxLength: number) =>
	fc.string({ unit: fc.constantFrom(...'0123456789'), minLength: 1, maxLength });
const decimals = fc
	.tuple(
		fc.bigInt(-(10n ** 19n), 10n ** 19n).chain((most) => fc.constantFrom(most, most % 1000n)),
		digits(18),
	)
	.map(([whole, fraction]) => `${whole}.${fraction}`);

describe('values between PostgreSQL and a handler', { skip }, () => {
	const opened = new AsyncDisposableStack();
	/** Reads in a handler, one call at a time. */
	let read: <T>(work: (t: Reader) => Promise<T>) => Promise<T>;

	before(async () => {
		const prefix = `values_${randomUUID().slice(0, 8)}_`;
		const role = `${prefix}probe`;
		const admin = connect(server as string, { max: 1, onnotice: () => {} });
		opened.defer(() => admin.end());
		await admin.unsafe(
			`create role ${role} login password 'secret'; create schema ${role} authorization ${role}`,
		);
		opened.defer(async () => void (await admin.unsafe(`drop owned by ${role}; drop role ${role}`)));
		for (const setting of SETTINGS) await admin.unsafe(`alter role ${role} set ${setting}`);
		const url = Object.assign(new URL(server as string), {
			username: role,
			password: 'secret',
		}).href;
		const domains = `
			create domain price as numeric(38, 18); create domain id as bigint; create domain document as jsonb;
			 create type mood as enum ('ok', 'a, "b"')`;
		const migrations = [{ name: '0001', sql: { postgres: domains, sqlite: '' } }];
		let work: (t: Reader) => Promise<unknown>;
		let outcome: Promise<unknown>;
		const probe = service(Probe, { migrations }, (environment) => ({
			queries: {
				look: async () => {
					outcome = environment.read(work);
					await outcome.catch(() => {});
				},
			},
		}));
		const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-values-')));
		const databases = postgres({ url, layout: 'schema', prefix });
		const fleet = opened.use(
			await run(app('values', [probe]), { dataDir: path, databases, logLevel: 'error' }),
		);
		read = async <T>(given: (t: Reader) => Promise<T>) => {
			work = given;
			await fleet.client(Probe).look();
			return outcome as Promise<T>;
		};
	});
	after(() => opened.disposeAsync());

	/** Sends a value as a parameter of a type, and reads it back by a schema. */
	async function echo(value: ParameterValue, type: string, schema: z.ZodType): Promise<unknown> {
		const cast = { ...sql``, strings: [type] };
		const Row = z.object({ amount: schema });
		return (await read((t) => t.one(Row)`select cast(${value} as ${cast}) as amount`)).amount;
	}

	test('a decimal arrives as its exact text, and as a number only if that keeps all digits', () =>
		fc.assert(
			fc.property(decimals, async (text) => {
				assert.equal(await echo(text, 'numeric', z.string()), text);
				const number = Number(text);
				const { same } = await read(
					(t) =>
						t.one(
							z.object({ same: z.boolean() }),
						)`select ${text}::numeric = ${`${number}`}::numeric as same`,
				);
				const inJson = echo(`[${text}]`, 'jsonb', z.array(z.number()));
				if (same) assert.deepEqual(await inJson, [number]);
				else await assert.rejects(inJson, invalid);
				for (const type of ['numeric', 'price']) {
					const asNumber = echo(text, type, z.number());
					if (same && Math.abs(number) < 2 ** 53) assert.equal(await asNumber, number);
					else await assert.rejects(asNumber, invalid);
				}
			}),
		));

	test('every finite number returns from double precision and JSON as it was sent', () =>
		fc.assert(
			fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), async (number) => {
				assert.equal(await echo(number, 'float8', z.number()), number);
				assert.equal(await echo(json(number), 'jsonb', z.number()), number + 0);
			}),
			{ examples: [[-0], [0.1 + 0.2], [2 ** 53]] },
		));

	test('real takes a number only if it returns unchanged', () => {
		const short = fc.integer({ min: -999_999, max: 999_999 }).map((whole) => whole / 1_000);
		const singles = fc.float({ noNaN: true, noDefaultInfinity: true });
		return fc.assert(
			fc.property(
				short,
				fc.double({ min: -1e9, max: 1e9, noNaN: true }),
				singles,
				async (fits, any, single) => {
					assert.equal(await echo(fits, 'real', z.number()), fits);
					assert.equal(await echo(any, 'real', z.number()).catch(() => any), any);
					const { stored } = await read(
						(t) =>
							t.one(z.object({ stored: z.number() }))`select ${single}::float8::real as stored`,
					);
					assert.equal(await echo(stored, 'real', z.number()), stored);
				},
			),
		);
	});

	test('real takes every value that the server prints, also at a tie or a power of two', async () => {
		const short = fc.tuple(fc.integer({ min: 1, max: 2 ** 24 }), fc.integer({ min: -8, max: 12 }));
		const singles = [
			...(await fc.sample(short, { numRuns: 6_000 })).map(([whole, power]) => whole * 2 ** power),
			...(await fc.sample(fc.float({ noNaN: true, noDefaultInfinity: true }), { numRuns: 3_000 })),
			...Array.from({ length: 277 }, (_, index) => 2 ** (index - 149)),
			...[1024.03125, 3e10, 7.038530691851209e-26, 7.038531308148791e-26],
		];
		const Printed = z.object({ text: z.string() });
		const printed = await read(
			(t) => t.all(Printed)`select unnest(${singles}::float8[])::real::text as text`,
		);
		assert.deepEqual(
			printed.filter(({ text }) => !fitsReal(text)),
			[],
		);
		const decimals = singles.flatMap((one) => [6, 7, 8].map((digits) => one.toPrecision(digits)));
		const changed = await read(
			(t) => t.all(Printed)`select text from unnest(${decimals.filter(fitsReal)}::text[]) as text
				where text::real::text::numeric <> text::numeric`,
		);
		assert.deepEqual(changed, []);
	});

	test('other types arrive as exact text, whatever the settings of the role', async () => {
		for (const [type, text] of [
			['numeric(10, 2)', '1.50'],
			['numeric', 'NaN'],
			['id', '1541815603606036481'],
			['timestamptz', '2026-02-03T04:05:06.123456Z'],
			['timestamp', '2026-02-03T04:05:06.000001'],
			['date', '2026-02-03'],
			['interval', '-1 days +02:00:00.000001'],
			['numeric[]', '{1.123456789012345678901,NULL}'],
			['float8[]', '{0.30000000000000004}'],
		] as const) {
			assert.equal(await echo(text, type, z.string()), text);
		}
		assert.deepEqual(
			await echo(Uint8Array.of(0, 92, 255), 'bytea', z.unknown()),
			Uint8Array.of(0, 92, 255),
		);
		const either = z.union([z.string(), z.number()]);
		assert.equal(await echo('0.12345678901234567891', 'numeric', either), '0.12345678901234567891');
	});

	test('every Date and every bigint returns as it was sent', () => {
		const dates = fc.date({ min: new Date('-004712-01-01T00:00:00Z'), noInvalidDate: true });
		const examples = ['0000-12-31', '0001-01-01', '0099-01-01', '1850-06-01'].map(
			(day): [Date, bigint] => [new Date(day), 0n],
		);
		return fc.assert(
			fc.property(dates, fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), async (date, big) => {
				for (const type of ['timestamptz', 'timestamp']) {
					assert.deepEqual(await echo(date, type, z.date()), date);
					const text = (await echo(date, type, z.string())) as string;
					assert.deepEqual(await echo(text, type, z.coerce.date()), date);
				}
				for (const type of ['bigint', 'numeric', 'id'])
					assert.equal(await echo(big, type, z.bigint()), big);
			}),
			{ examples, numRuns: 30 },
		);
	});

	test('a Date keeps the microseconds of its row, until it is changed', async () => {
		const text = '2026-02-03T04:05:06.123456Z';
		const date = (await echo(text, 'timestamptz', z.date())) as Date;
		assert.deepEqual(date, new Date(text));
		assert.equal(await echo(date, 'timestamptz', z.iso.datetime()), text);
		date.setUTCMilliseconds(0);
		assert.equal(await echo(date, 'timestamp', z.iso.datetime()), '2026-02-03T04:05:06.000Z');
	});

	test('times arrive in the form that their schema names', async () => {
		assert.deepEqual(await echo('2026-02-03', 'date', z.date()), new Date('2026-02-03'));
		assert.equal(await echo('infinity', 'timestamptz', z.string()), 'infinity');
		await assert.rejects(echo('infinity', 'timestamptz', z.date()), invalid);
		for (const text of ['P1Y2M3DT4H5M6.000007S', 'PT100H', 'PT0.5S', 'P1D', 'PT0S'])
			assert.equal(await echo(text, 'interval', z.iso.duration()), text);
	});

	test('every array returns as it was sent', async () => {
		const texts = fc.oneof(
			fc.string(),
			fc.constantFrom('NULL', '', '{}', '"', '\\', ' a,b ', null),
		);
		await fc.assert(
			fc.property(fc.array(texts), async (list) => {
				const List = z.array(z.string().nullable());
				assert.deepEqual(await echo(list, 'text[]', List), list);
				if (list.length > 0)
					assert.deepEqual(await echo([list, list], 'text[]', z.array(List)), [list, list]);
			}),
			{ numRuns: 50 },
		);
		for (const [type, list, element] of [
			['mood[]', ['ok', 'a, "b"'], z.string()],
			['id[]', [1n, 2n ** 60n], z.bigint()],
			['id[]', [1, 2], z.int()],
			['mood[]', [], z.string()],
			['price[]', ['1.123456789012345678'], z.string()],
			['boolean[]', [true, false], z.boolean()],
			['timestamptz[]', [new Date(1)], z.date()],
			['bytea[]', [Uint8Array.of(0, 92)], z.instanceof(Uint8Array)],
		] as const) {
			assert.deepEqual(await echo(list, type, z.array(element)), list, type);
		}
		const objects = z.array(z.object({ a: z.string() }));
		assert.deepEqual(await echo([json({ a: '"' })], 'jsonb[]', objects), [{ a: '"' }]);
		for (const type of ['numeric[]', 'price[]'])
			await assert.rejects(echo(['1.123456789012345678'], type, z.array(z.number())), invalid);
	});

	test('an array is rejected where it would pass for a string or an object', async () => {
		const misplaced = { ...rejected, message: /is an array/ };
		await assert.rejects(echo([], 'jsonb', z.unknown()), misplaced);
		await assert.rejects(echo([], 'document', z.unknown()), rejected);
		await assert.rejects(echo('{[1,3)}', 'int4multirange', z.array(z.string())), invalid);
		await assert.rejects(
			read((t) => t.all(z.object({}))`select where 'a'::text in (${['a']})`),
			misplaced,
		);
	});

	test('a schema for numbers rejects what is no finite number', async () => {
		for (const type of ['float8', 'real', 'numeric']) {
			for (const text of ['NaN', 'Infinity'])
				await assert.rejects(echo(text, type, z.number()), invalid);
		}
		await assert.rejects(echo(1.5, 'money', z.number()), invalid);
	});

	test('only a quotient is rounded, and only if its values have no more digits than a number', async () => {
		const Row = z.object({ amount: z.number() });
		const wide = sql`from (values (1234567.123456789012345678)) as prices (price)`;
		await assert.rejects(
			read((t) => t.one(Row)`select avg(price) as amount ${wide}`),
			invalid,
		);
		const beside = read(
			(t) => t.one(Row)`select avg(1) as mean, sum(1234567890123456.01) as amount`,
		);
		await assert.rejects(beside, invalid);
		const share = read((t) => t.one(Row)`select 100.0 * 1 / 3 amount`);
		assert.deepEqual(await share, { amount: 100 / 3 });
	});

	test('a parameter that its type would change is rejected', async () => {
		for (const [type, value] of [
			['real', 16_777_217],
			['real', 0.123456789],
			['float8', '0.1234567890123456789'],
			['id', 2 ** 60],
			['money', 1.005],
			['timestamptz', '2026-02-03T04:05:06.1234567Z'],
			['timestamp', '2026-02-03T04:05:06+02:00'],
			['timestamp', '2026-02-03 04:05:06 Europe/Berlin'],
			['time', '04:05:06+02'],
			['date', '2026-02-03T04:05:06Z'],
			['text', 'a\0b'],
			['text', '\ud800'],
			['date', new Date(1)],
			['timestamptz', new Date(Number.NaN)],
			['real[]', [0.123456789]],
			['text[]', ['a\0b']],
		] as const) {
			await assert.rejects(
				echo(value, type, z.string().or(z.number())),
				rejected,
				`${value} as ${type}`,
			);
		}
		assert.equal(await echo('2026-02-03T00:00:00.000Z', 'date', z.string()), '2026-02-03');
		assert.equal(
			await echo('2026-02-03T04:05:06Z', 'timestamp', z.string()),
			'2026-02-03T04:05:06.000',
		);
	});
});
