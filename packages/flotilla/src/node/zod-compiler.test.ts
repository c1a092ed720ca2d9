import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { z } from 'zod';
import { largeSchema } from '../contract/large-schema.ts';
import { compileZod } from './zod-compiler.ts';

/** A schema, and values that it mostly accepts. */
type Kind = readonly [z.ZodType, fc.Arbitrary<unknown>];

const strays = fc.constantFrom(
	undefined,
	null,
	-0,
	1.5,
	2 ** 53,
	'',
	'😀😀',
	true,
	[],
	{},
	{ z: 1 },
);
const kind = (schema: z.ZodType, values: fc.Arbitrary<unknown>): Kind => [
	schema,
	fc.oneof({ arbitrary: values, weight: 8 }, strays),
];
const one = (schema: z.ZodType, ...values: unknown[]): Kind =>
	kind(schema, fc.constantFrom(...values));

const scalars = fc.constantFrom(
	one(z.string().min(1).max(2), 'a', 'äö', 'abc'),
	one(z.string().trim().toLowerCase().min(1), ' A ', ' '),
	one(z.int().positive().multipleOf(2), 2, 3, 4),
	one(z.number(), 0.1, Number.NaN),
	one(z.boolean(), false),
	one(z.bigint(), 1n),
	one(z.date(), new Date(0), new Date(Number.NaN)),
	one(z.coerce.number(), '1', 'x'),
	one(z.enum(['a', 'b']), 'a', 'c'),
	one(z.literal([1, null]), 1),
	one(z.email(), 'a@example.com'),
	one(z.url(), ' https://example.com/a '),
	one(z.hex(), 'ff'),
	one(z.iso.datetime(), '2026-01-02T03:04:05Z', '2026-02-30T03:04:05Z'),
	one(z.templateLiteral(['a', z.int()]), 'a1'),
	one(z.string().default('a'), 'b', undefined),
	one(z.array(z.int()).prefault([1]), [2], undefined),
	one(z.string().pipe(z.email()), 'a@example.com'),
	one(z.unknown(), { a: [1] }),
);

const { kinds } = fc.letrec<{ kinds: Kind }>((tie) => ({
	kinds: fc.oneof(
		{ maxDepth: 3 },
		scalars,
		fc.tuple(tie('kinds'), tie('kinds')).chain(([[a, as], [b, bs]]) => {
			const pairs = fc.record({ b: bs, a: as, c: as }, { requiredKeys: ['b'] });
			const tagged = fc.record({ kind: fc.constantFrom('a', 'b'), a: as, b: bs });
			return fc.constantFrom(
				kind(a.optional(), as),
				kind(a.nullable(), as),
				kind(a.optional().nonoptional().readonly(), as),
				kind(z.array(a).max(2), fc.array(as, { maxLength: 3 })),
				kind(z.tuple([a, b.optional()]), fc.tuple(as, bs)),
				kind(z.record(z.string(), a), fc.dictionary(fc.constantFrom('x', '1', '__proto__'), as)),
				kind(z.object({ a: a.optional(), b }), pairs),
				kind(z.strictObject({ a, b }), pairs),
				kind(z.looseObject({ a: a.exactOptional() }), pairs),
				kind(z.object({ b }).catchall(a), pairs),
				kind(z.intersection(z.object({ a }), z.object({ b })), pairs),
				kind(z.union([a, b]), fc.oneof(as, bs)),
				kind(
					z.discriminatedUnion('kind', [
						z.object({ kind: z.literal('a'), a }),
						z.object({ kind: z.literal('b'), b }),
					]),
					tagged,
				),
			);
		}),
	),
}));

test('a compiled schema has the results and the issues of the schema itself', async () => {
	const counts = { accepted: 0, rejected: 0 };
	const outcomeOf = (result: unknown) => Promise.resolve(result).catch(String);
	for (const [seed, [schema, values]] of (
		await fc.sample(kinds, { seed: 1, numRuns: 500 })
	).entries()) {
		const compiled = compileZod(schema);
		for (const value of compiled === undefined
			? []
			: await fc.sample(values, { seed, numRuns: 20 })) {
			const expected = await outcomeOf(schema['~standard'].validate(value));
			const actual = await outcomeOf(compiled?.(value));
			// The text has the order of the fields.
			assert.equal(inspect(actual, { depth: null }), inspect(expected, { depth: null }));
			counts[Object.hasOwn(expected as object, 'issues') ? 'rejected' : 'accepted']++;
		}
	}
	assert.ok(counts.accepted > 2_000 && counts.rejected > 2_000, JSON.stringify(counts));
});

test('a schema that calls a function of its author is not compiled, so nothing runs twice', () => {
	const same = <T>(value: T): T => value;
	const calling = [
		z.string().refine(() => true),
		z.string().superRefine(() => {}),
		z.string().check(() => {}),
		z.string().transform(same),
		z.string().overwrite(same),
		z.string().default(() => ''),
		z.string().prefault(() => ''),
		z.string().catch(() => ''),
		z.preprocess(same, z.string()),
		z.codec(z.string(), z.string(), { decode: same, encode: same }),
		z.stringFormat('own', () => true),
		z.string().check(z.stringFormat('own', () => true)),
		z.custom(() => true),
		z.lazy(() => z.string().refine(() => true)),
	];
	for (const part of calling) {
		for (const schema of [
			part,
			z.object({ a: z.array(part.optional()) }),
			z.record(part as never, z.int()),
		])
			assert.equal(compileZod(schema), undefined);
	}
});

test('a schema of another version, one with a validator of its own and a recursive one are not compiled', () => {
	const older = z.string();
	Object.assign(older._zod, { version: { major: 4, minor: 2, patch: 0 } });
	assert.equal(compileZod(z.object({ older })), undefined);
	const plain = z.object({ a: z.int() });
	const standard = { ...plain['~standard'], validate: () => ({ issues: [] }) };
	assert.equal(compileZod(Object.create(plain, { '~standard': { value: standard } })), undefined);
	assert.equal(compileZod({ '~standard': standard }), undefined);
	const Tree: z.ZodType = z.object({
		get children() {
			return z.array(Tree);
		},
	});
	assert.equal(compileZod(Tree), undefined);
	assert.notEqual(compileZod(largeSchema(plain)), undefined);
});
