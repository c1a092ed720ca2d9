import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { getIntrospectionQuery } from 'graphql';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import { ask, post } from './testing-graphql.ts';

let gateway: TestGateway;
before(async () => {
	gateway = await openTestGateway({ graphql: true });
});
after(() => gateway[Symbol.asyncDispose]());

const many = (count: number, text: (index: number) => string): string =>
	Array.from({ length: count }, (_, index) => text(index)).join(' ');

const nested = (levels: number): string => `${'{ a '.repeat(levels)}${'}'.repeat(levels)}`;

/** Documents at a limit and beyond it. Some of their fields do not exist, which is found later. */
const documents: readonly (readonly [string, (count: number) => string, number])[] = [
	['characters', (count) => `{ __typename }${' '.repeat(count - 14)}`, 32_768],
	['lines', (count) => `${'\n'.repeat(count - 1)}{ __typename }`, 4_000],
	['tokens', (count) => `{ a(b: [${many(count - 9, () => '1')}]) }`, 4_000],
	[
		'levels of brackets',
		(count) => `{ a(b: ${'['.repeat(count - 2)}${']'.repeat(count - 2)}) }`,
		50,
	],
];

test('a document beyond a limit is rejected, and one at the limit is not', async () => {
	for (const [what, document, max] of documents) {
		const fine = await ask(gateway, document(max));
		assert.ok(
			fine.errors?.every(({ extensions }) => extensions.code === 'FLOTILLA_REQUEST_MALFORMED') ??
				true,
			`${max} ${what}: ${fine.errors?.[0]?.message}`,
		);
		const { errors } = await ask(gateway, document(max + 1));
		assert.equal(errors?.[0]?.extensions.code, 'FLOTILLA_QUERY_TOO_LARGE', `${max + 1} ${what}`);
		assert.match(errors[0].message, new RegExp(`${what}; the limit is ${max}`));
	}
});

test('a wide or deep document passes if it is cheap', async () => {
	const fields = many(60, (index) => `a${index}: probeFind(id: "${index}") { subject }`);
	const { data, errors } = await ask(gateway, `{ ${fields} }`);
	assert.deepEqual([Object.keys(data ?? {}).length, errors], [60, undefined]);
	const deep = await ask(gateway, nested(40));
	assert.equal(deep.errors?.[0]?.extensions.code, 'FLOTILLA_REQUEST_MALFORMED');
	gateway.handlers.ran.length = 0;
});

test('a variable counts each time that it is used', async () => {
	const text = 'x'.repeat(20_000);
	for (const [standard, variables] of [
		['', { v: text }],
		[`= "${text}"`, {}],
	] as const) {
		const codeOf = async (uses: number) => {
			const query = `query ($v: String! ${standard}) { ...f }
				fragment f on Query { probeFind(id: $v, tag: [${many(uses - 1, () => '$v')}]) { subject } }`;
			return (await ask(gateway, query, { variables })).errors?.[0]?.extensions.code;
		};
		assert.equal(await codeOf(400), 'FLOTILLA_INPUT_INVALID');
		assert.equal(await codeOf(500), 'FLOTILLA_QUERY_TOO_LARGE');
	}
});

test('the errors of a wrong variable are few, and do not each repeat all of it', async () => {
	const query =
		'mutation ($v: [ProbeWritePartsInput!]) { probeWrite(name: "a", parts: $v) { input } }';
	const v = [Object.fromEntries(Array.from({ length: 5_000 }, (_, index) => [`k${index}`, 1]))];
	const { errors = [] } = await ask(gateway, query, { variables: { v } });
	assert.match(errors[0]?.message ?? '', /required field "sku"/);
	assert.ok(JSON.stringify(errors).length < 5_000);
});

test('the query by which tools read the schema is not too large', async () => {
	const { data } = await ask(gateway, getIntrospectionQuery({ inputValueDeprecation: true }));
	assert.deepEqual(Object.keys(data ?? {}), ['__schema']);
});

/** Small documents that cost a server without limits seconds, or its stack. */
const attacks: readonly (readonly [string, string])[] = [
	['5,000 aliases', `{ ${many(5_000, (index) => `a${index}: __typename`)} }`],
	['5,000 short aliases', `{ ${many(5_000, () => 'a:b')} }`],
	['the same field 1,900 times', `{ ${many(1_900, () => 'probeBroken')} }`],
	['deep fields', nested(2_000)],
	['deep lists', `{ probeFind(id: ${'['.repeat(3_990)}`],
	[
		'fragments that double each time',
		`{ ...f0 } ${many(200, (index) => `fragment f${index} on Query { ...f${index + 1} ...f${index + 1} }`)}`,
	],
	['a fragment that contains itself', '{ ...f } fragment f on Query { ...f a { ...f } }'],
	[
		'the same fields in 330 fragments',
		`{ ${many(330, (index) => `...f${index}`)} } ${many(330, (index) => `fragment f${index} on Query { a }`)}`,
	],
	[
		'the schema in circles',
		`{ __schema { types { ${'fields { type { '.repeat(20)} name ${'} }'.repeat(20)} } } }`,
	],
	[
		'fragments that all contain each other',
		`{ __schema { ...f0 } } ${many(12, (index) => `fragment f${index} on __Schema { ${many(12, (other) => `...f${other}`)} }`)}`,
	],
	['the same field in 600 inline fragments', `{ ${many(600, () => '... { a }')} }`],
	['the same field as often as its cost allows', `{ a { ${many(400, () => 'probeBroken')} } b }`],
	[
		'thousands of conflicts after many lines',
		`${'\n'.repeat(3_900)}{ a { ${many(100, () => 'x: b')} } a { ${many(100, () => 'x: c')} } }`.replaceAll(
			'a {',
			'__schema {',
		),
	],
	['many mistakes', `{ a { ${many(900, (index) => `probeFin${index}`)} } }`],
];

test('small documents cannot keep the gateway busy', async () => {
	await ask(gateway, '{ __typename }');
	for (const [name, query] of attacks) {
		const before = process.cpuUsage();
		const response = await post(gateway, { query });
		const { errors = [] } = (await response.json()) as Awaited<ReturnType<typeof ask>>;
		const { user, system } = process.cpuUsage(before);
		assert.ok(errors.length > 0, name);
		assert.ok(
			errors.every(({ extensions }) => extensions.effect === 'none'),
			`${name}: ${JSON.stringify(errors[0])}`,
		);
		if (process.env.SHOW)
			console.log(name, (user + system) / 1_000, errors.length, errors[0]?.message);
		assert.ok(user + system < 500_000, `${name}: ${(user + system) / 1_000} ms`);
	}
	assert.deepEqual(gateway.handlers.ran, []);
});
