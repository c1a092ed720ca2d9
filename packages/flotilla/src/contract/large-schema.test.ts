import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { z } from 'zod';
import { largeSchema } from './large-schema.ts';
import { jsonSchemaOf, wireSchema } from './schema.ts';

const SIZE = 6;
const wrappers: readonly ((schema: z.ZodType) => z.ZodType)[] = [
	(schema) => schema,
	(schema) => schema.optional(),
	(schema) => schema.nullable().default(null),
	(schema) => z.array(schema),
	(schema) => z.record(z.string(), schema),
	(schema) => z.union([z.string(), schema]),
];

/** Named objects that refer to each other. */
function graphOf(
	fields: readonly (readonly (readonly [number, number])[])[],
): readonly z.ZodType[] {
	const all: z.ZodType[] = fields.map((references, index) => {
		const shape = references.map(([target, wrapper], at) => [
			`f${at}`,
			wrappers[wrapper]?.(z.lazy(() => all[target] as z.ZodType)),
		]);
		return z.object(Object.fromEntries(shape)).meta({ id: `S${index}` });
	});
	return all;
}

test('a large schema has the JSON Schema that zod makes, and stays as it was', async () => {
	const references = fc.array(fc.tuple(fc.nat(SIZE - 1), fc.nat(wrappers.length - 1)), {
		maxLength: 3,
	});
	await fc.assert(
		fc.property(fc.array(references, { minLength: SIZE, maxLength: SIZE }), (fields) => {
			for (const schema of graphOf(fields).flatMap((one) => [
				one,
				z.object({ data: z.array(one) }),
			])) {
				const before = jsonSchemaOf(schema);
				assert.deepEqual(jsonSchemaOf(largeSchema(schema)), before);
				assert.deepEqual(jsonSchemaOf(schema), before);
				assert.equal(wireSchema(largeSchema(schema)).transforms, wireSchema(schema).transforms);
			}
		}),
		{ seed: 1, numRuns: 15 },
	);
});

test('each named schema is converted once, however many schemas reach it', () => {
	let conversions = 0;
	const counted = z.string();
	counted._zod.toJSONSchema = () => ({ type: 'string', title: `${++conversions}` });
	const First: z.ZodType = z.object({ counted, next: z.lazy(() => Second) }).meta({ id: 'First' });
	const Second: z.ZodType = z.object({ first: First.optional() }).meta({ id: 'Second' });
	for (const schema of [First, Second, z.array(First), z.object({ Second })])
		wireSchema(largeSchema(schema));
	assert.equal(conversions, 1);
});

test('a cycle without a name, and a schema without a JSON form, are treated as usual', () => {
	const Named = z.object({ any: z.json() }).meta({ id: 'Named' });
	const schema = z.object({ Named, other: z.json() });
	assert.deepEqual(jsonSchemaOf(largeSchema(schema)), jsonSchemaOf(schema));
	const Dated = z.object({ Named, at: z.date() }).meta({ id: 'Dated' });
	assert.throws(() => wireSchema(largeSchema(z.array(Dated))), /Date/);
	assert.equal(Named._zod.def.type, 'object');
});
