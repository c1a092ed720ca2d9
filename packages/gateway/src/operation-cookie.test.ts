import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { openApiDocument } from 'flotilla/internal';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { type Gateway, gateway } from './gateway.ts';
import { OperationCookie } from './operation-cookie.ts';
import { Upstream } from './proxy/testing-upstream.ts';
import { proxy } from './proxy-route.ts';
import { endpointsOf } from './routes.ts';

const Kept = z.object({ secret: z.string().optional(), seen: z.string().optional() });
const Keeper = contract('keeper', {
	version: 1,
	commands: {
		begin: {
			input: z.object({ secret: z.string() }),
			output: z.object({ kept: z.string().optional(), seen: z.string() }),
			http: { route: 'POST /begin', cookie: 'kept' },
			auth: 'public',
			idempotent: true,
		},
		renew: {
			input: z.object({ kept: z.string().optional() }),
			output: Kept.extend({ kept: z.string().optional() }),
			http: { route: 'POST /renew', cookie: 'kept' },
			auth: 'public',
			idempotent: true,
		},
		end: {
			input: z.object({ kept: z.string().optional() }),
			http: { route: 'DELETE /session', cookie: 'kept' },
			auth: 'public',
			idempotent: true,
		},
	},
});

const ran: unknown[] = [];
const keeper = service(Keeper, () => ({
	commands: {
		begin: ({ secret }) => ({ kept: secret, seen: 'nothing' }),
		renew: ({ kept }) => {
			ran.push(kept);
			return kept === undefined || kept === 'old' ? {} : { kept: `${kept}+`, seen: kept };
		},
		end: ({ kept }) => void ran.push(kept),
	},
}));

let server: Gateway;
const opened = new AsyncDisposableStack();
before(async () => {
	const data = opened.use(await mkdtempDisposable(join(tmpdir(), 'cookies-')));
	const logs = { write: () => {}, flush: async () => {} };
	const fleet = opened.use(
		await run(app('cookies', [keeper]), { dataDir: data.path, host: { ...nodeHost(), logs } }),
	);
	const cors = { origins: ['https://app.example'], credentials: true };
	const erp = opened.use(
		await Upstream.open(({ headers }, response) => {
			response.setHeader('set-cookie', String(headers['x-set'] ?? 'x=1').split('|'));
			response.end(JSON.stringify(headers.cookie));
		}),
	);
	const routes = [proxy('/v1/erp/*', { to: erp.origin, auth: 'public' })];
	server = opened.use(await gateway(fleet, { port: 0, cors, routes }));
});
after(() => opened.disposeAsync());

async function send(route: string, headers: Record<string, string> = {}, body?: unknown) {
	const [method = '', path] = route.split(' ');
	const response = await fetch(`${server.url}/v1${path}`, {
		method,
		headers: { ...headers, ...(body !== undefined && { 'content-type': 'application/json' }) },
		...(body !== undefined && { body: JSON.stringify(body) }),
	});
	const text = await response.text();
	return {
		status: response.status,
		body: text === '' ? undefined : JSON.parse(text),
		cookie: response.headers.get('set-cookie'),
	};
}

const rules = 'Path=/; Secure; HttpOnly; SameSite=Strict';

test('a browser keeps the secret of a result in a cookie, which no script can read', async () => {
	const { body, cookie } = await send('POST /begin', {}, { secret: 'a.b-c_d' });
	assert.deepEqual(body, { seen: 'nothing' });
	assert.equal(cookie, `__Host-keeper.kept=a.b-c_d; ${rules}`);
	const renewed = await send('POST /renew', { cookie: 'x=1; __Host-keeper.kept=a.b-c_d; y=2' });
	assert.deepEqual(renewed.body, { seen: 'a.b-c_d' });
	assert.equal(renewed.cookie, `__Host-keeper.kept=a.b-c_d+; ${rules}`);
});

test('a result without a secret deletes the cookie, and so does an empty result', async () => {
	for (const [route, status] of [
		['POST /renew', 200],
		['DELETE /session', 204],
	] as const) {
		const response = await send(route, { cookie: '__Host-keeper.kept=old' });
		assert.equal(ran.at(-1), 'old');
		assert.equal(response.status, status);
		assert.equal(response.cookie, `__Host-keeper.kept=; ${rules}; Max-Age=0`);
	}
	await send('POST /renew');
	assert.equal(ran.at(-1), undefined, 'a request without a cookie has no secret');
});

test('a cookie that another host of the site can plant is not taken for the secret', async () => {
	// Browsers protect only names that begin with the prefix, and older ones only in this case.
	const names = ['keeper', '__host-keeper', '\u00a0__Host-keeper', '%5F_Host-keeper'];
	for (const name of [...names, 'x=__Host-keeper', 'x=1, __Host-keeper', '=__Host-keeper']) {
		const cookie = `${name}.kept=theirs; __Host-keeper.kept=mine`;
		assert.deepEqual((await send('POST /renew', { cookie })).body, { seen: 'mine' }, name);
	}
});

test('the secret is rejected in a body, and one that is not a valid cookie is a bug', async () => {
	const inBody = await send('POST /renew', {}, { kept: 'x' });
	assert.deepEqual(
		[inBody.status, inBody.body.errors],
		[422, [{ path: '/kept', message: 'This field comes from a cookie' }]],
	);
	for (const secret of ['a;Domain=example', 'a\r\nx: y', 'a b', 'ü', '"', ',']) {
		const response = await send('POST /begin', {}, { secret });
		assert.deepEqual([response.status, response.cookie], [500, null], secret);
	}
});

test('a page of another origin can neither use the cookie nor plant one', async () => {
	const { host } = new URL(server.url);
	const cookie = '__Host-keeper.kept=mine';
	for (const [headers, isAllowed] of [
		[{ 'sec-fetch-site': 'same-origin', origin: server.url }, true],
		[{ 'sec-fetch-site': 'cross-site', origin: 'https://app.example' }, true],
		[{ origin: server.url }, true],
		[{}, true],
		[{ 'sec-fetch-site': 'cross-site', origin: 'https://evil.example' }, false],
		[{ 'sec-fetch-site': 'same-site', origin: 'https://blog.app.example' }, false],
		[{ 'sec-fetch-site': 'none' }, false],
		[{ 'sec-fetch-site': 'cross-site' }, false],
		[{ origin: 'https://evil.example' }, false],
		[{ origin: `http://${host}.evil.example` }, false],
		[{ origin: 'null' }, false],
	] as const) {
		for (const route of ['POST /renew', 'DELETE /session', 'POST /begin']) {
			const before = ran.length;
			const body = route === 'POST /begin' ? { secret: 'theirs' } : undefined;
			const response = await send(route, { ...headers, cookie }, body);
			const place = `${route} ${JSON.stringify(headers)}`;
			if (isAllowed) assert.ok(response.status < 300, place);
			else {
				assert.deepEqual(
					[response.status, response.body.code],
					[403, 'FLOTILLA_ORIGIN_NOT_ALLOWED'],
					place,
				);
				assert.deepEqual([response.cookie, ran.length], [null, before], place);
			}
		}
	}
});

test('the OpenAPI document has the cookie, and its field in no body', () => {
	const { paths } = openApiDocument({ title: 'x', version: '1', contracts: [Keeper] }) as never;
	const { post } = paths['/v1/renew'] as { readonly post: Record<string, unknown> };
	assert.deepEqual(
		(post.parameters as { name: string; in: string }[]).map((one) => [one.in, one.name]),
		[['cookie', '__Host-keeper.kept']],
	);
	assert.equal(post.requestBody, undefined);
	assert.doesNotMatch(JSON.stringify(post.responses), /"kept"/);
	assert.match(JSON.stringify(post.responses), /"Set-Cookie"/);
});

test('the cookie of an operation is an optional string of a command that records nothing', () => {
	const Kept = z.object({ kept: z.string().optional() });
	const Required = z.object({ kept: z.string() });
	const Odd = z.object({ kept: z.int().optional() });
	const open = (definition: object) => {
		const http = { route: 'POST /a', cookie: 'kept' } as const;
		const a = { http, auth: 'public', idempotent: true, ...definition };
		const [route] = endpointsOf([contract('keeper', { version: 1, commands: { a } })]).flatMap(
			({ routes }) => routes,
		);
		assert.ok(route);
		return OperationCookie.of(route, undefined);
	};
	for (const sides of [{ input: Kept }, { output: Kept }, { input: Kept, output: Kept }]) {
		assert.ok(open(sides));
	}
	assert.throws(() => open({ input: Kept, idempotent: false }), /only a command with `idempotent`/);
	for (const sides of [
		{},
		{ input: Required },
		{ input: Kept, output: Required },
		{ output: Odd },
	]) {
		assert.throws(() => open(sides), /'kept' must be an optional string/);
	}
});

test('the cookie of an operation never reaches an external service', async () => {
	const seen = async (cookie: string) => (await send('GET /erp/a', { cookie })).body;
	assert.equal(await seen('x=1; __Host-keeper.kept=secret;y=2'), 'x=1; y=2');
	assert.equal(await seen('__Host-keeper.kept=secret'), undefined);
});

test('an external service cannot set the cookie of an operation', async () => {
	for (const planted of ['__Host-keeper.kept=theirs', '__Host-keeper.kept \t=theirs']) {
		const set = (cookies: string) => send('GET /erp/a', { 'x-set': cookies });
		assert.equal((await set(`${planted}; ${rules}`)).cookie, null);
		assert.equal((await set(`x=1|${planted}|y=2`)).cookie, 'x=1, y=2');
	}
});
