import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { nodeHost } from '../node/node-host.ts';
import { agreedVersion, proofOf } from './handshake.ts';

test('two sides agree on the highest version that both speak', () => {
	assert.equal(agreedVersion({ wire: 3, wireMin: 1 }, { wire: 2 }), 2);
	assert.equal(agreedVersion({ wire: 3, wireMin: 2 }, { wire: 5, wireMin: 1 }), 3);
	assert.equal(agreedVersion({ wire: 1 }, { wire: 4, wireMin: 1 }), 1);
	for (const [theirs, ours] of [
		[{ wire: 3, wireMin: 2 }, { wire: 1 }],
		[{ wire: 1 }, { wire: 3, wireMin: 2 }],
	] as const) {
		assert.throws(
			() => agreedVersion(theirs, ours),
			(error) =>
				isFlotillaError(error, 'FLOTILLA_CONNECTION_FAILED') &&
				/versions 2 to 3/.test(error.message),
		);
	}
});

test('a proof does not hold when somebody in the middle lowers the offered version', () => {
	const agreed = { offered: 2, wire: 1, server: 'a', client: 'b' };
	const { crypto } = nodeHost();
	const proof = proofOf('client', 'the fleet token', agreed, crypto);
	assert.notEqual(proofOf('client', 'the fleet token', { ...agreed, offered: 1 }, crypto), proof);
});
