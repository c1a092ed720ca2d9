// An imported contract accepts and reveals no more than its document, and documents of the shape of Stripe's import whole.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { externalApi } from '@flotilla/gateway/external';
import { app, type Contract, contract, service } from 'flotilla';
import { openApp } from '../gateway/testing-library.ts';
import { httpServer } from './testing-peers.ts';
import { fileNamed, forwarding, openProject } from './testing-project.ts';

const project = openProject();
after(() => project[Symbol.dispose]());
const FORM = 'application/x-www-form-urlencoded';
const string = { type: 'string' };
const integer = { type: 'integer' };
const done = { 204: {} };
const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });
const content = (schema: unknown, type = 'application/json') => ({
	content: { [type]: { schema } },
});
const body = (schema: unknown, type?: string) => ({ required: true, ...content(schema, type) });

let documents = 0;
function importing(paths: object, rest: object = {}) {
	const document = { openapi: '3.1.0', security: [{}], paths, ...rest };
	return project.import(
		`api-${documents++}.ts`,
		project.write('api.json', JSON.stringify(document)),
	);
}

/** Serves a contract whose handlers all call one function. */
function serving(served: Contract, handle: (input: unknown) => unknown, scopes: string[] = []) {
	const handlers = (kind: string, handler: typeof handle) =>
		Object.fromEntries(
			[...served.operations.values()]
				.filter((one) => one.kind === kind)
				.map(({ name }) => [name, handler]),
		);
	const implementation = service(served, { migrations: [] }, ({ tx }) => ({
		queries: handlers('query', handle),
		commands: handlers('command', (input) => tx(() => handle(input))),
	}));
	return openApp(app('api', [implementation]), {
		auth: async () => ({ subject: 'ada', issuer: 'test', scopes }),
	});
}

const ab = { properties: { a: integer, b: integer } };
const conditional = JSON.parse('{"if":{"required":["a"]},"then":{"required":["b"]}}');
/** A schema, a value that it accepts, and values that it rejects. */
const rules: readonly (readonly [object, unknown, ...unknown[]])[] = [
	[{ ...integer, enum: [1, 2, 50], maximum: 10 }, 2, 50],
	[{ ...string, enum: ['a', 'bb', 'C', 1], maxLength: 1, pattern: '^[a-z]' }, 'a', 'bb', 'C', 1],
	[{ enum: [2, 3, 4], multipleOf: 2, exclusiveMinimum: 2 }, 4, 2, 3],
	[{ enum: [1, 2], const: 1 }, 1, 2],
	[{ ...string, enum: [1, 2] }, 1, 3],
	[{ enum: [{ a: 1, b: 2 }, [1]] }, { b: 2, a: 1 }, { a: 2 }, [2]],
	[
		{ type: 'array', uniqueItems: true },
		[1, 2],
		[1, 1],
		[
			{ a: 1, b: 2 },
			{ b: 2, a: 1 },
		],
	],
	[{ type: 'array', contains: { minimum: 5 }, maxContains: 1 }, [1, 5], [1], [5, 6], [5, 'a']],
	[{ prefixItems: [string], minItems: 2, maxItems: 3 }, ['a', 1], ['a'], ['a', 1, 2, 3]],
	[{ prefixItems: [string], unevaluatedItems: false }, ['a'], ['a', 1]],
	[{ type: 'object', minProperties: 1, maxProperties: 2 }, { a: 1 }, {}, { a: 1, b: 2, c: 3 }],
	[{ ...string, not: { enum: ['root'] } }, 'ada', 'root'],
	[{ ...ab, not: { required: ['a', 'b'] } }, { a: 1 }, { a: 1, b: 2 }],
	[{ ...ab, ...conditional }, { b: 1 }, { a: 1 }],
	[
		{ allOf: [ab, conditional, { ...conditional, if: { maxProperties: 0 } }] },
		{ b: 1 },
		{ a: 1 },
		{},
	],
	[{ ...ab, dependentRequired: { a: ['b'] } }, { a: 1, b: 2 }, { a: 1 }],
	[
		{ ...ab, dependentSchemas: { a: { properties: { b: { minimum: 5 } } } } },
		{ b: 1 },
		{ a: 1, b: 1 },
	],
	[{ ...ab, anyOf: [{ required: ['a'] }, { required: ['b'] }] }, { a: 1, b: 2 }, {}],
	[{ ...ab, oneOf: [{ required: ['a'] }, { required: ['b'] }] }, { a: 1 }, {}, { a: 1, b: 2 }],
	[
		{
			oneOf: [
				{ ...ab, required: ['a'] },
				{ ...ab, required: ['b'] },
			],
		},
		{ a: 1 },
		{ a: 1, b: 2 },
	],
	[{ ...integer, oneOf: [{ multipleOf: 3 }, { multipleOf: 5 }] }, 3, 15, 7],
	[
		{ patternProperties: { '^x': integer }, additionalProperties: false },
		{ x1: 1 },
		{ x1: 'a' },
		{ y: 1 },
	],
	[
		{ properties: { a: {} }, additionalProperties: true, propertyNames: { maxLength: 1 } },
		{ b: 1 },
		{ bb: 1 },
	],
	[{ allOf: [ab], unevaluatedProperties: string }, { a: 1, c: 'c' }, { c: 1 }],
	[{ required: ['a'], additionalProperties: integer }, { a: 1 }, {}, { a: 'a' }],
	[{ required: ['a'] }, { a: null }, {}],
	[{ allOf: [{ pattern: '^a' }, { pattern: 'z$' }] }, 'az', 'a', 'z'],
	[
		{
			allOf: [
				{ type: 'number', multipleOf: 2 },
				{ ...integer, multipleOf: 3 },
			],
		},
		6,
		2,
		3,
	],
	[{ ...string, format: 'date', pattern: '^2' }, '2026-01-01', '2', '1999-01-01'],
	[{ ...string, format: 'email' }, 'ü@localhost', 'ada'],
	[{ ...string, format: 'uri' }, 'urn:a', 'no uri'],
	[{ ...string, pattern: '^.{2}$' }, '😀😀', '😀'],
	[{ properties: { valueOf: integer } }, {}, { valueOf: 'a' }],
];

test('a request must obey each rule of its schema, named or not, also beside parameters', async () => {
	const id = { name: 'id', in: 'path', schema: string };
	const post = (schema: object, parameters: object[] = []) => ({
		post: { parameters, requestBody: body(schema), responses: done },
	});
	const paths = rules.flatMap(([schema], index) => [
		[`/inline/${index}`, post({ required: ['value'], properties: { value: schema } })],
		[`/named/${index}/{id}`, post(ref(`S${index}`), [id])],
	]);
	const schemas = Object.fromEntries(rules.map(([schema], index) => [`S${index}`, schema]));
	const { contract: Api } = await importing(Object.fromEntries(paths), { components: { schemas } });
	await using opened = await serving(Api, () => {});
	for (const [index, [schema, ...values]] of rules.entries()) {
		for (const [at, value] of values.entries()) {
			const whole = new Blob([JSON.stringify(value)], { type: 'application/json' });
			const responses = [
				await opened.send(`POST /inline/${index}`, { value }),
				await opened.send(`POST /named/${index}/7`, whole),
			];
			assert.deepEqual(
				responses.map(({ status }) => status),
				at === 0 ? [204, 204] : [422, 422],
				JSON.stringify([schema, value]),
			);
		}
	}
});

test('an operation whose request cannot be checked, or would lose a parameter, is left out', async () => {
	const object = { type: 'object' };
	const requests = [
		{ requestBody: body({ ...string, pattern: '\\Aa' }) },
		{ requestBody: body({ type: 'file' }) },
		{ requestBody: body({ $dynamicRef: '#a' }) },
		{ requestBody: body({ patternProperties: { a: { readOnly: true } } }) },
		{ parameters: [{ name: 'scope', in: 'cookie', schema: string }] },
		{ parameters: [{ name: 'filter', in: 'query', schema: object }] },
		{ parameters: [{ name: 'filter', in: 'header', schema: object }] },
		{
			parameters: [
				{ name: 'size', in: 'query', required: true, schema: { enum: [7], maximum: 5 } },
			],
		},
		{
			responses: {
				200: content({ additionalProperties: { writeOnly: true }, properties: { a: {} } }),
			},
		},
	];
	const paths = requests.map((request, index) => [
		`/${index}`,
		{ delete: { responses: done, ...request } },
	]);
	const imported = await importing({
		...Object.fromEntries(paths),
		'/ok': { get: { operationId: 'ok', responses: done } },
	});
	assert.deepEqual([...imported.contract.operations.keys()], ['ok']);
});

test('each style of a parameter reaches the handler, and is checked', async () => {
	const list = { type: 'array', items: { ...integer, maximum: 9 } };
	const owner = { properties: { owner: { ...string, maxLength: 3, readOnly: true } } };
	const parameters = [
		{ name: 'filter', in: 'query', style: 'deepObject', schema: owner },
		{ name: 'flat', in: 'query', schema: owner },
		{ name: 'ids', in: 'query', explode: false, schema: list },
		{ name: 'json', in: 'query', ...content(list) },
	];
	const imported = await importing({
		'/notes': { delete: { parameters, responses: { 200: content({}) } } },
	});
	await using opened = await serving(imported.contract, (input) => input);
	const { json } = await opened.send('DELETE /notes?filter[owner]=ada&owner=bob&ids=1,2&json=[3]');
	assert.deepEqual(json, { filter: { owner: 'ada' }, owner: 'bob', ids: '1,2', json: '[3]' });
	for (const query of ['filter[owner]=long', 'filter=ada', 'owner=long', 'ids=1,10', 'json=[10]'])
		assert.equal((await opened.send(`DELETE /notes?${query}`)).status, 422, query);
});

test('no readOnly field reaches a handler, and no writeOnly field a caller', async () => {
	const fields = {
		name: string,
		isAdmin: { type: 'boolean', readOnly: true },
		password: ref('Password'),
	};
	const User = { required: Object.keys(fields), properties: { ...fields, friend: ref('User') } };
	const user = { name: 'Ada', isAdmin: true, password: 'secret' };
	const other = { properties: { other: string } };
	const shapes: readonly (readonly [object, unknown])[] = [
		[ref('User'), { ...user, friend: user }],
		[{ type: 'array', items: ref('User') }, [user]],
		[{ additionalProperties: ref('User') }, { a: user }],
		[{ allOf: [ref('User'), other] }, user],
		[{ properties: { ...fields, theme: { default: 'dark' } } }, user],
		[{ properties: fields, additionalProperties: true }, user],
		[{ anyOf: [other, ref('User')] }, user],
		[{ anyOf: [other, { properties: { a: ref('User') } }] }, { a: user }],
		[{ anyOf: [{ properties: { a: other } }, { properties: { a: ref('User') } }] }, { a: user }],
		[
			{ properties: { password: { type: 'array', items: ref('Password') } } },
			{ password: ['secret'] },
		],
		[ref('Base'), { ...user, kind: 'Heir' }],
	];
	const paths = shapes.map(([schema], index) => [
		`/${index}`,
		{
			post: { requestBody: body(schema), responses: done },
			get: { responses: { 200: content(schema) } },
		},
	]);
	const schemas = {
		User,
		Password: { ...string, writeOnly: true },
		Base: { properties: { kind: string }, discriminator: { propertyName: 'kind' } },
		Heir: { allOf: [ref('Base'), { properties: fields }] },
	};
	const imported = await importing(Object.fromEntries(paths), { components: { schemas } });
	assert.equal(imported.contract.operations.size, 2 * shapes.length);
	const inputs: unknown[] = [];
	let output: unknown;
	await using opened = await serving(imported.contract, (input) =>
		input === undefined ? output : void inputs.push(input),
	);
	const without = (name: string, value: unknown) =>
		JSON.parse(JSON.stringify(value, (key, one) => (key === name ? undefined : one)));
	for (const [index, [, value]] of shapes.entries()) {
		await opened.send(`POST /${index}`, value as object);
		assert.equal(
			(await opened.send(`POST /${index}`, without('isAdmin', value))).status,
			204,
			`${index}`,
		);
		assert.match(JSON.stringify(inputs.at(-1)), /secret/);
		output = value;
		assert.doesNotMatch((await opened.send(`GET /${index}`)).text, /secret/, `${index}`);
		output = without('password', value);
		assert.partialDeepStrictEqual((await opened.send(`GET /${index}`)).json, output, `${index}`);
	}
	assert.doesNotMatch(JSON.stringify(inputs), /isAdmin/);
});

test('an operation needs all scopes of its document, and none is public unless someone says so', async () => {
	const securities = {
		both: [{ oauth: ['read', 'write'] }],
		either: [{ oauth: ['write'] }, { oauth: ['admin', 'read'] }],
		withKey: [{ oauth: ['read'], key: [] }],
		ofStaff: [{ staff: ['read'] }],
		named: [{ oauth: ['public'] }],
		silent: undefined,
	};
	const paths = Object.entries(securities).map(([name, security]) => [
		`/${name}`,
		{ get: { operationId: name, security, responses: done } },
	]);
	const imported = await importing(Object.fromEntries(paths), { security: undefined });
	await using opened = await serving(imported.contract, () => {}, ['read', 'user']);
	for (const name of Object.keys(securities))
		assert.equal(
			(await opened.send(`GET /${name}`, undefined, { authorization: 'Bearer a' })).status,
			403,
			name,
		);
	assert.match(imported.contract.operations.get('both')?.auth ?? '', /\bread write$/);
	const ofProto = await project.import('kinds.ts', fileNamed('kinds.proto'));
	for (const { auth } of ofProto.contract.operations.values()) assert.equal(auth, 'unassigned');
});

test('an id that spells another route of the document is rejected', async () => {
	const parameters = [{ name: 'id', in: 'path', schema: string }];
	const imported = await importing({
		'/files/{id}': { delete: { operationId: 'remove', parameters, responses: done } },
		'/files/all': { delete: { responses: done } },
		'/files/{id}.zip': { delete: { parameters, responses: done } },
	});
	await using _ = await serving(imported.contract, () => {});
	const { input } = imported.contract.operations.get('remove') ?? {};
	assert.deepEqual(
		['all', 'a.zip', 'tall'].map((id) => 'value' in (input?.check({ id }) ?? {})),
		[false, false, true],
	);
});

test('a served command is deduplicated by the header of its document', async () => {
	const parameters = [{ name: 'X-Idempotency-Key', in: 'header', schema: string }];
	const imported = await importing({
		'/pay': { post: { parameters, responses: { 200: content(integer) } } },
	});
	let payments = 0;
	await using opened = await serving(imported.contract, () => ++payments);
	const pay = async (name: string, key: string) =>
		(await opened.send('POST /pay', undefined, { [name]: key })).text;
	assert.deepEqual(
		[
			await pay('x-idempotency-key', 'a'),
			await pay('x-idempotency-key', 'a'),
			await pay('idempotency-key', 'a'),
			await pay('x-idempotency-key', 'b'),
		],
		['1', '1', '1', '2'],
	);
});

test('an operation may repeat the server of its document with a scheme', async () => {
	const at = (url: string, operationId: string) => ({
		get: { operationId, servers: [{ url }], responses: done },
	});
	const imported = await importing(
		{ '/a': at('https://api.example', 'same'), '/b': at('https://files.example', 'other') },
		{ servers: [{ url: '//api.example' }] },
	);
	assert.deepEqual([...imported.contract.operations.keys()], ['same']);
});

test('a field `__proto__` of a message is listed', async () => {
	const text =
		'syntax = "proto3"; message M { string a = 1; string __proto__ = 2; } service S { rpc F(M) returns (M); }';
	const { notes } = await project.import('odd.ts', project.write('odd.proto', text));
	assert.match(notes, /`__proto__` is left out.*odd\.proto/);
});

/** Serves a contract whose calls go on to a server that records them. */
async function forwarded(Api: Contract, response: string) {
	const stack = new AsyncDisposableStack();
	const { url, requests } = stack.use(await httpServer((one) => one.end(response)));
	const Behind = contract('behind', Api.definition);
	const { send } = stack.use(
		await openApp(app('api', [forwarding(Api, Behind, () => {}), externalApi(Behind, { url })])),
	);
	return { send, requests, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

test('a PATCH has no defaults and its own media type, while a POST of the same schema keeps them', async () => {
	const User = {
		properties: {
			name: string,
			status: { default: 'active' },
			home: { properties: { land: { default: 'de' } } },
		},
	};
	const types = ['json-patch', 'merge-patch'].map((one) => [
		`application/${one}+json`,
		{ schema: ref('User') },
	]);
	const imported = await importing(
		{
			'/user': {
				patch: { requestBody: { content: Object.fromEntries(types) }, responses: done },
				post: { requestBody: body(ref('User')), responses: done },
			},
		},
		{ components: { schemas: { User } } },
	);
	await using opened = await forwarded(imported.contract, '');
	for (const method of ['PATCH', 'POST']) await opened.send(`${method} /user`, { home: {} });
	assert.deepEqual(
		opened.requests.map(({ headers, body: sent }) => [headers['content-type'], sent]),
		[
			['application/merge-patch+json', '{"home":{}}'],
			['application/json', '{"status":"active","home":{"land":"de"}}'],
		],
	);
});

test("a document of the shape of Stripe's imports whole, and its graph is converted once", async () => {
	const SIZE = 40;
	const names = Array.from({ length: SIZE }, (_, index) => `thing${index}`);
	const expandable = (index: number) => ({
		nullable: true,
		anyOf: [string, ref(`thing${index % SIZE}`)],
	});
	const schemas = names.map((name, index) => [
		name,
		{
			required: ['id'],
			properties: { id: string, next: expandable(index + 1), far: expandable(index * 7) },
		},
	]);
	const deep = { style: 'deepObject', explode: true };
	const form = (properties: object) => ({
		content: {
			[FORM]: {
				schema: { type: 'object', properties, additionalProperties: false },
				encoding: Object.fromEntries(Object.keys(properties).map((name) => [name, deep])),
			},
		},
	});
	const items = { type: 'array', items: { properties: { price: string, quantity: integer } } };
	const paths = names.map((name) => {
		const responses = { 200: content(ref(name)) };
		const parameters = [
			{
				name: 'created',
				in: 'query',
				...deep,
				schema: { anyOf: [{ properties: { gt: integer } }, integer] },
			},
			{ name: 'expand', in: 'query', ...deep, schema: { type: 'array', items: string } },
		];
		const fields = {
			id: string,
			items,
			metadata: { anyOf: [{ additionalProperties: string }, { enum: [''] }] },
		};
		const item = {
			get: { parameters, requestBody: form({}), responses },
			post: { requestBody: form(fields), responses },
		};
		return [`/${name}/{id}`, { parameters: [{ name: 'id', in: 'path', schema: string }], ...item }];
	});
	const imported = await importing(Object.fromEntries(paths), {
		components: { schemas: Object.fromEntries(schemas) },
	});
	const outputs = [...imported.contract.operations.values()].map(
		({ output }) => output?.json.$defs as object,
	);
	assert.equal(outputs.length, 2 * SIZE);
	assert.equal(new Set(outputs.flatMap(Object.values)).size, SIZE);
	await using opened = await forwarded(imported.contract, '{"id":"a","next":{"id":"b"}}');
	const query = 'created[gt]=7&expand[0]=next';
	const fields = 'id=b&items[0][price]=p&items[0][quantity]=2&metadata[order]=7';
	assert.deepEqual((await opened.send(`GET /thing0/a?${query}`)).json, {
		id: 'a',
		next: { id: 'b' },
	});
	await opened.send('POST /thing0/a', new URLSearchParams(fields));
	assert.deepEqual(
		opened.requests.map(({ line, body: sent }) => decodeURIComponent(`${line} ${sent}`)),
		[`GET /thing0/a?${query} `, `POST /thing0/a ${fields}`],
	);
});

test('all these modules compile', () => project.compile());
