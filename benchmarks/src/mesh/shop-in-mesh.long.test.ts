import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { shopInMesh } from './shop-in-mesh.ts';

const hasPython = spawnSync('python3', ['-c', 'import asyncio; asyncio.timeout']).status === 0;
const skip = !hasPython && 'there is no python3 from 3.11 on here';

test('only forbidden calls fail while the mesh of the shop changes its authority, is killed and loses a rule', {
	skip,
}, async (t) => {
	const { responded, forbidden, failures } = await shopInMesh({
		certificateSeconds: 60,
		outageMs: 3_000,
		delayMs: 400,
	});
	t.diagnostic(JSON.stringify({ responded, forbidden }));
	assert.deepEqual(failures, []);
	assert.ok(forbidden > 0 && Object.keys(responded).length === 4);
});
