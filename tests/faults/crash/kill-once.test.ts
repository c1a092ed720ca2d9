// The smallest kill test, for `npm test`. The other two kill more often, and at more moments.
import { test } from 'node:test';
import { killTest } from './kill-test.ts';

test('the shop keeps every acknowledged order when it is killed inside a commit', async (t) => {
	const kills = { anywhere: 0, 'inside COMMIT': 1, 'while starting': 0 };
	t.diagnostic(await killTest({ seed: 1, orders: 60, connections: 8, kills }));
});
