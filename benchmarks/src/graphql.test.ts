import assert from 'node:assert/strict';
import { test } from 'node:test';
import { graphqlSubject } from './graphql/graphql-subject.ts';

test('the gateway answers the documents of the benchmark, and refuses wrong variables', async () => {
	const server = import.meta.resolve('./gateway/flotilla.ts');
	const subject = await graphqlSubject({ server, field: 'quotesQuote' });
	try {
		const answer = await subject.operate(7);
		assert.ok(subject.isRight(7, answer));
		assert.ok(!subject.isRight(8, answer));
		await subject.prove?.();
		assert.equal(await subject.handlerRuns(), 2);
	} finally {
		await subject.close?.();
	}
});
