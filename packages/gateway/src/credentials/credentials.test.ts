import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { openTestGateway } from '../testing-gateway.ts';
import { apiKeys } from './api-keys.ts';
import { Credentials } from './credentials.ts';
import { TokenSources } from './token-sources.ts';
import { bearerToken, credentials, granting, type Verifier } from './verifier.ts';

const operator = { subject: 'op', issuer: 'local', scopes: ['user'] };
const machine = { subject: 'till-7', issuer: 'keys', scopes: ['user'] };
const token = 'a-token-of-the-operator';
const key = 'a-key-of-the-seventh-till';
const all = { tenants: 'all', scopes: 'all' } as const;
const knows = bearerToken({ token, principal: operator });
const knowsNobody: Verifier = async () => undefined;
const broken: Verifier = async () => {
	throw new Error('connect ECONNREFUSED');
};
const ofKey = createHash('sha256').update(key).digest('hex');
const keys = apiKeys({ find: async (digest) => (digest === ofKey ? machine : undefined), ...all });
const both = credentials(knows, keys);

const unauthenticated = { code: 'FLOTILLA_UNAUTHENTICATED' };

for (const [header, expected] of [
	['Bearer abc.def-1_2~3+4/5==', 'abc.def-1_2~3+4/5=='],
	['bearer  abc', 'abc'],
	['Bearer', undefined],
	['Bearer ', undefined],
	['Bearer a b', undefined],
	['Bearer a,b', undefined],
	['Basic abc', undefined],
	['abc', undefined],
	[`Bearer ${'a'.repeat(9_000)}`, undefined],
	[undefined, undefined],
] as const) {
	test(`the header '${header?.slice(0, 30)}' has the token '${expected}'`, () => {
		assert.equal(new TokenSources([]).inHeaders({ authorization: header }) || undefined, expected);
	});
}

test('the sender of a bearer token is its principal, and nobody becomes a guest by a wrong one', async () => {
	const senderOf = (authorization: string | undefined, verify: Verifier | undefined) =>
		new Credentials({ tokens: new TokenSources([]), headers: { authorization } }).sender(verify);
	assert.deepEqual((await senderOf(`Bearer ${token}`, knows))?.principal, operator);
	for (const header of [undefined, 'Basic abc'])
		assert.equal(await senderOf(header, knows), undefined);
	assert.equal(await senderOf(`Bearer ${token}`, undefined), undefined);
	await assert.rejects(senderOf(`Bearer ${token}`, knowsNobody), unauthenticated);
	await assert.rejects(senderOf('Bearer two words', knows), unauthenticated);
	await assert.rejects(senderOf(`Bearer ${token}`, broken), { code: 'FLOTILLA_UNAVAILABLE' });
});

test('an expired token still stands for its holder', async () => {
	const expired: Verifier = Object.assign(async () => undefined, { expired: knows });
	for (const verify of [expired, credentials(granting(all, knowsNobody), granting(all, expired))]) {
		const sender = await new Credentials({
			tokens: new TokenSources([]),
			headers: { authorization: `Bearer ${token}` },
		}).sender(verify);
		assert.deepEqual([sender?.principal, sender?.hasExpired], [operator, true]);
	}
});

test('the credentials of a request are verified once', async () => {
	let count = 0;
	const counting: Verifier = async () => {
		count++;
		return operator;
	};
	const given = new Credentials({
		tokens: new TokenSources([]),
		headers: { authorization: `Bearer ${token}` },
	});
	await Promise.all([given.sender(counting), given.sender(counting)]);
	await given.sender(counting);
	assert.equal(count, 1);
});

const get = (head: string, path = '/v1/member'): string =>
	`GET ${path} HTTP/1.1\r\nhost: gateway\r\n${head}\r\n`;

test('an API key is as good as a token, if it is the only credential and in its header', async () => {
	await using gateway = await openTestGateway({ auth: both });
	using connection = await gateway.connect();
	const bearer = `authorization: Bearer ${token}\r\n`;
	for (const [request, status, reason] of [
		[get(`x-api-key: ${key}\r\n`), 200],
		[get(bearer), 200],
		[get(''), 401],
		[get('x-api-key: another-key\r\n'), 401, /API key is invalid/],
		[get('x-api-key: \r\n'), 401, /API key is invalid/],
		// A guest may call it, but a wrong key is no guest.
		[get('x-api-key: another-key\r\n', '/v1/probe/a'), 401, /API key is invalid/],
		[get(`x-api-key: ${key}\r\n${bearer}`), 401, /only one/],
		[get(`x-api-key: ${key}\r\n${bearer}`, '/v1/probe/a'), 401, /only one/],
		[get('', `/v1/member?api_key=${key}`), 401, /URL/],
		[get('', `/v1/probe/a?limit=1&X-API-Key=${key}`), 401, /URL/],
		[get(bearer, `/v1/member?apikey=${key}`), 401, /URL/],
		[get(`x-api-key: ${key}\r\nX-Api-Key: ${key}\r\n`), 400, /twice/],
	] as const) {
		connection.write(request);
		const response = await connection.response();
		assert.equal(response.status, status, request);
		if (reason !== undefined) assert.match(response.body, reason);
		assert.ok(!response.body.includes(key));
		// A malformed head ends the connection, so it comes last.
	}
	assert.ok(gateway.logs.every((record) => !JSON.stringify(record).includes(key)));
});

test('an API key counts only until the expiry that its place names', async () => {
	const senderAt = (expiresAtMs: number) =>
		new Credentials({ apiKey: key }).sender(
			apiKeys({ find: async () => ({ ...machine, expiresAtMs }) }),
		);
	assert.deepEqual((await senderAt(Date.now() + 3_600_000))?.principal, machine);
	await assert.rejects(senderAt(Date.now() - 1), unauthenticated);
});

test('without a verifier for them, API keys mean nothing', async () => {
	await using gateway = await openTestGateway({ auth: knows });
	const headers = { 'x-api-key': key };
	assert.equal((await gateway.fetch('/v1/probe/a', { headers })).status, 200);
	assert.equal((await gateway.fetch('/v1/member', { headers })).status, 401);
});

test('each API key can have its own rate', async () => {
	const rates = [{ by: 'apiKey', requests: 1, perSeconds: 60 }] as const;
	await using gateway = await openTestGateway({ auth: both, rates });
	const status = async (headers: Record<string, string>): Promise<number> =>
		(await gateway.fetch('/v1/member', { headers })).status;
	assert.equal(await status({ 'x-api-key': key }), 200);
	assert.equal(await status({ 'x-api-key': key }), 429);
	assert.equal(await status({ authorization: `Bearer ${token}` }), 200);
	assert.equal(await status({ authorization: `Bearer ${token}` }), 200);
});
