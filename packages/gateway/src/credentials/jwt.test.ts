import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import {
	CompactSign,
	type CryptoKey,
	exportJWK,
	exportSPKI,
	generateKeyPair,
	type JSONWebKeySet,
	type JWTHeaderParameters,
	SignJWT,
} from 'jose';
import { jwt } from './jwt.ts';
import { VerifiedTokens } from './verified-tokens.ts';

const nowSeconds = 1_800_000_000;
const issuer = 'https://issuer.example';

/** A clock that only the tests move. */
class TestClock {
	passedMs = 0;
	wallMs(): number {
		return nowSeconds * 1_000 + this.passedMs;
	}
	monotonicMs(): number {
		return this.passedMs;
	}
}

let keys: { privateKey: CryptoKey; publicKey: CryptoKey };
let ecKeys: { privateKey: CryptoKey; publicKey: CryptoKey };
let unrelated: { privateKey: CryptoKey; publicKey: CryptoKey };

before(async () => {
	keys = await generateKeyPair('EdDSA', { extractable: true });
	ecKeys = await generateKeyPair('ES256', { extractable: true });
	unrelated = await generateKeyPair('EdDSA', { extractable: true });
});

async function keySet(entries: readonly (readonly [string, CryptoKey])[]): Promise<JSONWebKeySet> {
	return {
		keys: await Promise.all(
			entries.map(async ([kid, key]) => ({ ...(await exportJWK(key)), kid, use: 'sig' })),
		),
	};
}

const standardKeys = (): Promise<JSONWebKeySet> =>
	keySet([
		['a', keys.publicKey],
		['ec', ecKeys.publicKey],
	]);

function verifier(clock: TestClock = new TestClock()): ReturnType<typeof jwt> {
	return jwt({ issuer, audience: 'shop', keys: standardKeys, clock, tenantClaim: 'tenant' });
}

function token(
	claims: Record<string, unknown> = {},
	header: Partial<JWTHeaderParameters> = {},
	key: CryptoKey | Uint8Array = keys.privateKey,
): Promise<string> {
	const standard = { iss: issuer, aud: 'shop', sub: 'u1', scope: 'user', exp: nowSeconds + 60 };
	return new SignJWT({ ...standard, ...claims })
		.setProtectedHeader({ alg: 'EdDSA', kid: 'a', ...header })
		.sign(key);
}

test('a good token stands for its subject, with its scopes and tenant', async () => {
	assert.deepEqual(await verifier()(await token({ scope: 'user  admin', tenant: 't1' })), {
		subject: 'u1',
		issuer,
		tenant: 't1',
		scopes: ['user', 'admin'],
		expiresAtMs: (nowSeconds + 60 + 5) * 1_000,
	});
	const listed = await verifier()(await token({ scope: ['user', 1] }));
	assert.deepEqual(listed?.scopes, ['user']);
	const none = await verifier()(await token({ scope: undefined }));
	assert.deepEqual(none?.scopes, []);
});

test('the tenant comes from the claim `tenant`, unless another one is named', async () => {
	const both = await token({ tenant: 'acme', org: 'globex' });
	const options = { issuer, audience: 'shop', keys: standardKeys, clock: new TestClock() };
	assert.equal((await jwt(options)(both))?.tenant, 'acme');
	assert.equal((await jwt({ ...options, tenantClaim: 'org' })(both))?.tenant, 'globex');
});

test('a token with an unusable tenant is invalid, and one without the claim has no tenant', async () => {
	for (const tenant of [7, '', null, true, ['t1'], { id: 't1' }, 't'.repeat(256)]) {
		assert.equal(await verifier()(await token({ tenant })), undefined, JSON.stringify(tenant));
	}
	assert.ok(!('tenant' in ((await verifier()(await token({}))) ?? assert.fail())));
});

test('an issuer names only the tenants that it may name', async () => {
	const verify = jwt({
		issuer,
		audience: 'shop',
		keys: standardKeys,
		clock: new TestClock(),
		tenants: ['globex'],
	});
	assert.equal((await verify(await token({ tenant: 'globex' })))?.tenant, 'globex');
	assert.equal(await verify(await token({ tenant: 'acme' })), undefined);
});

test('an issuer grants only the scopes that it may grant', async () => {
	const verify = jwt({
		issuer,
		audience: 'shop',
		keys: standardKeys,
		clock: new TestClock(),
		scopes: ['user'],
	});
	for (const scope of ['user operator', ['operator', 'user']]) {
		const signed = await token({ scope });
		assert.deepEqual((await verify(signed))?.scopes, ['user']);
		assert.deepEqual((await verify(signed))?.scopes, ['user'], 'also when it is remembered');
	}
	assert.deepEqual((await verify(await token({ scope: 'operator' })))?.scopes, []);
	const none = jwt({
		issuer,
		audience: 'shop',
		keys: standardKeys,
		clock: new TestClock(),
		scopes: [],
	});
	assert.deepEqual((await none(await token()))?.scopes, []);
});

test('ES256 is taken, and the type of an access token', async () => {
	const ec = await token({}, { alg: 'ES256', kid: 'ec' }, ecKeys.privateKey);
	assert.equal((await verifier()(ec))?.subject, 'u1');
	assert.equal((await verifier()(await token({}, { typ: 'at+JWT' })))?.subject, 'u1');
});

/** Signs a token that expires at 1e309, which JSON.stringify cannot write. */
async function infinite(): Promise<string> {
	const claims = `{"iss":"${issuer}","aud":"shop","sub":"u1","scope":"user","exp":1e309}`;
	return new CompactSign(Buffer.from(claims))
		.setProtectedHeader({ alg: 'EdDSA', kid: 'a' })
		.sign(keys.privateKey);
}

const encode = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** Replaces the header of a signed token. */
function withHeader(signed: string, header: unknown): string {
	return [encode(header), ...signed.split('.').slice(1)].join('.');
}

for (const [what, make] of [
	['an expired one', () => token({ exp: nowSeconds - 6 })],
	['one without expiry', () => token({ exp: undefined })],
	['one that expired in the middle of a second', () => token({ exp: nowSeconds - 6.5 })],
	['one that expires at no number', () => token({ exp: 2 ** 53 })],
	['one that never expires', () => infinite()],
	['one that is not valid yet', () => token({ nbf: nowSeconds + 6 })],
	['one of another issuer', () => token({ iss: 'https://other.example' })],
	['one without issuer', () => token({ iss: undefined })],
	['one for another audience', () => token({ aud: 'bank' })],
	['one without audience', () => token({ aud: undefined })],
	['one without subject', () => token({ sub: undefined })],
	['one with an empty subject', () => token({ sub: '' })],
	['one with a subject of 256 characters', () => token({ sub: 'a'.repeat(256) })],
	['one signed by somebody else', () => token({}, {}, unrelated.privateKey)],
	['one with another key of the issuer', () => token({}, { kid: 'ec' })],
	['one with an unknown key', () => token({}, { kid: 'z' })],
	['one for another purpose', () => token({}, { typ: 'logout+jwt' })],
	[
		'one whose claims were changed',
		async () => {
			const [header, , signature] = (await token()).split('.');
			const claims = encode({ iss: issuer, aud: 'shop', sub: 'admin', exp: nowSeconds + 60 });
			return `${header}.${claims}.${signature}`;
		},
	],
	['one with alg none', async () => `${encode({ alg: 'none' })}.${(await token()).split('.')[1]}.`],
	[
		'one with alg none and a signature',
		async () => withHeader(await token(), { alg: 'none', kid: 'a' }),
	],
	[
		'one with HS256 under the public key',
		async () => {
			const secret = Buffer.from(await exportSPKI(keys.publicKey));
			return token({}, { alg: 'HS256' }, secret);
		},
	],
	[
		'one with HS256 under the raw public key',
		async () => {
			const secret = Buffer.from((await exportJWK(keys.publicKey)).x ?? '', 'base64url');
			return token({}, { alg: 'HS256' }, secret);
		},
	],
	[
		'one that brings its own key',
		async () => token({}, { jwk: await exportJWK(unrelated.publicKey) }, unrelated.privateKey),
	],
	[
		'one that brings the right key',
		async () => token({}, { jwk: await exportJWK(keys.publicKey) }),
	],
	['one that names an address for its key', () => token({}, { jku: 'https://evil.example/keys' })],
	[
		'one that names an address for its certificate',
		() => token({}, { x5u: 'https://evil.example' }),
	],
	[
		'one with a critical extension',
		async () => withHeader(await token(), { alg: 'EdDSA', kid: 'a', crit: ['exp'], exp: 1 }),
	],
	[
		'one with an unencoded payload',
		async () => withHeader(await token(), { alg: 'EdDSA', kid: 'a', crit: ['b64'], b64: true }),
	],
	[
		'one with another spelling of its signature',
		async () => {
			const signed = await token();
			const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
			const last = alphabet.indexOf(signed.slice(-1));
			// The last of 86 characters has four unused bits.
			return signed.slice(0, -1) + alphabet[last ^ 1];
		},
	],
	['one with padding', async () => `${await token()}==`],
	['an encrypted one', async () => `${encode({ alg: 'dir', enc: 'A256GCM' })}.a.b.c.d`],
	['something else', async () => 'hello'],
	['nothing', async () => ''],
	['two dots', async () => '..'],
	['a header that is no JSON', async () => `aaaa.${(await token()).split('.').slice(1).join('.')}`],
	['a header that is null', async () => withHeader(await token(), null)],
] as const) {
	test(`${what} stands for nobody`, async () => {
		assert.equal(await verifier()(await make()), undefined);
	});
}

test('a token that was good a moment ago is not good beyond its expiry', async () => {
	const clock = new TestClock();
	const verify = verifier(clock);
	const signed = await token({ exp: nowSeconds + 30 });
	assert.ok(await verify(signed));
	clock.passedMs = 34_000;
	assert.ok(await verify(signed));
	clock.passedMs = 35_001;
	assert.equal(await verify(signed), undefined);
});

test('an expired token still identifies its holder; one with another fault identifies nobody', async () => {
	const { expired } = verifier();
	const exp = nowSeconds - 6;
	const expiresAtMs = (exp + 5) * 1_000;
	const holder = { subject: 'u1', issuer, scopes: ['user'], expiresAtMs };
	assert.deepEqual(await expired?.(await token({ exp })), holder);
	const others = [
		token(),
		token({ exp, aud: 'bank' }),
		token({ exp, iss: 'https://other.example' }),
		token({ exp, sub: '' }),
		token({ exp }, {}, unrelated.privateKey),
		token({ exp }, { jwk: await exportJWK(keys.publicKey) }),
	];
	for (const other of others) assert.equal(await expired?.(await other), undefined);
});

test('a token that was good a moment ago says nothing about one that looks like it', async () => {
	const verify = verifier();
	const signed = await token();
	assert.ok(await verify(signed));
	const [header, claims, signature = ''] = signed.split('.');
	const other = `${signature.startsWith('A') ? 'B' : 'A'}${signature.slice(1)}`;
	assert.equal(await verify(`${header}.${claims}.${other}`), undefined);
});

test('the cache keeps the newest of many tokens, and all are valid', async () => {
	const clock = new TestClock();
	const tokens = new VerifiedTokens(clock);
	const principal = { subject: 's', issuer, scopes: [], expiresAtMs: Infinity };
	for (let index = 0; index <= 1_000; index++) tokens.add(`t${index}`, principal);
	assert.equal(tokens.find('t0'), undefined);
	assert.equal(tokens.find('t1'), principal);
	assert.equal(tokens.find('t1000'), principal);
	clock.passedMs = 60_000;
	assert.equal(tokens.find('t1'), undefined);
});

test('the clocks may differ by the tolerance', async () => {
	assert.ok(await verifier()(await token({ exp: nowSeconds - 4 })));
	assert.ok(await verifier()(await token({ nbf: nowSeconds + 4 })));
});

test('a new key of the issuer is found, and a withdrawn one is forgotten after ten minutes', async () => {
	const clock = new TestClock();
	let current = [['a', keys.publicKey]] as [string, CryptoKey][];
	const verify = jwt({ issuer, audience: 'shop', keys: () => keySet(current), clock });
	const old = await token({ exp: nowSeconds + 10_000 });
	assert.ok(await verify(old));
	current = [['b', unrelated.publicKey]];
	clock.passedMs = 31_000;
	const fresh = await token({ exp: nowSeconds + 10_000 }, { kid: 'b' }, unrelated.privateKey);
	assert.ok(await verify(fresh));
	clock.passedMs = 700_000;
	assert.equal(await verify(old), undefined);
});

test('an issuer that withdraws all its keys ends their tokens too', async () => {
	const clock = new TestClock();
	let current = standardKeys;
	const verify = jwt({ issuer, audience: 'shop', clock, keys: () => current() });
	const signed = await token({ exp: 4e9 });
	assert.ok(await verify(signed));
	current = () => keySet([]);
	clock.passedMs = 660_000;
	await assert.rejects(verify(signed), { code: 'FLOTILLA_UNAVAILABLE' });
});

test('a flood of invented keys makes one fetch in five seconds, and a new key is known after that', async () => {
	const clock = new TestClock();
	let fetches = 0;
	let current = standardKeys;
	const verify = jwt({
		issuer,
		audience: 'shop',
		clock,
		keys: () => {
			fetches++;
			return current();
		},
	});
	assert.ok(await verify(await token()));
	const invented = await Promise.all(
		Array.from({ length: 50 }, (_, index) => token({}, { kid: `k${index}` })),
	);
	clock.passedMs = 30_000;
	await Promise.all(invented.map((one) => verify(one)));
	await Promise.all(invented.map((one) => verify(one)));
	assert.equal(fetches, 2);
	assert.ok(await verify(await token()), 'known keys keep working');
	current = () => keySet([['b', unrelated.publicKey]]);
	const rotated = await token({}, { kid: 'b' }, unrelated.privateKey);
	assert.equal(await verify(rotated), undefined);
	clock.passedMs = 35_000;
	await Promise.all(invented.map((one) => verify(one)));
	assert.ok(await verify(rotated));
	assert.equal(fetches, 3);
});

test('callers at the same time share the first fetch', async () => {
	let fetches = 0;
	const verify = jwt({
		issuer,
		audience: 'shop',
		clock: new TestClock(),
		keys: () => {
			fetches++;
			return standardKeys();
		},
	});
	const signed = await token();
	const responses = await Promise.all(Array.from({ length: 20 }, () => verify(signed)));
	assert.ok(responses.every((principal) => principal?.subject === 'u1'));
	assert.equal(fetches, 1);
});

test('without keys nothing is known about a token, and fetching is tried again after a second', async () => {
	const clock = new TestClock();
	let fetches = 0;
	let down = true;
	const verify = jwt({
		issuer,
		audience: 'shop',
		clock,
		keys: async () => {
			fetches++;
			if (down) throw new Error('no route to issuer');
			return standardKeys();
		},
	});
	const signed = await token({ exp: nowSeconds + 10_000 });
	await assert.rejects(verify(signed), { code: 'FLOTILLA_UNAVAILABLE' });
	await assert.rejects(verify(signed), { code: 'FLOTILLA_UNAVAILABLE' });
	assert.equal(fetches, 1);
	down = false;
	clock.passedMs = 1_001;
	assert.ok(await verify(signed));
	down = true;
	clock.passedMs = 1_800_000;
	assert.ok(await verify(signed), 'keys are used on while newer ones cannot be fetched');
	clock.passedMs = 3_700_000;
	await assert.rejects(verify(signed), { code: 'FLOTILLA_UNAVAILABLE' });
});

test('an issuer that does not respond locks nobody out', async () => {
	const clock = new TestClock();
	const never = new Promise<JSONWebKeySet>(() => {});
	let current = standardKeys;
	const verify = jwt({ issuer, audience: 'shop', clock, keys: () => current() });
	const tokens = await Promise.all(
		[1, 2, 3, 4].map((jti) => token({ jti: `${jti}`, exp: nowSeconds + 10_000 })),
	);
	const [first = '', ...others] = tokens;
	assert.ok(await verify(first));
	current = () => never;
	clock.passedMs = 700_000;
	const responses = await Promise.all(others.map((one) => verify(one)));
	assert.ok(responses.every((principal) => principal?.subject === 'u1'));
	const rotated = await token({ exp: nowSeconds + 10_000 }, { kid: 'b' }, unrelated.privateKey);
	// The key cannot be fetched, so the validity of this token is unknown.
	await assert.rejects(verify(rotated), { code: 'FLOTILLA_UNAVAILABLE' });
	current = () => keySet([['b', unrelated.publicKey]]);
	clock.passedMs = 706_000;
	assert.ok(await verify(rotated));
});

test('symmetric algorithms cannot be allowed', () => {
	assert.throws(
		() => jwt({ issuer, audience: 'shop', keys: standardKeys, algorithms: ['HS256' as never] }),
		TypeError,
	);
});
