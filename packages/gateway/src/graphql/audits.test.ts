import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverAudits } from 'graphql-http';
import { openTestGateway } from '../testing-gateway.ts';

test('the public audits of GraphQL over HTTP pass', async () => {
	await using gateway = await openTestGateway({ graphql: true });
	const audits = serverAudits({ url: `${gateway.gateway.url}/graphql`, fetchFn: fetch });
	assert.ok(audits.length > 60);
	for (const { name, fn } of audits) {
		const { status, ...result } = await fn();
		assert.equal(status, 'ok', `${name}: ${'reason' in result ? result.reason : ''}`);
	}
});
