import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { betterAuth } from '@flotilla/better-auth';
import { authRoutes, authVerifier } from '@flotilla/better-auth/gateway';
import { gateway } from '@flotilla/gateway';
import { postgres } from '@flotilla/postgres';
import type { AuthContext } from 'better-auth';
import { createAuthClient } from 'better-auth/client';
import { organizationClient } from 'better-auth/client/plugins';
import { admin, organization, twoFactor } from 'better-auth/plugins';
import { app, contract, service } from 'flotilla';
import { type Fleet, type RunOptions, run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { emptyDatabase } from '../orm/empty-database.ts';
import shop, { Desk, Identity, origin, secret } from './app.ts';

type Engine = 'sqlite' | 'postgres';

const password = 'a long password';
const roles = { owner: ['member', 'billing'], member: ['member'] };

async function emptyPlace(engine: Engine, opened: AsyncDisposableStack): Promise<RunOptions> {
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'better-auth-')));
	const url = engine === 'postgres' && opened.use(await emptyDatabase()).url;
	return {
		dataDir: path,
		logLevel: 'error',
		operations: false,
		...(url && { databases: postgres({ url, layout: 'schema' }) }),
	};
}

/** The gateway runs no service, and reaches two instances on PostgreSQL and one on SQLite. */
export function tryBetterAuth(engine: Engine, options: { skip?: string | false } = {}): void {
	suite(`Better Auth on ${engine}`, options, () => {
		const opened = new AsyncDisposableStack();
		let front: Fleet;
		let url: string;
		let browsers = 0;

		before(async () => {
			const { dataDir, databases, ...common } = await emptyPlace(engine, opened);
			const token = 'the token of this fleet';
			const addresses = [];
			for (const name of engine === 'postgres' ? ['one', 'two'] : ['one']) {
				const instance = await run(shop, {
					...common,
					...(databases && { databases }),
					dataDir: join(dataDir, name),
					transport: {
						token,
						listen: { host: '127.0.0.1', port: 0 },
						...(!databases && { registry: staticRegistry({}) }),
					},
				});
				addresses.push(...[opened.use(instance).address ?? []].flat());
			}
			const registry = staticRegistry({ identity: addresses, desk: addresses });
			const transport = { token, registry };
			front = opened.use(
				await run(shop, { ...common, dataDir: join(dataDir, 'front'), serve: [], transport }),
			);
			const server = await gateway(front, {
				port: 0,
				trustedProxies: ['127.0.0.1'],
				routes: authRoutes(Identity),
				auth: authVerifier(front, Identity, { roles, pathPrefix: '/orgs' }),
			});
			({ url } = opened.use(server));
		});
		after(() => opened.disposeAsync());

		/** Waits until the subscriber has welcomed an address, and returns all that it has. */
		async function welcomeOf(address: string) {
			for (const signal = AbortSignal.timeout(20_000); ;) {
				const all = await front.client(Desk).welcomed(undefined, { signal });
				if (all.some(({ email }) => email === address)) return all;
			}
		}

		/** Has its own address and cookie, and the client of Better Auth. */
		function browser() {
			const kept = new Headers({
				origin,
				'sec-fetch-site': 'same-origin',
				'x-forwarded-for': `192.0.2.${++browsers}`,
			});
			const send = async (to: string | URL | Request, init: RequestInit = {}) => {
				const headers = new Headers(kept);
				for (const [name, value] of new Headers(init.headers)) headers.set(name, value);
				const response = await fetch(new URL(String(to), url), { ...init, headers });
				const cookies = response.headers.getSetCookie().map((one) => one.replace(/;.*/, ''));
				if (cookies.length > 0) kept.set('cookie', cookies.join('; '));
				return response;
			};
			const auth = createAuthClient({
				baseURL: url,
				plugins: [organizationClient()],
				fetchOptions: { customFetchImpl: send },
			});
			const seen = async (path: string, init?: RequestInit) => {
				const response = await send(path, init);
				const body: unknown = await response.json();
				return response.ok ? body : response.status;
			};
			const signUp = (name: string) =>
				auth.signUp.email({ name, email: `${name}@example.com`, password });
			return { auth, kept, seen, send, signUp };
		}

		test('a sign-up commits its rows and its event together, once, or none of them', async () => {
			const counts = () => front.client(Identity).count();
			assert.equal((await browser().signUp('rejected')).error?.status, 500);
			assert.deepEqual(await counts(), { users: 0, accounts: 0, sessions: 0 });
			const rivals = await Promise.all([1, 2, 3].map(() => browser().signUp('ada')));
			const { error: later } = await browser().signUp('ada');
			assert.equal(later?.status, 422);
			assert.deepEqual(rivals.map(({ error }) => error).filter(Boolean), [later, later]);
			assert.deepEqual(await counts(), { users: 1, accounts: 1, sessions: 1 });
			const id = rivals.find(({ data }) => data)?.data?.user.id;
			assert.deepEqual(await welcomeOf('ada@example.com'), [{ id, email: 'ada@example.com' }]);
		});

		test('the losers of a race for a slug get the response of a later request', async () => {
			const rivals = [browser(), browser(), browser()];
			await Promise.all(rivals.map((one, at) => one.signUp(`rival${at}`)));
			const race = async (
				send: (one: ReturnType<typeof browser>, at: number) => Promise<{ error: unknown }>,
			) => {
				const errors = (await Promise.all(rivals.map(send))).map(({ error }) => error);
				const at = errors.findIndex((error) => error !== null);
				const later = await send(rivals[at] ?? assert.fail(), at);
				assert.partialDeepStrictEqual(later.error, { status: 400 });
				assert.deepEqual(errors.filter(Boolean), [later.error, later.error]);
			};
			await race(({ auth }) => auth.organization.create({ name: 'Wanted', slug: 'wanted' }));
			const own = await Promise.all(
				rivals.map(({ auth }, at) => auth.organization.create({ name: 'Own', slug: `own${at}` })),
			);
			await race(({ auth }, at) =>
				auth.organization.update({ organizationId: own[at]?.data?.id, data: { slug: 'next' } }),
			);
		});

		test('a request gets the scopes of the current role in the organization that it names', async () => {
			const [bob, cy] = [browser(), browser()];
			await Promise.all([bob.signUp('bob'), cy.signUp('cy')]);
			const acme = (await bob.auth.organization.create({ name: 'Acme', slug: 'acme' })).data?.id;
			assert.ok(acme);
			// This slug must not capture the requests that name the other organization by its id.
			const other = (await cy.auth.organization.create({ name: 'Other', slug: acme })).data?.id;
			const owner = ['user', 'member', 'billing'];
			assert.deepEqual(await bob.seen('/v1/me'), { scopes: ['user'] });
			for (const name of ['acme', acme]) {
				assert.deepEqual(await bob.seen(`/orgs/${name}/v1/me`), { tenant: acme, scopes: owner });
				assert.equal(await cy.seen(`/orgs/${name}/v1/me`), 403);
			}
			assert.equal(await cy.seen('/orgs/unknown/v1/me'), 403);

			const invited = { email: 'cy@example.com', role: 'member', organizationId: acme } as const;
			const invitationId = String((await bob.auth.organization.inviteMember(invited)).data?.id);
			const { data, error } = await cy.auth.organization.acceptInvitation({ invitationId });
			assert.ok(data, error?.message);
			const named = { headers: { 'flotilla-organization': 'acme' } };
			assert.deepEqual(await cy.seen('/v1/me', named), {
				tenant: acme,
				scopes: ['user', 'member'],
			});
			const pay = { method: 'POST', headers: { 'idempotency-key': 'one' } };
			assert.equal(await cy.seen('/orgs/acme/v1/pay', pay), 403);
			const memberId = data.member.id;
			await bob.auth.organization.updateMemberRole({ memberId, role: ['member', 'owner'] });
			for (const tenant of [other, acme, other])
				assert.deepEqual(await cy.seen(`/orgs/${tenant}/v1/pay`, pay), { tenant, scopes: [] });
			await bob.auth.organization.removeMember({ memberIdOrEmail: memberId });
			assert.equal(await cy.seen('/v1/me', named), 403);
		});

		test('a session works as a cookie of its own site or as a signed token, until it ends', async () => {
			const dan = browser();
			const unsigned = (await dan.signUp('dan')).data?.token;
			const cookie = String(dan.kept.get('cookie'));
			const asBearer = (token: unknown) =>
				browser().seen('/v1/me', { headers: { authorization: `Bearer ${token}` } });
			const signed = decodeURIComponent(cookie.replace(/^.*?=/, ''));
			assert.deepEqual(await asBearer(signed), { scopes: ['user'] });
			for (const token of [unsigned, `${signed}a`, `a${signed}`])
				assert.equal(await asBearer(token), 401);
			const foreign = {
				method: 'POST',
				headers: { origin: 'https://other.example', 'sec-fetch-site': 'cross-site' },
			};
			for (const path of ['/v1/pay', '/api/auth/sign-out'])
				assert.match(await (await dan.send(path, foreign)).text(), /ORIGIN_NOT_ALLOWED/);
			await dan.auth.signOut();
			assert.equal(await dan.seen('/v1/me', { headers: { cookie } }), 401);
			assert.equal(await asBearer(signed), 401);
			dan.kept.set('cookie', cookie);
			const { data } = await dan.auth.signIn.email({ email: 'dan@example.com', password });
			assert.equal(data?.user.emailVerified, false);
			assert.deepEqual(await dan.seen('/v1/me'), { scopes: ['user'] });
		});

		test('a sign-up through a provider follows its redirects, and its state counts once', async () => {
			const fay = browser();
			const { data } = await fay.auth.signIn.social({ provider: 'login', callbackURL: '/home' });
			const state = new URL(String(data?.url)).searchParams.get('state');
			const headers = { cookie: String(fay.kept.get('cookie')), 'sec-fetch-site': 'cross-site' };
			const targetOf = async (user: typeof fay) => {
				const path = `/api/auth/callback/login?code=fay&state=${state}`;
				return (await user.send(path, { headers, redirect: 'manual' })).headers.get('location');
			};
			assert.equal(await targetOf(fay), '/home');
			assert.deepEqual(await fay.seen('/v1/me'), { scopes: ['user'] });
			assert.match(String(await targetOf(browser())), /error=/);
			await welcomeOf('fay@example.com');
		});

		test('all instances count the attempts of an address together, whatever its headers claim', async () => {
			const eve = browser();
			const attempts = Array.from({ length: 6 }, async (_, at) => {
				const headers = { 'flotilla-client-address': `198.51.100.${at}` };
				const { error } = await eve.auth.signIn.email({ email: 'eve', password }, { headers });
				return error?.status;
			});
			assert.deepEqual((await Promise.all(attempts)).sort(), [400, 400, 400, 429, 429, 429]);
		});

		test('a malformed or large request is rejected, and the commands have no route', async () => {
			const before = await front.client(Identity).count();
			const headers = { 'content-type': 'application/json' };
			const statusOf = async (body: string, path = '/api/auth/sign-up/email') =>
				(await browser().send(path, { method: 'POST', headers, body })).status;
			assert.equal(await statusOf('{'), 400);
			assert.equal(await statusOf('\0'), 422);
			assert.equal(await statusOf('{}'.padEnd(65_536)), 400);
			assert.equal(await statusOf('{}'.padEnd(65_537)), 413);
			assert.equal(await statusOf(JSON.stringify({ name: '\0', email: 'a@b.cd', password })), 422);
			assert.equal(await statusOf('{}', '/api/auth/unknown'), 404);
			assert.doesNotMatch(await (await fetch(`${url}/openapi.json`)).text(), /authSession/);
			assert.deepEqual(await front.client(Identity).count(), before);
		});

		test('a transaction runs again when its rows have changed, five times at most', async () => {
			await using own = new AsyncDisposableStack();
			const Users = contract('users', {
				version: 1,
				commands: { race: { input: z.object({ rivals: z.int() }), idempotent: true } },
			});
			const committed: string[] = [];
			const users = service(Users, { migrations: [], uses: [betterAuth] }, ({ betterAuth }) => {
				let adapter: AuthContext['adapter'];
				const init = (context: AuthContext) => {
					({ adapter } = context);
				};
				betterAuth({ secret, baseURL: origin, plugins: [{ id: 'race', init }] });
				const rival = { identifier: 'rival', value: '', expiresAt: new Date(0) };
				return {
					commands: {
						race: ({ rivals }, { commandId: email }) =>
							adapter.transaction(async (within) => {
								const name = `after ${await within.count({ model: 'verification' })}`;
								await within.create({ model: 'user', data: { name, email } });
								if (rivals-- > 0) await adapter.create({ model: 'verification', data: rival });
							}),
					},
					onCreated: { user: ({ name }) => committed.push(name) },
				};
			});
			const fleet = own.use(await run(app('race', [users]), await emptyPlace(engine, own)));
			await fleet.client(Users).race({ rivals: 4 });
			await assert.rejects(fleet.client(Users).race({ rivals: 5 }), /CONTENTION/);
			assert.deepEqual(committed, ['after 4']);
		});

		test('a start names the migration that a plugin needs, and works with it', async () => {
			await using own = new AsyncDisposableStack();
			const place = await emptyPlace(engine, own);
			const Users = contract('users', {
				version: 1,
				commands: { add: { output: z.unknown(), idempotent: true } },
				queries: { wrong: {} },
			});
			const start = (migrations: { name: string; sql: string }[]) => {
				const users = service(Users, { migrations, uses: [betterAuth] }, ({ betterAuth }) => {
					const { api } = betterAuth({
						secret,
						baseURL: origin,
						user: { additionalFields: { seats: { type: 'number', defaultValue: 3 } } },
						plugins: [organization({ teams: { enabled: true } }), twoFactor(), admin()],
					});
					const add = async (email: string) =>
						(await api.createUser({ body: { email, name: 'Ada' } })).user;
					return {
						commands: {
							async add() {
								const { id: userId, seats, banned } = Object(await add('ada@example.com'));
								await api.createOrganization({ body: { name: 'Acme', slug: 'acme', userId } });
								return { seats, banned };
							},
						},
						queries: { wrong: async () => void (await add('bob@example.com')) },
					};
				});
				return run(app('plugins', [users]), place);
			};
			const message = await start([]).then(String, (error: Error) => error.message);
			const [, sql] = message.split('\n\n');
			assert.ok(sql, message);
			const users = own.use(await start([{ name: '0001-plugins', sql }])).client(Users);
			assert.deepEqual(await users.add(), { seats: 3, banned: false });
			await assert.rejects(users.wrong(), (error: Error) =>
				/made Better Auth write/.test(`${error.message} ${error.cause}`),
			);
		});
	});
}
