// The set-ups of docs/build/authentication.md, with model-written tokens in the shape of each provider.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { type JwtOptions, jwt } from './jwt.ts';

type Claims = Record<string, unknown>;

const issuer = 'https://login.example/';
const pair = await generateKeyPair('RS256');
const keys = [{ ...(await exportJWK(pair.publicKey)), kid: 'one' }];
const common = { issuer, keys: async () => ({ keys }), algorithms: ['RS256'] } as const;

async function holderOf(options: Omit<JwtOptions, 'issuer'>, claims: Claims) {
	const token = await new SignJWT({ iss: issuer, sub: 'ada', exp: 4e9, ...claims })
		.setProtectedHeader({ alg: 'RS256', kid: 'one', typ: 'JWT' })
		.sign(pair.privateKey);
	const verify = jwt({ ...common, ...options });
	const holder = (await verify(token)) ?? (await verify.expired?.(token));
	return holder && { tenant: holder.tenant, scopes: holder.scopes };
}

interface Provider {
	readonly options: Omit<JwtOptions, 'issuer'>;
	/** Those of a user of `acme` with the scope `user`. */
	readonly claims: Claims;
	/** Changes that make the token one for another client or purpose. */
	readonly foreign: readonly Claims[];
}

const entra: Provider['options'] = {
	audience: 'api-client-id',
	tenantClaim: 'tid',
	scopesOf: ({ scp, roles }: { scp?: string; roles?: string[] }) => scp ?? roles,
};

const providers: Readonly<Record<string, Provider>> = {
	Auth0: {
		options: {
			audience: 'https://api.shop.example',
			scopesClaim: 'permissions',
			tenantClaim: 'org_id',
		},
		claims: {
			aud: ['https://api.shop.example', `${issuer}userinfo`],
			azp: 'page',
			scope: 'openid',
			permissions: ['user'],
			org_id: 'acme',
		},
		foreign: [{ aud: 'page' }, { aud: undefined, azp: 'https://api.shop.example' }],
	},
	Cognito: {
		options: { audience: 'shop', claims: { token_use: 'access' }, scopesClaim: 'cognito:groups' },
		claims: { client_id: 'shop', token_use: 'access', 'cognito:groups': ['user'], tenant: 'acme' },
		foreign: [
			{ client_id: 'intranet' },
			{ client_id: undefined },
			{ aud: 'https://another.example' },
			{ aud: 'shop', token_use: 'id' },
			{ client_id: 'intranet', token_use: undefined },
			{ client_id: 'intranet', exp: 1 },
		],
	},
	'Entra, for a user': {
		options: entra,
		claims: { aud: 'api-client-id', azp: 'page', tid: 'acme', scp: 'user', ver: '2.0' },
		foreign: [{ aud: 'page' }],
	},
	'Entra, for a daemon': {
		options: entra,
		claims: { aud: 'api-client-id', azp: 'daemon', tid: 'acme', roles: ['user'], ver: '2.0' },
		foreign: [{ tid: 7 }],
	},
	Keycloak: {
		options: { audience: 'shop-api', claims: { typ: 'Bearer' }, scopesClaim: 'realm_access.roles' },
		claims: {
			aud: ['shop-api', 'account'],
			typ: 'Bearer',
			realm_access: { roles: ['user'] },
			tenant: 'acme',
		},
		foreign: [{ aud: 'account' }, { typ: 'ID' }, { typ: undefined }],
	},
	Clerk: {
		options: {
			audience: ['https://shop.example', 'https://www.shop.example'],
			audienceClaim: 'azp',
			tenantClaim: 'o.id',
			scopesOf: ({ sts, o }: { sts?: string; o?: { rol?: string } }) =>
				sts === 'pending' ? [] : o?.rol === 'admin' ? ['user', 'admin'] : ['user'],
		},
		claims: {
			azp: 'https://www.shop.example',
			sts: 'active',
			v: 2,
			o: { id: 'acme', rol: 'member' },
		},
		foreign: [{ azp: 'https://other.example' }, { azp: undefined, aud: 'https://shop.example' }],
	},
};

for (const [name, { options, claims, foreign }] of Object.entries(providers)) {
	test(`the set-up for ${name} accepts its own tokens and no others`, async () => {
		assert.deepEqual(await holderOf(options, claims), { tenant: 'acme', scopes: ['user'] });
		for (const change of foreign)
			assert.equal(
				await holderOf(options, { ...claims, ...change }),
				undefined,
				JSON.stringify(change),
			);
	});
}

test('client_id is the audience only of an access token of Cognito', async () => {
	assert.ok(await holderOf({ audience: 'shop' }, { client_id: 'shop', token_use: 'access' }));
	assert.equal(await holderOf({ audience: 'shop' }, { client_id: 'shop' }), undefined);
});

test('an expiry may have a fraction, and the name of a claim may have dots', async () => {
	const scopesClaim = 'https://shop.example/roles';
	const claims = { aud: 'shop', exp: 4e9 + 0.5, [scopesClaim]: ['user'] };
	assert.deepEqual((await holderOf({ audience: 'shop', scopesClaim }, claims))?.scopes, ['user']);
});

test('scopesOf grants no more than its issuer may', async () => {
	const options = { audience: 'shop', scopes: ['user'], scopesOf: () => 'user operator' };
	assert.deepEqual((await holderOf(options, { aud: 'shop' }))?.scopes, ['user']);
});

test('options that would check nothing are rejected', () => {
	const mistakes = [
		{ claims: { azp: undefined } },
		{ claims: { azp: '' } },
		{ claims: { azp: [] } },
		{ audience: [] },
		{ audience: ['shop', undefined] },
		{ scopesClaim: 'scp', scopesOf: () => [] },
	];
	for (const mistake of mistakes)
		assert.throws(() => jwt({ ...common, audience: 'shop', ...mistake } as never), TypeError);
});
