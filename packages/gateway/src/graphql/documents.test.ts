import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildSchema } from 'graphql';
import { fixedLimits } from '../limits.ts';
import { Documents } from './documents.ts';
import { RequestCost } from './request-cost.ts';

test('a document is validated once while it is in use, and not kept forever', () => {
	const documents = new Documents(buildSchema('type Query { a: Int }'), { introspection: true });
	const prepare = (text: string) =>
		documents.prepare(text, new RequestCost(Infinity, () => undefined));
	const used = prepare('{ a }');
	const unused = prepare('{ a a }');
	const padding = ' '.repeat(10_000);
	for (let index = 0; index < fixedLimits.graphqlKeptSize / padding.length; index++) {
		prepare(`{ a } #${index}${padding}`);
		assert.equal(prepare('{ a }'), used);
	}
	assert.notEqual(prepare('{ a a }'), unused);
});
