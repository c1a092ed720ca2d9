import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { apiKeys } from './credentials/api-keys.ts';
import { clientCertificates } from './credentials/client-certificates.ts';
import { credentials, granting, type Verified } from './credentials/verifier.ts';
import { gateway } from './gateway.ts';
import { Upstream } from './proxy/testing-upstream.ts';
import { proxy } from './proxy-route.ts';
import { openTestGateway } from './testing-gateway.ts';

const ada = { subject: 'ada', issuer: 'test', scopes: ['user'] };

/** Every token stands for the same user, and encodes her tenant. */
const auth = async (token: string): Promise<Verified> => ({
	...ada,
	...JSON.parse(Buffer.from(token, 'base64url').toString()),
});

function headersOf(tenant: unknown): Record<string, string> {
	return {
		authorization: `Bearer ${Buffer.from(JSON.stringify({ tenant })).toString('base64url')}`,
	};
}

test('a user has a separate rate in each tenant', async () => {
	const rates = [{ by: 'principal', requests: 1, perSeconds: 3_600 }] as const;
	await using server = await openTestGateway({ auth, rates });
	const statuses: number[] = [];
	for (const tenant of ['acme', 'globex', undefined, 'acme']) {
		statuses.push((await server.fetch('/v1/probe/a', { headers: headersOf(tenant) })).status);
	}
	assert.deepEqual(statuses, [200, 200, 200, 429]);
});

test('a user has a separate share of streams in each tenant', async () => {
	await using server = await openTestGateway({
		auth,
		trustedProxies: ['127.0.0.1'],
		limits: { streams: 3 },
	});
	using connections = new DisposableStack();
	const statuses: string[] = [];
	for (const tenant of ['acme', 'acme', 'acme', 'globex']) {
		const connection = connections.use(await server.connect());
		connection.write(
			`GET /v1/count?to=1&thenFail=false HTTP/1.1\r\nhost: server\r\nx-forwarded-for: 192.0.2.${statuses.length}\r\nauthorization: ${headersOf(tenant).authorization}\r\n\r\n`,
		);
		statuses.push((await connection.until('\r\n\r\n')).slice(9, 12));
	}
	assert.deepEqual(statuses, ['200', '200', '503', '200']);
});

test('attempts count for each tenant, except at a public operation, whose caller could choose any', async () => {
	const attempt = (name: string, scope: string) =>
		({
			input: z.object({ name: z.string() }),
			errors: { wrong: z.object({}) },
			http: { route: `POST /${name}`, limitAttemptsBy: 'name' },
			auth: scope,
			idempotent: true,
		}) as const;
	const commands = { unlock: attempt('unlock', 'user'), enter: attempt('enter', 'public') };
	const doors = service(contract('doors', { version: 1, commands }), () => ({
		commands: {
			unlock: (_input, { errors }) => Promise.reject(errors.wrong({})),
			enter: (_input, { errors }) => Promise.reject(errors.wrong({})),
		},
	}));
	await using data = await mkdtempDisposable(join(tmpdir(), 'tenants-'));
	await using fleet = await run(app('doors', [doors]), { dataDir: data.path, logLevel: 'error' });
	await using server = await gateway(fleet, { port: 0, auth, limits: { attemptsPerAccount: 1 } });
	const limited = async (path: string): Promise<boolean[]> => {
		const results: boolean[] = [];
		for (const tenant of ['acme', 'globex', 'acme']) {
			const response = await fetch(`${server.url}/v1/${path}`, {
				method: 'POST',
				headers: { ...headersOf(tenant), 'content-type': 'application/json' },
				body: '{"name":"admin"}',
			});
			results.push(response.status === 429);
		}
		return results;
	};
	assert.deepEqual(await limited('unlock'), [false, false, true]);
	assert.deepEqual(await limited('enter'), [false, true, true]);
});

test('a proxied service gets exactly the tenant of the caller, and never one that a client claims', async () => {
	await using erp = await Upstream.open((_request, response) => response.end());
	const routes = [proxy('/erp/*', { to: erp.origin, auth: 'public' })];
	await using server = await openTestGateway({ auth, routes });
	const seenWith = async (headers: Record<string, string>) => {
		await server.fetch('/erp/a', { headers: { ...headers, 'x-forwarded-tenant': 'forged' } });
		return erp.requests.at(-1)?.headers['x-forwarded-tenant'];
	};
	assert.equal(await seenWith({}), undefined);
	assert.equal(await seenWith(headersOf(undefined)), undefined);
	for (const tenant of ['acme', 'acme ', ' acme', 'a\r\nX-Forwarded-User: root', 'Zürich', '%61']) {
		assert.equal(decodeURIComponent(String(await seenWith(headersOf(tenant)))), tenant);
	}
});

test('caches learn that a proxied response depends on the credentials', async () => {
	await using erp = await Upstream.open((_request, response) => {
		response.writeHead(200, { 'cache-control': 'max-age=60', vary: 'X-Forwarded-Tenant' }).end();
	});
	const routes = [proxy('/erp/*', { to: erp.origin, auth: 'user' })];
	await using server = await openTestGateway({ auth, routes });
	const { headers } = await server.fetch('/erp/a', { headers: headersOf('acme') });
	assert.equal(headers.get('vary'), 'X-Forwarded-Tenant, authorization, x-api-key');
});

test('credentials with an unusable tenant get 401, whichever verifier accepts them', async () => {
	for (const tenant of ['', 7, null, ['acme'], 'a\0', 'a\ud83d', 'a'.repeat(256)]) {
		const all = { tenants: 'all', scopes: 'all' } as const;
		const keys = apiKeys({ find: async () => ({ ...ada, tenant: tenant as string }) });
		await using server = await openTestGateway({
			auth: credentials(granting(all, auth), granting(all, keys)),
		});
		for (const headers of [headersOf(tenant), { 'x-api-key': 'key' }]) {
			assert.equal((await server.fetch('/v1/probe/a', { headers })).status, 401, String(tenant));
		}
	}
});

test('a tenant for an unknown client certificate is a configuration error', () => {
	const options = { authority: 'a.pem', scopes: { till: [] }, tenants: { tilt: 'acme' } };
	assert.throws(() => clientCertificates(options), { code: 'FLOTILLA_CONFIGURATION' });
});
