import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashesOf } from './hashes.ts';

const node24 = process.env.FLOTILLA_NODE_24;
const skip = node24 === undefined && 'FLOTILLA_NODE_24 is not set: run it with npm run test:all';

test('same seed, same trace: on Node 24', { skip }, () => {
	assert.equal(hashesOf(node24 ?? ''), hashesOf(process.execPath));
});
