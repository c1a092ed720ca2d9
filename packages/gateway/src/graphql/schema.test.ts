import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Contract, contract, type Schema, stream } from 'flotilla';
import { printSchema } from 'graphql';
import { z } from 'zod';
import { type Link, link } from '../graphql-link.ts';
import { graphqlSchema } from './schema.ts';

const auth = 'public';
const Nothing = z.object({});

/** The types of a schema without their descriptions. */
function typesOf(contracts: readonly Contract[], ...links: readonly Link[]) {
	const text = printSchema(graphqlSchema(contracts, links)).replaceAll(/^ *""".*?"""\n/gms, '');
	return new Map(
		text.split('\n\n').map((type): [string, string] => {
			const [, name = '', fields = ''] =
				/^\w+ (\w+)(?: = |\s*\{\s*)?(.*?)\s*\}?$/s.exec(type) ?? [];
			return [name, fields.replaceAll(/\s+/g, ' ')];
		}),
	);
}

function returning(output: Schema): Contract {
	return contract('things', { version: 1, queries: { get: { output, auth } } });
}

test('the operations that callers from outside can reach are fields of the roots', () => {
	const Item = z.object({ id: z.string() }).meta({ id: 'GraphqlItem' });
	const Items = contract('order-items', {
		version: 1,
		queries: {
			get: { input: Item, output: Item, auth },
			watch: { input: Item, output: stream(Item), auth },
			internal: { output: Item },
		},
		commands: { drop: { input: Item, auth, idempotent: true } },
	});
	const Later = contract('order-items', { version: 2, queries: { get: { output: Item, auth } } });
	const types = typesOf([Later, Items]);
	assert.equal(
		types.get('Query'),
		'orderItemsGet(id: String!): GraphqlItem orderItemsV2Get: GraphqlItem',
	);
	assert.equal(types.get('Mutation'), 'orderItemsDrop(id: String!): Boolean');
	assert.equal(types.get('Subscription'), 'orderItemsWatch(id: String!): GraphqlItem');
});

test('values have the closest type that GraphQL has, and else JSON', () => {
	const types = typesOf([
		returning(
			z.object({
				text: z.string(),
				patterns: z.string().regex(/a/).regex(/b/),
				small: z.int32(),
				whole: z.int(),
				number: z.number(),
				yes: z.boolean(),
				maybe: z.string().optional(),
				orNull: z.string().nullable(),
				list: z.array(z.string().nullable()),
				named: z.enum(['a', 'b']).meta({ id: 'GraphqlLetter' }),
				unnamed: z.enum(['a', 'b']),
				notNames: z.enum(['a-b']).meta({ id: 'GraphqlHyphen' }),
				record: z.record(z.string(), z.int()),
				mixed: z.union([z.string(), z.int()]),
				any: z.any(),
				empty: Nothing,
				odd: z.object({ 'a-b': z.string() }),
				inner: z.object({ deep: z.object({ a: z.int32() }) }),
			}),
		),
	]);
	assert.equal(
		types.get('ThingsGet'),
		'text: String! patterns: String! small: Int! whole: SafeInt! number: Float! yes: Boolean! ' +
			'maybe: String orNull: String list: [String]! named: GraphqlLetter! unnamed: String! ' +
			'notNames: String! record: JSON! mixed: JSON! any: JSON empty: JSON! odd: JSON! inner: ThingsGetInner!',
	);
	assert.equal(types.get('GraphqlLetter'), 'a b');
	assert.equal(types.get('ThingsGetInnerDeep'), 'a: Int!');
});

test('alternatives that a field distinguishes are a union in results, and JSON in inputs', () => {
	const Card = z.object({ kind: z.literal('card'), number: z.string() });
	const Cash = z.object({ kind: z.literal('cash') }).meta({ id: 'GraphqlCash' });
	const Payment = z.object({ by: z.discriminatedUnion('kind', [Card, Cash]) });
	const types = typesOf([
		contract('pay', { version: 1, queries: { get: { input: Payment, output: Payment, auth } } }),
	]);
	assert.equal(types.get('Query'), 'payGet(by: JSON!): PayGet');
	assert.equal(types.get('PayGet'), 'by: PayGetBy!');
	assert.equal(types.get('PayGetBy'), 'PayGetByCard | GraphqlCash');
	const either = z.union([z.object({ a: z.int() }), z.object({ b: z.int() })]);
	assert.equal(typesOf([returning(z.object({ either }))]).get('ThingsGet'), 'either: JSON!');
});

test('a recursive schema is a recursive type', () => {
	const Tree = z.object({
		name: z.string(),
		get children() {
			return z.array(Tree);
		},
	});
	const types = typesOf([returning(Tree)]);
	assert.equal(types.get('ThingsGet'), 'name: String! children: [ThingsGet!]!');
});

test('two schemas cannot share a name, but two versions of a contract can', () => {
	const named = (field: string) => z.object({ [field]: z.int32() }).meta({ id: 'GraphqlSame' });
	const first = contract('a', { version: 1, queries: { get: { output: named('old'), auth } } });
	const second = (version: number): Contract =>
		contract('b', { version, queries: { get: { output: named('now'), auth } } });
	assert.throws(() => graphqlSchema([first, second(1)], []), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /GraphqlSame/,
	});
	assert.equal(typesOf([first, second(2)]).get('GraphqlSameV2'), 'now: Int!');
});

test('a link adds a field, and one that leads nowhere is rejected', () => {
	const Line = z.object({ sku: z.string() }).meta({ id: 'GraphqlLine' });
	const Goods = contract('goods', {
		version: 1,
		queries: {
			get: { input: Line, output: z.object({ name: z.string() }), auth },
			secret: { input: Line },
		},
	});
	const contracts = [Goods, returning(z.object({ lines: z.array(Line) }))];
	const same = ({ sku }: z.infer<typeof Line>) => ({ sku });
	const types = typesOf(contracts, link('GraphqlLine.goods', Goods, 'get', same));
	assert.equal(types.get('GraphqlLine'), 'sku: String! goods: GoodsGet');
	for (const [wrong, message] of [
		[link('Line.goods', Goods, 'get', same), /Line\.goods names no object type/],
		[link('GraphqlLine.sku', Goods, 'get', same), /GraphqlLine\.sku/],
		[link('GraphqlLine.goods', Goods, 'secret', same), /cannot reach/],
	] as const) {
		assert.throws(() => graphqlSchema(contracts, [wrong]), {
			code: 'FLOTILLA_CONFIGURATION',
			message,
		});
	}
});

test('an app without queries has no schema', () => {
	const Pings = contract('pings', { version: 1, commands: { ping: { auth, idempotent: true } } });
	assert.throws(() => graphqlSchema([Pings], []), { code: 'FLOTILLA_CONFIGURATION' });
});

test('a deprecated operation says since when and until when', () => {
	const deprecated = { since: '2026-01-01', sunset: '2099-01-01' };
	const Old = contract('old', { version: 1, deprecated, queries: { get: { auth } } });
	assert.equal(
		typesOf([Old]).get('Query'),
		'oldGet: Boolean @deprecated(reason: "Since 2026-01-01. Sunset on 2099-01-01.")',
	);
});

test('an argument whose name GraphQL does not allow is rejected by name', () => {
	const input = z.object({ 'odd-name': z.string() });
	const Odd = contract('odd', { version: 1, queries: { get: { input, auth } } });
	assert.throws(() => typesOf([Odd]), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /odd-name/,
	});
});
