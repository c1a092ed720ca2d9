import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeClaim, encodeClaim } from './lock-store.ts';

test('a claim is stored in the form that earlier releases read and write', () => {
	const stored = '{"name":"report","id":"1","instance":"a","lastsMs":3000,"holds":["0"]}';
	const claim = { name: 'report', id: '1', instance: 'a', ttlMs: 3_000, holds: ['0'] };
	assert.deepEqual(decodeClaim(stored), claim);
	assert.equal(encodeClaim(claim), stored);
});
