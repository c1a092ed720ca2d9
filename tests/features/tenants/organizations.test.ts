import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import {
	apiKeys,
	credentials,
	type GatewayOptions,
	gateway,
	gatewayHandler,
	granting,
	type OrganizationsOptions,
	organizations,
	proxy,
	route,
	type Verified,
	type Verifier,
} from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { Upstream } from '../../../packages/gateway/src/proxy/testing-upstream.ts';
import { grpc, protocols } from '../gateway/testing-protocols.ts';

const Seen = z.object({ seen: z.string() });
const Cached = Seen.extend({ cache: z.string() });
const Desk = contract('desk', {
	version: 1,
	queries: {
		me: { output: Seen, http: 'GET /me', auth: 'user' },
		open: { output: Seen, http: 'GET /open', auth: 'public' },
		watch: { output: stream(Seen), http: 'GET /watch', auth: 'member' },
		cached: {
			output: Cached,
			http: { route: 'GET /cached', responseHeaders: { cache: 'Cache-Control' } },
			auth: 'member',
		},
	},
	commands: { write: { output: Seen, http: 'POST /write', auth: 'member' } },
});
const desk = service(Desk, { migrations: [] }, ({ tx, currentTenant }) => {
	const seen = (
		_: unknown,
		{ principal }: { principal: { scopes: readonly string[] } | undefined },
	) => ({
		seen: `${currentTenant()}: ${principal?.scopes}`,
	});
	return {
		queries: {
			me: seen,
			open: seen,
			cached: (_, call) => ({ ...seen(_, call), cache: 'max-age=60' }),
			async *watch(_, call) {
				yield seen(_, call);
			},
		},
		commands: { write: (_, call) => tx(() => seen(_, call)) },
	};
});

const dataDir = await mkdtemp(join(tmpdir(), 'organizations-'));
const fleet = await run(app('desk', [desk]), { dataDir, logLevel: 'error' });
after(async () => {
	await fleet.close();
	await rm(dataDir, { recursive: true });
});

const ada = { subject: 'ada', issuer: 'test', scopes: ['user'] };
const users: Verifier = async (token) =>
	token === 'ada' ? ada : token === 'bound' ? { ...ada, tenant: 'acme' } : undefined;
const roles = new Map([
	['acme', ['user', 'member', 'admin']],
	['globex', ['user', 'member']],
	['zürich', ['user']],
]);
const scopesIn: OrganizationsOptions['scopesIn'] = (_, tenant) => roles.get(tenant);
const everywhere = { header: 'X-Team', pathPrefix: '/orgs', subdomainOf: 'shop.example', scopesIn };
const [inAcme, inGlobex] = ['acme: user,member,admin', 'globex: user,member'];

async function open(options: GatewayOptions = {}) {
	const auth = organizations(everywhere, users);
	const server = await gateway(fleet, { port: 0, docs: false, auth, ...options });
	const send = (path: string, headers: Record<string, string> = {}, method = 'GET') =>
		fetch(server.url + path, { method, headers: { authorization: 'Bearer ada', ...headers } });
	const seen = async (...request: Parameters<typeof send>) => {
		const response = await send(...request);
		const { seen } = (await response.json()) as { seen?: string };
		return seen ?? response.status;
	};
	return { ...server, send, seen };
}

const clients = { ...protocols, gRPC: (url: string) => grpc(url, ['desk.v1.Desk']) };
for (const [name, connect] of Object.entries(clients)) {
	test(`over ${name}, one token and one idempotency key stay apart in two organizations`, async () => {
		const mcp = { operations: ['desk.open', 'desk.me', 'desk.write'] };
		await using server = await open({ grpc: true, graphql: true, mcp });
		using client = await connect(server.url);
		for (const operation of ['me', 'write']) {
			const call = (team: string) =>
				client.call(
					Desk.operations.get(operation) as never,
					{},
					{
						headers: {
							authorization: 'Bearer ada',
							'x-team': team,
							'idempotency-key': name.replaceAll(' ', '-'),
						},
					},
				);
			for (const [team, wanted] of [
				['acme', inAcme],
				['globex', inGlobex],
				['acme', inAcme],
			] as const) {
				assert.equal((await call(team)).value?.seen, wanted);
			}
			assert.equal((await call('initech')).code, 'FLOTILLA_FORBIDDEN');
		}
	});
}

test('a subscription of GraphQL and a stream of gRPC-Web have the organization in their path', async () => {
	await using server = await open({ grpc: true, graphql: true });
	const streams = [
		[
			'/graphql',
			'application/json',
			JSON.stringify({ query: 'subscription { deskWatch { seen } }' }),
		],
		['/desk.v1.Desk/Watch', 'application/grpc-web', new Uint8Array(5)],
	] as const;
	for (const [path, type, body] of streams) {
		const headers = {
			authorization: 'Bearer ada',
			'content-type': type,
			accept: 'text/event-stream',
		};
		const textIn = async (name: string) =>
			(await fetch(`${server.url}/orgs/${name}${path}`, { method: 'POST', headers, body })).text();
		assert.match(await textIn('globex'), new RegExp(inGlobex));
		assert.match(await textIn('initech'), /does not belong/);
	}
});

test('a path or a subdomain names the organization, and two different names are rejected', async () => {
	await using server = await open({ trustedProxies: ['127.0.0.1'] });
	const on = (host: string) => ({ 'x-forwarded-host': host });
	assert.equal(await server.seen('/v1/me'), 'undefined: user');
	assert.equal(await server.seen('/orgs/globex/v1/me'), inGlobex);
	assert.equal(await server.seen('/orgs/z%C3%BCrich/v1/me'), 'zürich: user');
	assert.equal(await server.seen('/v1/me', on('ACME.shop.example.:8443')), inAcme);
	assert.equal(await server.seen('/orgs/acme/v1/me', on('acme.shop.example')), inAcme);
	for (const host of ['www.shop.example', 'shop.example', 'acme.workshop.example'])
		assert.equal(await server.seen('/v1/me', on(host)), 'undefined: user');
	assert.equal(await server.seen('/orgs/globex/v1/me', on('acme.shop.example')), 400);
	assert.equal(await server.seen('/orgs/globex/v1/me', { 'x-team': 'acme' }), 400);
	for (const team of ['', '%', '%00', '..', 'a'.repeat(256)])
		assert.equal(await server.seen('/v1/me', { 'x-team': team }), 400, team);
	await server.reconfigure({ docs: false, auth: organizations(everywhere, users) });
	assert.equal(await server.seen('/v1/me', on('acme.shop.example')), 'undefined: user');
});

test('the typed client names its organization, which no gateway ignores', async () => {
	await using server = await open();
	const clientIn = (organization: string) =>
		httpClient(Desk, { baseUrl: server.url, token: () => 'ada', organization });
	assert.deepEqual(await clientIn('zürich').me(), { seen: 'zürich: user' });
	assert.deepEqual(await Array.fromAsync(clientIn('acme').watch()), [{ seen: inAcme }]);
	await assert.rejects(clientIn('zürich').write(), { code: 'FLOTILLA_FORBIDDEN' });
	await server.reconfigure({ docs: false, auth: users });
	await assert.rejects(clientIn('acme').me(), { code: 'FLOTILLA_FORBIDDEN' });
});

test('a stranger is a guest of public operations, unless the request may repeat a command', async () => {
	const routes = [
		route('POST /who', { auth: 'public' }, ({ principal }) =>
			Response.json({ seen: `${principal?.tenant}` }),
		),
	];
	await using server = await open({ routes });
	assert.equal(await server.seen('/orgs/initech/v1/open'), 'undefined: undefined');
	assert.equal(
		await server.seen('/orgs/acme/v1/open', { authorization: '' }),
		'undefined: undefined',
	);
	assert.equal(await server.seen('/orgs/acme/who', {}, 'POST'), 'acme');
	assert.equal(
		await server.seen('/orgs/initech/v1/write', { 'idempotency-key': 'a' }, 'POST'),
		403,
	);
});

test('a credential with a tenant or of another verifier cannot choose one', async () => {
	const slugs = new Map([
		['a', 'acme'],
		['g', 'globex'],
	]);
	const partner: Verifier = async (token) => (token === 'partner' ? ada : undefined);
	const auth = credentials(
		organizations(
			{ ...everywhere, tenantOf: (slug) => slugs.get(slug), tenants: 'all', scopes: ['user'] },
			users,
		),
		granting({ tenants: [], scopes: ['user'] }, partner),
		apiKeys({
			find: async () => ({ ...ada, tenant: 'acme' }),
			bearerPrefix: 'sk_',
			tenants: 'all',
			scopes: 'all',
		}),
	);
	await using server = await open({ auth });
	const seenBy = (token: string, slug: string) =>
		server.seen(`/orgs/${slug}/v1/me`, { authorization: `Bearer ${token}` });
	assert.equal(await seenBy('ada', 'g'), 'globex: user');
	assert.equal(await seenBy('partner', 'g'), 403);
	for (const token of ['ada', 'bound', 'sk_1'])
		assert.equal(await seenBy(token, 'a'), 'acme: user');
	for (const token of ['bound', 'sk_1']) assert.equal(await seenBy(token, 'g'), 403);
	for (const token of ['ada', 'bound', 'partner']) assert.equal(await seenBy(token, 'acme'), 403);
});

test('a failed look-up of a role admits nobody', async () => {
	for (const scopesIn of [() => Promise.reject(new Error('down')), () => 'user' as never]) {
		await using server = await open({ auth: organizations({ ...everywhere, scopesIn }, users) });
		assert.equal(await server.seen('/orgs/acme/v1/me'), 503);
	}
});

test('caches and pages of other origins are told of the headers that choose a tenant', async () => {
	await using upstream = await Upstream.open((_, response) => response.end());
	const origin = 'https://page.example';
	await using server = await open({
		cors: { origins: [origin] },
		routes: [proxy('/erp/*', { to: upstream.origin, auth: 'member' })],
	});
	const headersOf = async (...request: Parameters<typeof server.send>) => {
		const response = await server.send(...request);
		await response.bytes();
		assert.ok(response.ok);
		return response.headers;
	};
	const named = { 'x-team': 'acme' };
	const both = /flotilla-organization, x-team/;
	assert.equal((await headersOf('/v1/me', named)).get('cache-control'), 'no-store');
	for (const path of ['/v1/cached', '/erp/a'])
		assert.match(String((await headersOf(path, named)).get('vary')), both);
	const preflight = await headersOf(
		'/orgs/acme/v1/me',
		{ origin, 'access-control-request-method': 'GET' },
		'OPTIONS',
	);
	assert.match(String(preflight.get('access-control-allow-headers')), both);
});

test('a verifier sees the request, through every wrapper', async () => {
	const own: Verifier = async (_, request) => ({
		...ada,
		tenant: `${request?.method} ${request?.url} ${request?.headers['x-a']}`,
	});
	await using server = await open({
		auth: credentials(granting({ tenants: 'all', scopes: 'all' }, own)),
	});
	assert.equal(await server.seen('/v1/me', { 'x-a': 'b' }), 'GET /v1/me b: user');
});

test('an API key has one rate and one expiry in both headers', async () => {
	const known = new Map<string, Verified>([
		[hash('sha256', 'sk_1'), ada],
		[hash('sha256', 'sk_old'), { ...ada, expiresAtMs: 1 }],
		[hash('sha256', 'plain'), ada],
	]);
	const auth = apiKeys({ find: async (digest) => known.get(digest), bearerPrefix: 'sk_' });
	await using server = await open({
		auth,
		rates: [{ by: 'apiKey', requests: 1, perSeconds: 3_600 }],
	});
	for (const key of ['sk_old', 'sk_unknown', 'plain'])
		assert.equal(await server.seen('/v1/me', { authorization: `Bearer ${key}` }), 401);
	assert.equal(await server.seen('/v1/me', { authorization: 'Bearer sk_1' }), 'undefined: user');
	assert.equal(await server.seen('/v1/me', { authorization: '', 'x-api-key': 'sk_1' }), 429);
});

test('a configuration that would hide or expose a route is rejected', async () => {
	const invalid = { code: 'FLOTILLA_CONFIGURATION' };
	const routes = [route('GET /orgs/{id}/members', { auth: 'user' }, () => new Response())];
	await assert.rejects(open({ routes }), invalid);
	const auth = organizations(everywhere, users);
	await assert.rejects(gatewayHandler(fleet, { auth }), invalid);
	assert.throws(() => credentials(auth, auth), /used twice/);
	for (const mistake of [
		{ pathPrefix: '/orgs/{id}' },
		{ subdomainOf: '*.shop.example' },
		{ header: '' },
	])
		assert.throws(() => organizations({ scopesIn, ...mistake }, users), invalid);
});

test('the OpenAPI document has the header in the operations that need credentials', async () => {
	await using server = await open({});
	const { paths } = JSON.parse(await (await fetch(`${server.url}/openapi.json`)).text());
	const names = (path: string) => JSON.stringify(paths[path].get).includes('Flotilla-Organization');
	assert.deepEqual([names('/v1/me'), names('/v1/open')], [true, false]);
});
