import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meshLimits } from '../limits.ts';
import { newAuthority, newPrivateKey, publicKeyOf, signLeaf } from './certificates.ts';
import { PrincipalTokens } from './principal-tokens.ts';
import { TrustStore } from './trust-store.ts';

const domain = 'shop.internal';
const startMs = 1_800_000_000_000;
const ada = { subject: 'ada', issuer: 'shop', scopes: ['user'] };

/** Signs a token with a certificate that lasts `lifeMs`, and verifies it once, so that the cache has it. */
function cachedToken(lifeMs: number) {
	const authority = newAuthority(domain, startMs);
	const privateKey = newPrivateKey();
	const names = { uris: [`spiffe://${domain}/gateway`], dnsNames: [`gateway.${domain}`] };
	const subject = { publicKey: publicKeyOf(privateKey), ...names, nowMs: startMs, lifeMs };
	let nowMs = startMs;
	const trust = new TrustStore(domain, { wallMs: () => nowMs });
	trust.trustOnly([authority.certificate]);
	const tokens = new PrincipalTokens(trust);
	const token = tokens.sign(ada, { certificate: signLeaf(authority, subject), privateKey }, nowMs);
	const provesAfter = (passedMs: number): boolean => {
		nowMs = startMs + passedMs;
		return tokens.proves(token, ada, nowMs);
	};
	assert.ok(provesAfter(0));
	return { trust, provesAfter };
}

test('a cached token ends with its own life, with its certificate, and with its authority', () => {
	assert.ok(!cachedToken(3_600_000).provesAfter(meshLimits.principalTokenMs));
	assert.ok(!cachedToken(1_000).provesAfter(1_000));
	const { trust, provesAfter } = cachedToken(3_600_000);
	trust.trustOnly([newAuthority(domain, startMs).certificate]);
	assert.ok(!provesAfter(0));
});
