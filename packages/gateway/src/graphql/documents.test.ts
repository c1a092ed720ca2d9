import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildSchema } from 'graphql';
import { fixedLimits } from '../limits.ts';
import { Documents } from './documents.ts';

test('a document is validated once while it is in use, and not kept forever', () => {
	const documents = new Documents(buildSchema('type Query { a: Int }'));
	const used = documents.prepare('{ a }');
	const unused = documents.prepare('{ a a }');
	const padding = ' '.repeat(10_000);
	for (let index = 0; index < fixedLimits.graphqlLengthKept / padding.length; index++) {
		documents.prepare(`{ a } #${index}${padding}`);
		assert.equal(documents.prepare('{ a }'), used);
	}
	assert.notEqual(documents.prepare('{ a a }'), unused);
});
