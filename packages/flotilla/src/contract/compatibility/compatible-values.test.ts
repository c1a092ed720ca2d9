import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { z } from 'zod';
import { contract } from '../contract.ts';
import { compareLocks } from './changes.ts';
import { lockContracts } from './lock.ts';

/** A schema with values that it allows. */
interface Side {
	readonly schema: z.ZodType;
	readonly values: fc.Arbitrary<unknown>;
}

/** Two versions of a schema. */
interface Versions {
	readonly old: Side;
	readonly now: Side;
}

const texts: readonly Side[] = [
	{ schema: z.string(), values: fc.string() },
	{ schema: z.string().max(3), values: fc.string({ maxLength: 3, unit: 'grapheme-ascii' }) },
	{ schema: z.string().min(2), values: fc.string({ minLength: 2 }) },
	{ schema: z.string().regex(/^a/), values: fc.string().map((text) => `a${text}`) },
	{ schema: z.enum(['a', 'ab']), values: fc.constantFrom('a', 'ab') },
	{ schema: z.enum(['a', 'b', 'ab']), values: fc.constantFrom('a', 'b', 'ab') },
	{ schema: z.literal('a'), values: fc.constant('a') },
];
const numbers: readonly Side[] = [
	{ schema: z.number(), values: fc.double({ noNaN: true, noDefaultInfinity: true }) },
	{ schema: z.number().gt(0), values: fc.double({ min: 0.1, max: 1e9, noNaN: true }) },
	{ schema: z.int(), values: fc.maxSafeInteger() },
	{ schema: z.int().min(1).max(20), values: fc.integer({ min: 1, max: 20 }) },
	{ schema: z.int().gt(0), values: fc.integer({ min: 1 }) },
	{ schema: z.int32().multipleOf(4), values: fc.integer({ min: -99, max: 99 }).map((n) => n * 4) },
	{ schema: z.int().multipleOf(2), values: fc.integer({ min: -99, max: 99 }).map((n) => n * 2) },
	{ schema: z.literal([1, 2]), values: fc.constantFrom(1, 2) },
];
const others: readonly Side[] = [
	{ schema: z.boolean(), values: fc.boolean() },
	{ schema: z.unknown(), values: fc.jsonValue() },
	{ schema: z.null(), values: fc.constant(null) },
];

const leaf = fc.oneof(
	...[texts, numbers, [...texts, ...numbers, ...others]].map((sides) =>
		fc.record({ old: fc.constantFrom(...sides), now: fc.constantFrom(...sides) }),
	),
	fc.constantFrom(...texts, ...numbers, ...others).map((side) => ({ old: side, now: side })),
);

/** Wraps both versions, each in a different way. */
function wrapped(
	inner: fc.Arbitrary<Versions>,
	...ways: readonly ((side: Side) => Side)[]
): fc.Arbitrary<Versions> {
	const way = fc.constantFrom(...ways);
	const pairs = fc.oneof(
		way.map((one) => [one, one] as const),
		fc.tuple(way, way),
	);
	return fc.tuple(inner, pairs).map(([{ old, now }, [first, second]]) => ({
		old: first(old),
		now: second(now),
	}));
}

const asItIs = (side: Side): Side => side;
const nullable = ({ schema, values }: Side): Side => ({
	schema: schema.nullable(),
	values: fc.option(values),
});
const listOf =
	(maxLength: number) =>
	({ schema, values }: Side): Side => ({
		schema: z.array(schema).max(maxLength),
		values: fc.array(values, { maxLength }),
	});
const recordOf = ({ schema, values }: Side): Side => ({
	schema: z.record(z.string(), schema),
	values: fc.dictionary(fc.constantFrom('a', 'b', 'c'), values),
});

/** An object of some fields, each with its presence. */
function objectOf(fields: readonly (readonly [string, 'always' | 'sometimes', Side])[]): Side {
	const shape = fields.map(([name, presence, { schema }]): [string, z.ZodType] => [
		name,
		presence === 'always' ? schema : schema.optional(),
	]);
	const values = fields.map(([name, , side]): [string, fc.Arbitrary<unknown>] => [
		name,
		side.values,
	]);
	const requiredKeys = fields.filter(([, presence]) => presence === 'always').map(([name]) => name);
	return {
		schema: z.object(Object.fromEntries(shape)),
		values: fc.record(Object.fromEntries(values), { requiredKeys }),
	};
}

const presence = fc.constantFrom('always', 'always', 'sometimes', 'never');
const presences = fc.oneof(
	{ weight: 3, arbitrary: presence.map((one) => [one, one] as const) },
	{ weight: 1, arbitrary: fc.tuple(presence, presence) },
);

const { versions } = fc.letrec<{ versions: Versions; fields: Versions; union: Versions }>(
	(tie) => ({
		versions: fc.oneof(
			{ maxDepth: 3, withCrossShrink: true },
			leaf,
			wrapped(tie('versions'), asItIs, nullable),
			wrapped(tie('versions'), listOf(2), listOf(3)),
			wrapped(tie('versions'), recordOf),
			tie('fields'),
			tie('union'),
		),
		fields: fc
			.array(fc.tuple(presences, tie('versions')), { minLength: 1, maxLength: 3 })
			.map((fields) => {
				const sideOf = (version: 'old' | 'now'): Side =>
					objectOf(
						fields.flatMap(([[old, now], pair], index) => {
							const when = version === 'old' ? old : now;
							return when === 'never' ? [] : [[`f${index}`, when, pair[version]] as const];
						}),
					);
				return { old: sideOf('old'), now: sideOf('now') };
			}),
		union: fc
			.tuple(tie('versions'), tie('versions'), fc.constantFrom('both', 'first', 'turned'))
			.map(([one, other, order]) => {
				const either = (first: Side, second: Side): Side => ({
					schema: z.union([first.schema, second.schema]),
					values: fc.oneof(first.values, second.values),
				});
				const old = order === 'first' ? one.old : either(one.old, other.old);
				const now = order === 'turned' ? either(other.now, one.now) : either(one.now, other.now);
				return { old, now };
			}),
	}),
);

const sample = versions.chain((pair) =>
	fc.record({
		pair: fc.constant(pair),
		before: fc.array(pair.old.values, { minLength: 5, maxLength: 20 }),
		after: fc.array(pair.now.values, { minLength: 5, maxLength: 20 }),
	}),
);

test('values of one version are taken by the other one where the change counts as compatible', async () => {
	let compatible = 0;
	await fc.assert(
		fc.property(sample, ({ pair, before, after }) => {
			const evaluated = (place: 'input' | 'output'): boolean => {
				const lockOf = (value: z.ZodType) => {
					const given = place === 'input' ? { input: z.object({ value }) } : { output: value };
					return lockContracts([contract('things', { version: 1, queries: { get: given } })]);
				};
				const changes = compareLocks(lockOf(pair.old.schema), lockOf(pair.now.schema));
				return changes.every(({ verdict }) => verdict === 'compatible');
			};
			const taken = (schema: z.ZodType, values: readonly unknown[]): void => {
				compatible++;
				for (const value of values) {
					const { error } = schema.safeParse(value);
					assert.equal(error, undefined, `${JSON.stringify(value)}: ${error?.message}`);
				}
			};
			if (evaluated('input')) taken(pair.now.schema, before);
			if (evaluated('output')) taken(pair.old.schema, after);
		}),
		{ numRuns: 1_000, seed: 1 },
	);
	assert.ok(compatible > 200, `only ${compatible} changes were compatible`);
});
