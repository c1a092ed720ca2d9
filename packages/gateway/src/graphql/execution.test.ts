import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
	buildSchema,
	execute as executeByLibrary,
	type GraphQLObjectType,
	type GraphQLUnionType,
	getIntrospectionQuery,
	parse,
} from 'graphql';
import { Documents } from './documents.ts';
import { execute } from './execution.ts';
import { RequestCost } from './request-cost.ts';

const schema = buildSchema(`
	enum Colour { RED GREEN }
	input Step { by: Int = 1 }
	type Leaf { id: Int! name: String }
	union Either = Node | Leaf
	type Node {
		id: Int! name: String colour: Colour constructor: String numbers: [[Int!]]
		child: Node required: Node! children: [Node] strict: [Node!]! either: Either all: [Either!]
		link(step: Step): Node
	}
	type Query { node(seed: Int!): Node }
	type Mutation { node(seed: Int!): Node }
`);

/** A node whose values follow from its seed. Some are missing or wrong, also where the schema requires them. */
function nodeOf(seed: number): unknown {
	const next = (salt: number): number => (Math.imul(seed + salt, 2_654_435_761) >>> 8) % 9_973;
	const maybe = (salt: number): unknown => (next(salt) % 9 === 0 ? null : nodeOf(next(salt)));
	const lazy = { child: 1, required: 2, either: 3 };
	const lists = { children: 4, strict: 6, all: 8 };
	const node = {
		seed,
		id: seed % 17 === 0 ? undefined : seed % 19 === 0 ? 2 ** 40 : seed,
		name: seed % 3 === 0 ? undefined : `name ${seed}`,
		colour: ['RED', 'GREEN', 'GREEN', 'BLUE'][seed % 4],
		constructor: undefined,
		numbers: [[1, 2], seed % 5 === 0 ? [null] : [], null],
	};
	for (const [name, salt] of Object.entries(lazy)) {
		Object.defineProperty(node, name, { get: () => maybe(salt) });
	}
	for (const [name, salt] of Object.entries(lists)) {
		Object.defineProperty(node, name, { get: () => [maybe(salt), maybe(salt + 1)] });
	}
	return node;
}

type Seeded = { readonly seed: number };

/** A call that returns, rejects or throws. */
function call(seed: number): unknown {
	if (seed % 11 === 0) throw new Error('thrown');
	return seed % 7 === 0 ? Promise.reject(new Error('rejected')) : Promise.resolve(nodeOf(seed));
}

const fieldOf = (type: string, name: string) =>
	(schema.getType(type) as GraphQLObjectType).getFields()[name] ?? assert.fail();
const extensions = { isCall: true };
for (const root of ['Query', 'Mutation']) {
	const resolve = (_: unknown, { seed }: Seeded) => call(seed);
	Object.assign(fieldOf(root, 'node'), { extensions, resolve });
}
Object.assign(fieldOf('Node', 'link'), {
	extensions,
	resolve: ({ seed }: Seeded, { step }: { step?: { by: number } }) => call(seed + (step?.by ?? 9)),
});
(schema.getType('Either') as GraphQLUnionType).resolveType = ({ seed }: Seeded) =>
	['Node', 'Leaf', 'Node', 'Leaf', 'Query'][seed % 5];

const directive = fc.constantFrom(
	'',
	'',
	'',
	'',
	'',
	'@skip(if: true)',
	'@include(if: true)',
	'@skip(if: $a)',
	'@include(if: $b)',
	'@skip(if: $c) @include(if: $d)',
);

/** Selections of a node. Equal names have equal fields, so they merge. */
function selections(depth: number, fragments: readonly string[]): fc.Arbitrary<string> {
	const leaves = [
		'id',
		'name',
		'colour',
		'constructor',
		'numbers',
		'__typename',
		'__proto__: name',
	];
	const plain = fc.tuple(fc.constantFrom(...leaves, ...fragments), directive);
	const choices = [plain.map((parts) => parts.join(' '))];
	if (depth > 0) {
		const inner = selections(depth - 1, fragments);
		const heads = fc.constantFrom(
			'child',
			'required',
			'children',
			'strict',
			'other: child',
			'...',
			'... on Node',
			'link',
			'far: link(step: { by: $by })',
			'near: link(step: {})',
		);
		const unions = fc.tuple(fc.constantFrom('either', 'all', '... on Either'), inner);
		choices.push(
			fc.tuple(heads, directive, inner).map((parts) => parts.join(' ')),
			fc.tuple(heads, inner).map((parts) => parts.join(' ')),
			unions.map(([head, ofNode]) => `${head} { ... on Node ${ofNode} ... on Leaf { id name } }`),
		);
	}
	const some = fc.array(fc.oneof(...choices), { minLength: 1, maxLength: 3 });
	return some.map((parts) => `{ ${parts.join(' ')} }`);
}

const documents = fc
	.tuple(
		fc.constantFrom('query', 'mutation'),
		selections(3, ['...F', '...G']),
		selections(1, ['...G']),
		selections(1, []),
	)
	.map(
		([type, main, f, g]) => `
		${type} ($seed: Int!, $by: Int, $a: Boolean!, $b: Boolean!, $c: Boolean! = false, $d: Boolean = true) {
			node(seed: $seed) ${main}
			__typename @skip(if: $a) @include(if: $b)
			second: node(seed: 1) @skip(if: $c) @include(if: $d) { ...F ...G last: link(step: { by: $by }) { id } }
		}
		fragment F on Node ${f}
		fragment G on Node ${g}`,
	);

const variables = fc.record(
	{
		seed: fc.nat(9_000),
		by: fc.nat(20),
		a: fc.boolean(),
		b: fc.boolean(),
		c: fc.boolean(),
		d: fc.boolean(),
	},
	{ requiredKeys: ['seed', 'a', 'b'] },
);

const planned = new Documents(schema, { introspection: true });

async function run(text: string, given: Record<string, unknown>) {
	const cost = new RequestCost(Infinity, () => undefined);
	const prepared = planned.prepare(text, cost);
	assert.equal(prepared.errors, undefined);
	const operation = prepared.operations[0]?.bind(given) ?? assert.fail();
	assert.equal(operation.errors, undefined);
	return execute(operation, { cost });
}

/** Whether the response has `null` at this place, and not above it. */
function isNullAt(data: unknown, path: readonly (string | number)[]): string | undefined {
	let value = data;
	for (const [index, key] of path.entries()) {
		value = (value as Record<string, unknown>)[key];
		if (value === null) return path.slice(0, index + 1).join('.');
	}
	return undefined;
}

test('any document has the data that graphql-js gives it, and errors for the same nulls', async () => {
	let failures = 0;
	const requests = fc.array(variables, { minLength: 3, maxLength: 3 });
	const property = fc.property(documents, requests, async (text, all) => {
		const document = parse(text);
		for (const variableValues of all) {
			const expected = await executeByLibrary({ schema, document, variableValues });
			const actual = await run(text, variableValues);
			// As text, so that the order of fields counts.
			assert.equal(JSON.stringify(actual.data), JSON.stringify(expected.data));
			// Below a lost value, the specification leaves open which further errors are reported.
			const places = (
				errors: readonly { readonly path?: readonly (string | number)[] | undefined }[],
			) => new Set(errors.map(({ path = [] }) => isNullAt(expected.data, path) ?? assert.fail()));
			assert.deepEqual(places(actual.failures), places(expected.errors ?? []));
			const paths = new Set(expected.errors?.map(({ path }) => String(path)));
			for (const { path } of actual.failures) assert.ok(paths.has(String(path)), String(path));
			failures += actual.failures.length;
		}
	});
	await fc.assert(property, { numRuns: 150 });
	assert.ok(failures > 20);
});

test('introspection has the data that graphql-js gives it', async () => {
	for (const text of [
		getIntrospectionQuery(),
		'{ __type(name: "Either") { possibleTypes { name } } }',
	]) {
		const expected = await executeByLibrary({ schema, document: parse(text) });
		assert.equal(JSON.stringify((await run(text, {})).data), JSON.stringify(expected.data));
	}
});

test('a condition that is null rejects the request', () => {
	const text = 'query ($a: Boolean = true) { __typename @skip(if: $a) }';
	const prepared = planned.prepare(text, new RequestCost(Infinity, () => undefined));
	assert.equal(prepared.errors, undefined);
	assert.match(String(prepared.operations[0]?.bind({ a: null }).errors), /must not be null/);
});
