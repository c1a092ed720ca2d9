import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Operation, Parameter } from '../../document/api.ts';
import type { Json } from '../../document/json.ts';
import { curlLine, flotillaLine } from './command-lines.ts';
import { type Inputs, inputOf, problemsOf, requestOf } from './request.ts';

function parameter(name: string, place: Parameter['place'], schema: Json): Parameter {
	return {
		name,
		place,
		schema,
		isRequired: place === 'path',
		description: '',
		example: undefined,
		field: undefined,
	};
}

const rename: Operation = {
	id: 'things.rename',
	kind: 'command',
	method: 'PUT',
	path: '/things/{id}',
	summary: 'Rename',
	scopes: ['user'],
	usesCookie: false,
	parameters: [
		parameter('id', 'path', { type: 'integer' }),
		parameter('tag', 'query', { type: 'array', items: { type: 'string' } }),
		parameter('Idempotency-Key', 'header', { type: 'string' }),
	],
	body: { isRequired: true, schema: {} },
	responses: [],
};

const filled: Inputs = {
	values: { 'path:id': '7', 'query:tag': 'a b\nc&d', 'header:Idempotency-Key': 'k 1' },
	body: '{ "name": "it\'s" }',
};

test('a request is made of what is filled in', () => {
	assert.deepEqual(requestOf(rename, filled, {}), {
		method: 'PUT',
		path: '/things/7?tag=a%20b&tag=c%26d',
		headers: { 'idempotency-key': 'k 1', 'content-type': 'application/json' },
		body: '{ "name": "it\'s" }',
	});
	const odd = { values: { 'path:id': 'a/b?' }, body: ' ' };
	const { path, body, headers } = requestOf(rename, odd, {});
	assert.equal(path, '/things/a%2Fb%3F');
	assert.deepEqual([body, headers], [undefined, {}]);
});

test('a value that cannot be sent is reported at its field', () => {
	assert.deepEqual([...problemsOf(rename, filled)], []);
	const values = { 'header:Idempotency-Key': 'a\nb' };
	const problems = problemsOf(rename, { values, body: '' });
	assert.deepEqual([...problems.keys()], ['path:id', 'header:Idempotency-Key', 'body']);
	// Browsers would resolve them, and call another operation than the displayed one.
	for (const id of ['.', '..']) {
		const dots = { ...filled, values: { ...filled.values, 'path:id': id } };
		assert.deepEqual([...problemsOf(rename, dots).keys()], ['path:id']);
		assert.match(requestOf(rename, dots, {}).path, /^\/things\/\{id\}/);
	}
	for (const [body, place] of [
		['{"a": }', /not valid JSON/],
		['{\n"a": 1,\n}', /line 3/],
		['nope', /not valid JSON/],
	] as const) {
		assert.match(problemsOf(rename, { ...filled, body }).get('body') ?? '', place);
	}
});

test('the line for curl is what any shell sends', () => {
	const origin = 'http://127.0.0.1:8080';
	const line = curlLine(requestOf(rename, filled, {}), origin, {
		tokenSource: { scheme: 'Bearer' },
		isStream: false,
	});
	assert.equal(
		line,
		`curl -X PUT 'http://127.0.0.1:8080/things/7?tag=a%20b&tag=c%26d' -H 'idempotency-key: k 1' ` +
			`-H 'content-type: application/json' -H "authorization: Bearer $TOKEN" ` +
			String.raw`-d '{"name":"it'\''s"}'`,
	);
	const watching = { ...rename, method: 'GET', path: '/watch', parameters: [], body: undefined };
	const watch = requestOf(watching, { values: {}, body: '' }, {});
	assert.equal(
		curlLine(watch, origin, { tokenSource: undefined, isStream: true }),
		'curl -N http://127.0.0.1:8080/watch',
	);
	assert.equal(
		curlLine({ ...watch, usesCookie: true }, origin, { tokenSource: undefined, isStream: false }),
		'curl http://127.0.0.1:8080/watch -b cookies.txt -c cookies.txt',
	);
});

test('the line for flotilla has the whole input, with numbers as numbers', () => {
	const input = inputOf(rename, filled, {});
	assert.deepEqual(input, { id: 7, tag: ['a b', 'c&d'], name: "it's" });
	assert.equal(
		flotillaLine(rename, input, { ...requestOf(rename, filled, {}), origin: 'http://[::1]:80' }),
		String.raw`npx flotilla call things.rename '{"id":7,"tag":["a b","c&d"],"name":"it'\''s"}' ` +
			`--url 'http://[::1]:80' --idempotency-key 'k 1' --token "$TOKEN"`,
	);
});
