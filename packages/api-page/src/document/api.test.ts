import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readApi, searched } from './api.ts';
import type { JsonObject } from './json.ts';

const responses = { 204: { description: 'Done.', headers: {} } };

const document: JsonObject = {
	openapi: '3.1.0',
	info: { title: 'Library', version: '2.1' },
	tags: [{ name: 'books', description: 'On paper.' }, { name: 'nobody' }, { name: 'doors' }],
	paths: {
		'/v1/books/{id}': {
			get: {
				operationId: 'books.find',
				tags: ['books'],
				summary: 'A book.',
				security: [{ bearer: ['reader'] }],
				parameters: [{ name: 'id', in: 'path', required: true, schema: { type: 'string' } }],
				responses: {
					200: {
						description: 'The result.',
						headers: { 'X-Request-Id': { $ref: '#/components/headers/RequestId' } },
						content: { 'application/json': { schema: { type: 'string' } } },
					},
				},
			},
		},
		'/v1/doors': {
			post: {
				operationId: 'doors.open',
				tags: ['doors'],
				summary: 'Open',
				security: [],
				parameters: [],
				requestBody: {
					required: true,
					content: { 'application/json': { schema: { type: 'object' } } },
				},
				responses,
			},
		},
	},
	components: { headers: { RequestId: { description: 'Identifies this request.' } } },
};

test('operations are found by tag, with what a caller has to know', () => {
	const { title, version, tags } = readApi(document);
	assert.deepEqual([title, version], ['Library', '2.1']);
	assert.deepEqual(
		tags.map(({ name, description }) => [name, description]),
		[
			['books', 'On paper.'],
			['doors', ''],
		],
	);
	const [find, open] = tags.flatMap(({ operations }) => operations);
	assert.deepEqual([find?.id, find?.method, find?.scopes], ['books.find', 'GET', ['reader']]);
	assert.deepEqual([open?.id, open?.method, open?.scopes], ['doors.open', 'POST', undefined]);
	assert.deepEqual(open?.body, { isRequired: true, schema: { type: 'object' } });
	assert.deepEqual(find?.responses, [
		{
			status: '200',
			description: 'The result.',
			headers: [{ name: 'X-Request-Id', description: 'Identifies this request.' }],
			mediaType: 'application/json',
			schema: { type: 'string' },
		},
	]);
});

test('a response that is not an OpenAPI document is rejected', () => {
	for (const other of [{}, { swagger: '2.0' }, { error: 'not found' }]) {
		assert.throws(() => readApi(other), /not an OpenAPI 3 document/);
	}
});

test('the search finds operations that contain every word', () => {
	const { tags } = readApi(document);
	const ids = (text: string): string[] =>
		searched(tags, text).flatMap(({ operations }) => operations.map(({ id }) => id));
	assert.equal(ids('').length, 2);
	assert.deepEqual(ids('BOOK a'), ['books.find']);
	assert.deepEqual(ids('get /v1/books'), ['books.find']);
	assert.deepEqual(ids('get nothing'), []);
});
