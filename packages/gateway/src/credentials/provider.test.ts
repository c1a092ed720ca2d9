import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
// @ts-expect-error: the package has no types.
import Provider from 'oidc-provider';
import { openTestGateway } from '../testing-gateway.ts';
import { jwt } from './jwt.ts';

const audience = 'https://shop.example/api';
const back = 'https://shop.example/back';

/** Starts a server that may respond with its own URL. */
async function serve(handlerOf: (url: string) => RequestListener) {
	let handle: RequestListener = () => {};
	const server = createServer((request, response) => handle(request, response));
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	handle = handlerOf(url);
	const close = async (): Promise<void> => {
		server.closeAllConnections();
		await new Promise((resolve) => server.close(resolve));
	};
	return { url, [Symbol.asyncDispose]: close };
}

const resource = {
	scope: 'user operator',
	audience,
	accessTokenFormat: 'jwt',
	jwt: { sign: { alg: 'RS256' } },
};

let provider: Awaited<ReturnType<typeof serve>>;
before(async () => {
	provider = await serve((url) =>
		new Provider(url, {
			clients: [
				{
					client_id: 'page',
					redirect_uris: [back],
					token_endpoint_auth_method: 'none',
					grant_types: ['authorization_code'],
					response_types: ['code'],
				},
			],
			findAccount: (_: unknown, id: string) => ({
				accountId: id,
				claims: () => ({ sub: id }),
			}),
			features: {
				devInteractions: { enabled: true },
				resourceIndicators: {
					enabled: true,
					defaultResource: () => audience,
					useGrantedResource: () => true,
					getResourceServerInfo: () => resource,
				},
			},
		}).callback(),
	);
});
after(() => provider[Symbol.asyncDispose]());

/** Signs a user in, like a browser with its cookies: the authorization code flow with PKCE. */
async function signIn(login: string): Promise<{ access_token: string; id_token: string }> {
	const cookies = new Map<string, string>();
	const follow = async (url: URL, form?: Record<string, string>): Promise<URL> => {
		const response = await fetch(url, {
			headers: { cookie: [...cookies].map((pair) => pair.join('=')).join('; ') },
			redirect: 'manual',
			...(form && { method: 'POST', body: new URLSearchParams(form) }),
		});
		for (const cookie of response.headers.getSetCookie()) {
			const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
			cookies.set(name, value);
		}
		await response.text();
		const next = response.headers.get('location');
		if (next === null) return url;
		const target = new URL(next, url);
		return target.href.startsWith(back) ? target : follow(target);
	};
	const verifier = 'a'.repeat(43);
	const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier));
	const start = new URL(`${provider.url}/auth`);
	start.search = new URLSearchParams({
		client_id: 'page',
		response_type: 'code',
		redirect_uri: back,
		scope: 'openid user',
		code_challenge_method: 'S256',
		code_challenge: Buffer.from(digest).toString('base64url'),
	}).toString();
	const form = await follow(start);
	const consent = await follow(form, { prompt: 'login', login, password: 'x' });
	const end = await follow(consent, { prompt: 'consent' });
	const reply = await fetch(`${provider.url}/token`, {
		method: 'POST',
		body: new URLSearchParams({
			grant_type: 'authorization_code',
			client_id: 'page',
			redirect_uri: back,
			code: end.searchParams.get('code') ?? '',
			code_verifier: verifier,
		}),
	});
	return (await reply.json()) as { access_token: string; id_token: string };
}

test('users of an OpenID Connect provider call operations with its access tokens', async () => {
	const auth = jwt({ issuer: provider.url, audience, scopes: ['user'] });
	await using gateway = await openTestGateway({ auth });
	const ask = (token: string) =>
		gateway.fetch('/v1/member', { headers: { authorization: `Bearer ${token}` } });
	const { access_token: access, id_token: identity } = await signIn('ada');
	const response = await ask(access);
	assert.equal(response.status, 200);
	assert.equal(((await response.json()) as { subject: string }).subject, 'ada');
	// The identity token identifies the user to the page, and is meant for nobody else.
	assert.equal((await ask(identity)).status, 401);
	const elsewhere = jwt({ issuer: provider.url, audience: 'https://other.example' });
	assert.equal(await elsewhere(access), undefined);
});

test('a provider without an audience is rejected at startup', () => {
	assert.throws(() => jwt({ issuer: provider.url } as never), /needs your audience/);
});

test('a provider whose keys could be replaced in transit is rejected at startup', () => {
	for (const issuer of ['http://login.example', 'http://localhost.example', 'login.example']) {
		assert.throws(() => jwt({ issuer, audience }), /https:/);
	}
	jwt({ issuer: 'https://login.example', audience });
});

test('a configuration of another issuer, and one that cannot be read, give no keys', async () => {
	const { access_token: access } = await signIn('ada');
	for (const [status, body] of [
		[200, { issuer: provider.url, jwks_uri: `${provider.url}/jwks` }],
		[404, {}],
		[302, {}],
	] as const) {
		await using other = await serve(() => (_, response) => {
			response.writeHead(status, { location: `${provider.url}/.well-known/openid-configuration` });
			response.end(JSON.stringify(body));
		});
		const verify = jwt({ issuer: other.url, audience });
		await assert.rejects(verify(access), { code: 'FLOTILLA_UNAVAILABLE' }, String(status));
	}
});
