import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { bearerToken, credentials, granting, type Verifier } from './verifier.ts';

const operator = { subject: 'op', issuer: 'local', scopes: ['admin'] };
const token = 'a-token-of-the-operator';
const all = { tenants: 'all', scopes: 'all' } as const;
const knows = bearerToken({ token, principal: operator });
const knowsNobody: Verifier = async () => undefined;
const broken: Verifier = async () => {
	throw new Error('connect ECONNREFUSED');
};

test('a token is known by itself or by its digest', async () => {
	const digest = createHash('sha256').update(token).digest('hex');
	for (const verify of [knows, bearerToken({ digest, principal: operator })]) {
		assert.deepEqual(await verify(token), operator);
		assert.equal(await verify(`${token}x`), undefined);
		assert.equal(await verify(''), undefined);
	}
});

test('a guessable token is rejected, and so is a malformed digest', () => {
	const rejected = { code: 'FLOTILLA_CONFIGURATION' };
	assert.throws(() => bearerToken({ token: 'short', principal: operator }), rejected);
	assert.throws(() => bearerToken({ digest: 'abcd', principal: operator }), rejected);
});

test('combined verifiers accept a token that one of them accepts, even if others fail', async () => {
	assert.deepEqual(await credentials(granting(all, knowsNobody), knows)(token), operator);
	assert.deepEqual(await credentials(granting(all, broken), knows)(token), operator);
	assert.equal(
		await credentials(granting(all, knowsNobody), knows)('another-token-altogether'),
		undefined,
	);
	await assert.rejects(
		credentials(granting(all, broken), knows)('another-token-altogether'),
		/ECONNREFUSED/,
	);
});
