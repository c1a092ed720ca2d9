import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../contract/contract.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import { service } from '../../service/service.ts';
import { sessions } from './feature.ts';
import { sessionLimits } from './limits.ts';

const Tokens = z.object({ token: z.string().optional(), refreshToken: z.string().optional() });
const Refresh = z.object({ refreshToken: z.string().optional() });
const Subject = z.object({ subject: z.string(), tenant: z.string().optional() });
const Keys = z.object({ keys: z.array(z.record(z.string(), z.string())) });
const Desk = contract('desk', {
	version: 1,
	queries: { keys: { output: Keys }, dump: { output: z.object({ text: z.string() }) } },
	commands: {
		begin: {
			input: Subject.extend({ scope: z.string().default('editor') }),
			output: Tokens,
			idempotent: true,
		},
		renew: { input: Refresh, output: Tokens, idempotent: true },
		end: { input: Refresh, idempotent: true },
		endAll: { input: Subject, idempotent: true },
		prepareKeys: { output: Keys, idempotent: true },
	},
});

const desk = service(Desk, { migrations: [], uses: [sessions] }, ({ tx, read, sessions }) => {
	const signedIn = sessions({ issuer: 'desk' });
	const Row = z.object({ id: z.string(), seed: z.string() });
	return {
		queries: {
			keys: () => read((t) => signedIn.keys(t)) as never,
			dump: async () => ({
				text: JSON.stringify(await read((t) => t.all(Row)`select id, seed from flotilla_sessions`)),
			}),
		},
		commands: {
			begin: ({ subject, tenant, scope }) =>
				tx((t) => signedIn.begin(t, { subject, tenant, scopes: ['user', scope] })),
			renew: ({ refreshToken }) => tx((t) => signedIn.renew(t, refreshToken)),
			end: ({ refreshToken }) => tx((t) => signedIn.end(t, refreshToken)),
			endAll: ({ subject, tenant }) => tx((t) => signedIn.endAll(t, subject, { tenant })),
			prepareKeys: () => tx((t) => signedIn.prepareKeys(t)) as never,
		},
	};
});

/** Opens the service with a clock that a test can set forward. */
async function openDesk() {
	await using opened = new AsyncDisposableStack();
	const data = opened.use(await mkdtempDisposable(join(tmpdir(), 'sessions-')));
	const host = nodeHost();
	let aheadMs = 0;
	const { clock } = host;
	const ahead = Object.assign(Object.create(clock), { wallMs: () => clock.wallMs() + aheadMs });
	const logs = { write: () => {}, flush: async () => {} };
	const fleet = opened.use(
		await run(app('sessions', [desk]), {
			dataDir: data.path,
			host: { ...host, clock: ahead, logs },
		}),
	);
	const close = opened.move();
	const client = fleet.client(Desk);
	return {
		...client,
		later: (ms: number): void => {
			aheadMs += ms;
		},
		/** The id of the key of a token, whose signature it checks, and its claims. */
		opened: async (token = ''): Promise<Record<string, unknown>> => {
			const [header = '', payload = '', signature = ''] = token.split('.');
			const { kid } = decoded(header);
			const key = (await client.keys()).keys.find((one) => one.kid === kid);
			assert.ok(key, 'the key of the token is public');
			const { x = '' } = key;
			const signed = Buffer.from(signature, 'base64url');
			const publicKey = { kty: 'OKP', crv: 'Ed25519', x } as const;
			assert.ok(host.crypto.verify(publicKey, `${header}.${payload}`, signed));
			return { kid, ...decoded(payload) };
		},
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

function decoded(part: string): Record<string, unknown> {
	return JSON.parse(Buffer.from(part, 'base64url').toString());
}

const ann = { subject: 'ann' };

test('a session has signed tokens that name its user, and others when it is renewed', async () => {
	await using desk = await openDesk();
	const first = await desk.begin(ann);
	const { iat, exp, kid, ...claims } = await desk.opened(first.token);
	assert.deepEqual(claims, { iss: 'desk', aud: 'desk', sub: 'ann', scope: 'user editor' });
	assert.equal(Number(exp) - Number(iat), 600);
	desk.later(700_000);
	const second = await desk.renew(first);
	const renewed = await desk.opened(second.token);
	assert.deepEqual([renewed.sub, renewed.scope, renewed.kid], ['ann', 'user editor', kid]);
	assert.ok(Number(renewed.iat) >= Number(exp));
	assert.notEqual(second.refreshToken, first.refreshToken);
	assert.ok((await desk.renew(second)).token);
});

test('the tokens of a session keep its tenant', async () => {
	await using desk = await openDesk();
	const first = await desk.begin({ ...ann, tenant: 'acme' });
	assert.equal((await desk.opened(first.token)).tenant, 'acme');
	desk.later(700_000);
	assert.equal((await desk.opened((await desk.renew(first)).token)).tenant, 'acme');
	for (const tenant of ['', 't'.repeat(256)]) {
		await assert.rejects(desk.begin({ ...ann, tenant }), { code: 'FLOTILLA_HANDLER_FAILED' });
	}
});

test('sessions in one tenant neither end with those in another nor push them out', async () => {
	await using desk = await openDesk();
	const [acme, globex] = [
		{ ...ann, tenant: 'acme' },
		{ ...ann, tenant: 'globex' },
	];
	const inAcme = await desk.begin(acme);
	desk.later(1_000);
	await Promise.all(
		Array.from({ length: defaultLimits.sessionsPerUser }, () => desk.begin(globex)),
	);
	const inGlobex = await desk.begin(globex);
	await desk.endAll(globex);
	assert.deepEqual(await desk.renew(inGlobex), {});
	assert.ok((await desk.renew(inAcme)).token);
	await desk.endAll(ann);
	assert.deepEqual(await desk.renew(inAcme), {});
});

test('a refresh token that comes again soon gets the same successor, also at the same time', async () => {
	await using desk = await openDesk();
	const first = await desk.begin(ann);
	desk.later(sessionLimits.refreshReuseMs);
	const all = await Promise.all([1, 2, 3].map(() => desk.renew(first)));
	const [second = {}] = all;
	assert.notEqual(second.refreshToken, first.refreshToken);
	// A page that is loaded again at once sends the successor, while the first one is still on its way elsewhere.
	for (const old of [second, first, second, first]) all.push(await desk.renew(old));
	desk.later(sessionLimits.refreshReuseMs - 5_000);
	all.push(await desk.renew(first));
	assert.deepEqual(new Set(all.map(({ refreshToken }) => refreshToken)).size, 1);
});

test('a refresh token that comes again later ends its session, for the thief and the user', async () => {
	await using desk = await openDesk();
	const first = await desk.begin(ann);
	const other = await desk.begin(ann);
	desk.later(sessionLimits.refreshReuseMs);
	const second = await desk.renew(first);
	desk.later(sessionLimits.refreshReuseMs);
	assert.deepEqual(await desk.renew(first), {});
	assert.deepEqual(await desk.renew(second), {});
	const next = await desk.renew(other);
	assert.ok(next.token, 'another session of the user continues');
	desk.later(sessionLimits.refreshReuseMs);
	const last = await desk.renew(next);
	assert.deepEqual(await desk.renew(other), {}, 'two exchanges ago is never soon enough');
	assert.deepEqual(await desk.renew(last), {});
});

test('a session ends when it is withdrawn, alone or with all of its user, and after 30 days', async () => {
	await using desk = await openDesk();
	const [one = {}, two = {}, three = {}, bobs = {}] = await Promise.all(
		['ann', 'ann', 'ann', 'bob'].map((subject) => desk.begin({ subject })),
	);
	await desk.end(one);
	assert.deepEqual(await desk.renew(one), {});
	assert.ok((await desk.renew(two)).token);
	await desk.endAll(ann);
	assert.deepEqual(await Promise.all([desk.renew(two), desk.renew(three)]), [{}, {}]);
	desk.later(defaultLimits.sessionTtlMs - 60_000);
	const last = await desk.renew(bobs);
	assert.ok(last.token);
	desk.later(60_000);
	assert.deepEqual(await desk.renew(last), {});
	for (const refreshToken of [undefined, '', 'x', '.', 'x.y.z', 'ü'.repeat(9_000)]) {
		assert.deepEqual(await desk.renew({ refreshToken }), {});
		await desk.end({ refreshToken });
	}
});

test('a user keeps the newest hundred sessions, and expired ones leave the database', async () => {
	await using desk = await openDesk();
	const oldest = await desk.begin(ann);
	desk.later(1);
	const next = await desk.begin(ann);
	desk.later(1);
	for (let count = 2; count <= defaultLimits.sessionsPerUser; count++) await desk.begin(ann);
	assert.deepEqual(await desk.renew(oldest), {});
	assert.ok((await desk.renew(next)).token);
	desk.later(defaultLimits.sessionTtlMs);
	await desk.begin({ subject: 'bob' });
	assert.equal(JSON.parse((await desk.dump()).text).length, 1);
});

test('the database has no refresh token, and no part of one', async () => {
	await using desk = await openDesk();
	const { refreshToken = '' } = await desk.begin(ann);
	const { text } = await desk.dump();
	for (const part of refreshToken.split('.')) assert.ok(part.length >= 43 && !text.includes(part));
});

test('a key that signs is replaced each month, and its successor is public before it signs', async () => {
	await using desk = await openDesk();
	assert.deepEqual(await desk.keys(), { keys: [] });
	const { keys } = await desk.prepareKeys();
	const kidOf = async () => (await desk.opened((await desk.begin(ann)).token)).kid;
	assert.deepEqual(
		[await kidOf()],
		keys.map(({ kid }) => kid),
		'the first key signs at once',
	);
	desk.later(defaultLimits.signingKeyRotationMs);
	const old = await desk.begin(ann);
	assert.equal((await desk.opened(old.token)).kid, keys[0]?.kid);
	const both = (await desk.keys()).keys.map(({ kid }) => kid);
	assert.deepEqual([both.length, both[0]], [2, keys[0]?.kid]);
	desk.later(sessionLimits.keyPublicationMs);
	assert.equal(await kidOf(), both[1]);
	await desk.opened(old.token);
	desk.later(defaultLimits.signingKeyRotationMs);
	await kidOf();
	const last = (await desk.keys()).keys.map(({ kid }) => kid);
	assert.deepEqual([last.length, last[0]], [2, both[1]], 'the first key is gone');
});

test('refresh tokens and keys keep rotating after a clock was a year ahead', async () => {
	await using desk = await openDesk();
	const yearMs = 365 * 86_400_000;
	desk.later(yearMs);
	const first = await desk.begin(ann);
	desk.later(-yearMs);
	assert.notEqual((await desk.renew(first)).refreshToken, first.refreshToken);
	desk.later(defaultLimits.signingKeyRotationMs);
	assert.equal((await desk.prepareKeys()).keys.length, 2);
});

test('a service without a database for its sessions does not start', async () => {
	const forgetful = service(
		Desk,
		{ uses: [sessions] },
		({ sessions }) => sessions({ issuer: 'x' }) as never,
	);
	await using data = await mkdtempDisposable(join(tmpdir(), 'sessions-'));
	await assert.rejects(run(app('x', [forgetful]), { dataDir: data.path, logLevel: 'error' }), {
		code: 'FLOTILLA_SERVICE_INVALID',
		message: /has no database/,
	});
});

test('a scope with a space, which a token would carry as two, begins no session', async () => {
	await using desk = await openDesk();
	await assert.rejects(desk.begin({ subject: 'eve', scope: 'team:a operator' }));
	assert.deepEqual(await desk.dump(), { text: '[]' });
});
