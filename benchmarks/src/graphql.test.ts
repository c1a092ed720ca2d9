import assert from 'node:assert/strict';
import { test } from 'node:test';
import { graphqlSubject } from './graphql/graphql-subject.ts';

test('the gateway executes the documents of the benchmark, and rejects wrong variables', async () => {
	const server = import.meta.resolve('./gateway/flotilla.ts');
	const subject = await graphqlSubject({ server, field: 'quotesQuote' });
	try {
		const response = await subject.operate(7);
		assert.ok(subject.isRight(7, response));
		assert.ok(!subject.isRight(8, response));
		await subject.prove?.();
		assert.equal(await subject.handlerRuns(), 2);
	} finally {
		await subject.close?.();
	}
});
