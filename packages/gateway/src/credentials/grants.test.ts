import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { apiKeys } from './api-keys.ts';
import { clientCertificates } from './client-certificates.ts';
import type { Grants } from './grants.ts';
import { jwt } from './jwt.ts';
import { bearerToken, credentials, granting, type Verified, type Verifier } from './verifier.ts';

const issuer = 'https://login.example';
const { publicKey, privateKey } = await generateKeyPair('EdDSA');
const keys = async () => ({ keys: [await exportJWK(publicKey)] });

type Claims = Pick<Verified, 'tenant' | 'scopes'>;
const parsed = async (text: string): Promise<Verified> => ({
	subject: 'a',
	issuer,
	...JSON.parse(text),
});

function signed({ tenant, scopes }: Claims, expiry: string): Promise<string> {
	return new SignJWT({ iss: issuer, aud: 'notes', sub: 'a', tenant, scope: scopes })
		.setProtectedHeader({ alg: 'EdDSA' })
		.setExpirationTime(expiry)
		.sign(privateKey);
}

interface Kind {
	readonly create: (grants: Grants) => Verifier;
	readonly present: (verify: Verifier, claims: Claims) => Promise<Verified | undefined>;
}

const ofTokens = (grants: Grants) => jwt({ issuer, audience: 'notes', keys, ...grants });
const kinds: Readonly<Record<string, Kind>> = {
	tokens: {
		create: ofTokens,
		present: async (verify, claims) => verify(await signed(claims, '1m')),
	},
	'expired tokens': {
		create: ofTokens,
		present: async (verify, claims) => verify.expired?.(await signed(claims, '-1m')),
	},
	'API keys': {
		create: (grants) => apiKeys({ find: parsed, ...grants }),
		present: async (verify, claims) => verify.apiKey?.(JSON.stringify(claims)),
	},
	'your own': {
		create: (grants) => granting(grants as Required<Grants>, parsed),
		present: (verify, claims) => verify(JSON.stringify(claims)),
	},
};

const operator = bearerToken({
	token: 'the-token-of-an-operator',
	principal: { subject: 'operator', issuer: 'notes', scopes: ['operator'] },
});
const certificates = clientCertificates({ authority: 'clients.pem', scopes: {} });

for (const [name, { create, present }] of Object.entries(kinds)) {
	test(`a verifier of ${name} must state its tenants and scopes beside any other, and not alone`, () => {
		const all = { tenants: 'all', scopes: 'all' } as const;
		const others = [operator, certificates, ...Object.values(kinds).map((one) => one.create(all))];
		for (const other of others) {
			credentials(create(all), other);
			for (const [grants, message] of [
				[{}, /lacks `tenants` and `scopes`/],
				[{ tenants: [] }, /lacks `scopes`/],
				[{ scopes: [] }, /lacks `tenants`/],
			] as const) {
				const rejection = { code: 'FLOTILLA_CONFIGURATION', message };
				const alone = credentials(create(grants));
				assert.throws(() => credentials(create(grants), other), rejection);
				assert.throws(() => credentials(other, alone), rejection);
			}
		}
		assert.throws(() => create({ tenants: 'acme' as never }), /list of strings/);
		assert.throws(() => create({ tenants: [undefined as never] }), /list of strings/);
	});

	test(`a verifier of ${name} grants only what it has stated`, async () => {
		for (const [tenants, accepted] of [
			['all', ['acme', 'globex', undefined]],
			[['globex'], ['globex']],
			[
				['globex', null],
				['globex', undefined],
			],
			[[], [undefined]],
		] as const) {
			const verify = credentials(operator, create({ tenants, scopes: ['user'] }));
			const found = [];
			for (const tenant of ['acme', 'globex', undefined]) {
				const claims = { ...(tenant && { tenant }), scopes: ['operator', 'user'] };
				const principal = await present(verify, claims);
				if (principal !== undefined) found.push([principal.tenant, principal.scopes]);
			}
			assert.deepEqual(
				found,
				accepted.map((tenant) => [tenant, ['user']]),
			);
		}
	});
}

test('a plain function beside another verifier is rejected, with the remedy', () => {
	assert.throws(() => credentials(operator, parsed), /granting\(/);
});

test('a verifier of tokens needs an audience and an issuer, also with its own keys', () => {
	for (const missing of [undefined, '', []] as never[]) {
		assert.throws(() => jwt({ issuer, keys, audience: missing }), /needs your audience/);
		assert.throws(() => jwt({ issuer: missing, keys, audience: 'notes' }), /needs an issuer/);
	}
});
