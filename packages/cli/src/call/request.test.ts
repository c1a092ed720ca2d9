import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DescribedOperation, operationsOf } from './openapi-operations.ts';
import { requestOf } from './request.ts';

const rename: DescribedOperation = {
	id: 'orders.rename',
	method: 'PUT',
	path: '/v1/orders/{id}/names/{kind}',
	pathFields: ['id', 'kind'],
	kind: 'command',
	queryNames: new Map(),
	headerNames: new Map(),
	constantHeaders: {},
	bodyField: undefined,
	tokenSource: { scheme: 'Bearer' },
	hasBody: true,
	takesIdempotencyKey: true,
};
const list: DescribedOperation = {
	...rename,
	id: 'orders.list',
	method: 'GET',
	path: '/v1/orders',
	pathFields: [],
	queryNames: new Map(['tag', 'limit', 'open'].map((name) => [name, name])),
	hasBody: false,
	takesIdempotencyKey: false,
};
const options = { url: 'http://h', token: undefined, idempotencyKey: undefined };

test('fields go into the path and the body, encoded', () => {
	const input = { id: 'a/b ?', kind: 7, name: 'x', list: [1] };
	const request = requestOf(rename, input, { ...options, token: 't', idempotencyKey: 'k' });
	assert.equal(request.url, 'http://h/v1/orders/a%2Fb%20%3F/names/7');
	assert.equal(request.method, 'PUT');
	assert.deepEqual(JSON.parse(request.body ?? ''), { name: 'x', list: [1] });
	assert.equal(request.headers.authorization, 'Bearer t');
	assert.equal(request.headers['idempotency-key'], 'k');
	assert.equal(request.headers['content-type'], 'application/json');
});

test('a version goes into If-Match', () => {
	const input = { id: 'a', kind: 'b', name: 'x', version: 7 };
	const request = requestOf(
		{ ...rename, headerNames: new Map([['version', 'If-Match']]) },
		input,
		options,
	);
	assert.equal(request.headers['if-match'], '"7"');
	assert.deepEqual(JSON.parse(request.body ?? ''), { name: 'x' });
});

test('fields go into the query, lists as often as they have values', () => {
	const request = requestOf(list, { tag: ['a&b', 'c'], limit: 5, open: true }, options);
	assert.equal(request.url, 'http://h/v1/orders?tag=a%26b&tag=c&limit=5&open=true');
	assert.equal(request.body, undefined);
	assert.equal(requestOf(list, {}, options).url, 'http://h/v1/orders');
});

test('what has no place, or would change the path, is rejected', () => {
	const rejected = (operation: DescribedOperation, input: object, pattern: RegExp): void => {
		assert.throws(() => requestOf(operation, { ...input }, options), pattern);
	};
	rejected(list, { limits: 5, x: 1 }, /does not take 'limits', 'x'\. It takes: tag, limit, open/);
	rejected({ ...list, queryNames: new Map() }, { a: 1 }, /It takes nothing/);
	rejected(rename, { id: 'a' }, /lacks 'kind'/);
	for (const id of ['', '.', '..']) rejected(rename, { id, kind: 'a' }, /cannot be/);
	rejected(rename, { id: {}, kind: 'a' }, /must be a string, a number or a boolean/);
	rejected(list, { tag: [[]] }, /must be a string, a number or a boolean/);
	// Inherited members are not fields of the input.
	rejected({ ...rename, path: '/{toString}', pathFields: ['toString'] }, {}, /lacks 'toString'/);
});

test('the document of a gateway specifies where each field goes', () => {
	const parameter = (name: string, place: string) => ({
		name,
		in: place,
		required: true,
		schema: {},
	});
	const find = {
		operationId: 'a.get',
		tags: ['a'],
		summary: 'Get',
		security: [],
		parameters: [
			parameter('id', 'path'),
			parameter('Prefer', 'header'),
			parameter('Idempotency-Key', 'header'),
			{ ...parameter('If-Match', 'header'), 'x-field': 'version' },
			parameter('q', 'query'),
		],
		responses: {},
	};
	const document = {
		openapi: '3.1.0',
		info: { title: 'A', version: '1' },
		tags: [{ name: 'a' }],
		paths: { '/a/{id}': { get: find } },
	};
	const operations = operationsOf(document, 'http://h');
	assert.deepEqual(operations, [
		{
			id: 'a.get',
			method: 'GET',
			path: '/a/{id}',
			pathFields: ['id'],
			queryNames: new Map([['q', 'q']]),
			hasBody: false,
			headerNames: new Map([['version', 'If-Match']]),
			kind: 'query',
			constantHeaders: {},
			bodyField: undefined,
			tokenSource: { scheme: 'Bearer' },
			takesIdempotencyKey: true,
		},
	]);
	for (const wrong of [undefined, null, [], 'text', { openapi: '3.1.0' }, { paths: {} }]) {
		assert.throws(() => operationsOf(wrong, 'http://h'), /did not return an OpenAPI document/);
	}
});
