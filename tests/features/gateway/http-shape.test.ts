import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { after, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { type ErrorFormat, proxy } from '@flotilla/gateway';
import * as fc from 'fast-check';
import { app, contract, type HttpShape, olderVersion, service } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { z } from 'zod';
import { errors, lenient, openApp, openLibrary } from './testing-library.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const origin = 'https://app.example';
const api = opened.use(
	await openLibrary(lenient, { errors, cors: { origins: [origin], credentials: true } }),
);
const strict = opened.use(await openLibrary({}));
const { send } = api;
const client = httpClient(api.Library, { baseUrl: api.url, token: () => 's:ada' });
const book = { title: 'Emma' };
const session = { cookie: 'theme=dark; session=s%3Aada' };

describe('requests', () => {
	test('each field comes from its place', async () => {
		const { json } = await send('POST /api/books/7?dryRun=true', { book }, { 'x-shelves': '1, 2' });
		assert.deepEqual(json.input, { book_id: '7', book, dryRun: true, shelves: [1, 2] });
		const found = await send('POST /api/search?per_page=5', { filter: book });
		assert.deepEqual(found.json.input, { filter: book, perPage: 5 });
		const tagged = await send('PUT /api/books/7/tags?replace=true', ['a']);
		assert.deepEqual(
			[tagged.status, tagged.json.input],
			[202, { book_id: '7', tags: ['a'], replace: true }],
		);
	});

	test('a field that is unknown or in another place is ignored or rejected, and never used', async () => {
		const bodies = [
			{ book_id: '8' },
			{ reason: 'x' },
			{ dryRun: true },
			{ other: 1 },
			{ book: { ...book, other: 1 } },
		];
		const requests = [
			...bodies.map((more) => ['', { book, ...more }] as const),
			...['?book_id=8', '?reason=x', '?book=x', '?utm=a&utm=b'].map(
				(query) => [query, { book }] as const,
			),
		];
		for (const [query, body] of requests) {
			assert.deepEqual((await send(`POST /api/books/7${query}`, body)).json.input, {
				book_id: '7',
				book,
			});
			assert.equal((await strict.send(`POST /v1/books/7${query}`, body)).status, 422);
		}
		assert.equal((await send('POST /api/ping', { other: 'x'.repeat(20_000) })).status, 200);
		assert.equal((await strict.send('GET /v1/books?locale=de')).status, 422);
	});

	test('a slash at the end matters only by default', async () => {
		for (const path of ['/ping', '/ping/', '/books/7:lend/'])
			assert.equal((await send(`POST /api${path}`)).status, 200);
		assert.equal((await strict.send('POST /v1/ping')).status, 404);
		assert.equal((await strict.send('POST /v1/ping/')).status, 200);
	});

	test('the value of a field cannot choose a custom verb, or leave its directory', async () => {
		const { json } = await send('POST /api/books/a%3Ab:lend');
		assert.deepEqual(json, { name: 'lend', input: { book_id: 'a:b' } });
		await assert.rejects(client.change({ book_id: '7:lend', book }), {
			code: 'FLOTILLA_REQUEST_MALFORMED',
		});
		assert.equal((await send('POST /api/books/..:lend')).status, 400);
	});

	test('both kinds of forms are read, where the binding allows them', async () => {
		const fields = new URLSearchParams('text=tr%C3%A8s+bien&stars=&tags=a&tags=b&csrf=1&csrf=2');
		const parts = new FormData();
		for (const [name, value] of fields) parts.append(name, value);
		for (const form of [fields, parts]) {
			assert.deepEqual((await send('POST /api/reviews', form)).json.input, {
				text: 'très bien',
				tags: ['a', 'b'],
			});
			assert.equal((await send('POST /api/search', form)).status, 415);
		}
		parts.append('photo', new Blob(['x']));
		assert.equal((await send('POST /api/reviews', parts)).status, 415);
		const type = 'application/x-www-form-urlencoded';
		const wide = await send('POST /api/reviews', new Blob(['a&'.repeat(200_000)], { type }));
		assert.equal(wide.json.reason, 'FLOTILLA_BODY_TOO_LARGE');
		const broken = ['text=%ff', 'text=a&text=b', '__proto__=1'].map(
			(one) => new Blob([one], { type }),
		);
		for (const form of [...broken, new Blob(['--'], { type: 'multipart/form-data; boundary=x' })]) {
			assert.equal(
				(await send('POST /api/reviews', form)).json.reason,
				'FLOTILLA_REQUEST_MALFORMED',
			);
		}
	});

	test('a command with GET is neither cached nor run by HEAD', async () => {
		const { status, headers } = await send('GET /api/unsubscribe', undefined, {
			'if-none-match': '*',
		});
		assert.deepEqual([status, headers.get('cache-control')], [200, 'no-store']);
		assert.equal((await send('HEAD /api/unsubscribe')).status, 405);
	});
});

describe('responses', () => {
	test('fields of the output become headers and the body', async () => {
		const { json, headers } = await send('GET /api/books', undefined, { origin });
		assert.deepEqual(
			[json, headers.get('x-total-count'), headers.get('x-note')],
			[['a', 'b'], '7', null],
		);
		assert.equal(headers.get('vary'), 'origin, X-Locale, accept');
		assert.match(headers.get('access-control-expose-headers') ?? '', /x-total-count/);
		const preflight = await send('OPTIONS /api/books', undefined, {
			origin,
			'access-control-request-method': 'GET',
		});
		assert.match(preflight.headers.get('access-control-allow-headers') ?? '', /x-auth, x-locale/);
	});

	test('a redirect has its target and its cookies, and no body', async () => {
		const {
			status,
			headers,
			text: body,
		} = await send('POST /api/login', { user: { email: 'a', password: 'right' } });
		assert.deepEqual([status, headers.get('location'), body], [303, '/home', '']);
		assert.deepEqual(headers.getSetCookie(), ['session=s%3Aada; HttpOnly', 'seen=1']);
	});

	test('no cache may keep a response that sets a cookie, whatever its output says', async () => {
		const user = { email: 'cached', password: 'right' };
		const { status, headers } = await send('POST /api/login', { user });
		assert.deepEqual([status, headers.get('cache-control')], [303, 'no-store']);
	});

	test('a value cannot add a header', async () => {
		const { headers } = await send('GET /api/books/%C3%A9%0D%0Ax:1.jpg');
		assert.equal(headers.get('location'), '/covers/%C3%A9%0D%0Ax:1');
		assert.equal((await send('GET /api/books?note=a%0D%0Ax:1')).status, 500);
	});
});

describe('credentials', () => {
	test('a token counts in each source of the contract, and in no other', async () => {
		for (const headers of [
			{ authorization: 'token s:ada' },
			{ 'x-auth': 's:ada' },
			session,
			{ 'x-auth': 's:ada', cookie: 'session=old' },
		]) {
			assert.equal((await send('GET /api/me', undefined, headers)).json.subject, 'ada');
			assert.equal((await strict.send('GET /v1/me', undefined, headers)).status, 401);
		}
		for (const headers of [
			{ authorization: 'Bearer s:ada' },
			{ authorization: 'Token s:ada', 'x-auth': 'other' },
		]) {
			const response = await send('GET /api/me', undefined, headers);
			assert.deepEqual([response.status, response.headers.get('www-authenticate')], [401, 'Token']);
		}
	});

	test('a page of another site can link to a query, but cannot use the cookie for a command', async () => {
		const forged = { ...session, 'sec-fetch-site': 'cross-site' };
		assert.equal((await send('GET /api/me', undefined, forged)).status, 200);
		assert.equal((await send('POST /api/orders', undefined, forged)).status, 403);
		for (const headers of [forged, session, { ...session, referer: 'http://other.example/' }]) {
			assert.deepEqual((await send('GET /api/unsubscribe', undefined, headers)).json, {
				name: 'unsubscribe',
				input: null,
			});
		}
		await using own = await openLibrary(lenient, { cors: { origins: [origin] } });
		assert.equal(
			(await own.send('POST /api/orders', undefined, { ...forged, origin })).status,
			403,
		);
		for (const line of ['POST /api/orders', 'GET /api/unsubscribe']) {
			assert.equal((await send(line, undefined, { ...forged, origin })).json.subject, 'ada');
		}
	});

	test('a page of another site cannot sign a browser in', async () => {
		const user = { email: 'mallory', password: 'right' };
		assert.equal(
			(await send('POST /api/login', { user }, { 'sec-fetch-site': 'cross-site' })).status,
			403,
		);
	});

	test('a response that caches may keep depends on the credentials', async () => {
		const { headers } = await send('GET /api/books/7.jpg', undefined, session);
		assert.match(headers.get('vary') ?? '', /authorization, x-auth, x-api-key, cookie/);
	});

	test('an outdated cookie makes a guest, unless the request may repeat a command', async () => {
		const old = { cookie: 'session=old' };
		assert.deepEqual((await send('POST /api/orders', undefined, old)).json, {
			name: 'order',
			input: null,
		});
		assert.equal(
			(await send('POST /api/orders', undefined, { ...old, 'idempotency-key': 'k' })).status,
			401,
		);
		assert.equal((await send('GET /api/me', undefined, old)).status, 401);
	});

	test('a proxy route passes no token on', async () => {
		await using upstream = createServer(({ headers }, response) =>
			response.end(JSON.stringify(headers)),
		);
		await once(upstream.listen(0, '127.0.0.1'), 'listening');
		const to = `http://127.0.0.1:${(upstream.address() as AddressInfo).port}`;
		await using own = await openLibrary(lenient, {
			routes: [proxy('/old/*', { to, auth: 'user' })],
		});
		const { json, text: all } = await own.send('GET /old/x', undefined, {
			...session,
			'x-auth': 's:ada',
		});
		assert.deepEqual([json['x-forwarded-user'], json.cookie], ['ada', 'theme=dark']);
		assert.doesNotMatch(all, /s:ada/);
	});

	test('guesses are limited for an account in a nested field, however it is spelled', async () => {
		await using own = await openLibrary(lenient);
		const guess = async (email: string) =>
			(await own.send('POST /api/login', { user: { email, password: 'x' } })).status;
		let count = 0;
		while (count < 18 && (await guess('ada')) === 401) count++;
		assert.deepEqual([await guess('ADA'), await guess('bob')], [429, 401]);
	});
});

describe('errors', () => {
	test('one function formats every kind', async () => {
		const invalid = await send('POST /api/books/7', { book: { title: 1 } });
		assert.deepEqual(
			[invalid.status, invalid.json],
			[400, { reason: 'FLOTILLA_INPUT_INVALID', fields: ['/book/title'] }],
		);
		for (const [line, reason] of [
			['GET /api/me', 'FLOTILLA_UNAUTHENTICATED'],
			['GET /api/books/none.jpg', 'notFound'],
			['GET /nothing', 'FLOTILLA_ROUTE_UNKNOWN'],
			['DELETE /api/me', 'FLOTILLA_METHOD_NOT_ALLOWED'],
		] as const)
			assert.deepEqual((await send(line)).json, { reason });
		assert.match(
			(await send('POST /api/watch', { book_id: '7' })).text,
			/event: problem\ndata: \{"reason":"gone"\}\n\n$/,
		);
		const socket = connect(Number(new URL(api.url).port), '127.0.0.1');
		socket.write('no HTTP\r\n\r\n');
		assert.match(await text(socket), /\r\n\r\n\{"reason":"FLOTILLA_REQUEST_MALFORMED"\}$/);
	});

	test('a function that fails is logged, and the client gets the problem', async () => {
		const faults = [
			() => assert.fail(),
			async () => assert.fail(),
			() => null,
			() => ({ status: 200, body: {} }),
			() => ({ headers: { a: '\r\n' }, body: {} }),
			() => ({ headers: { 'Content-Length': '1' }, body: {} }),
			() => ({ body: 1n }),
		];
		const format: ErrorFormat['format'] = (_, { path }) =>
			faults[Number(path.slice(1))]?.() as never;
		await using own = await openLibrary({}, { errors: { format } });
		for (const index of faults.keys())
			assert.equal((await own.send(`GET /${index}`)).json.code, 'FLOTILLA_ROUTE_UNKNOWN');
		assert.equal(own.logs.filter(({ level }) => level === 'error').length, faults.length);
	});
});

describe('versions', () => {
	function versions(http: HttpShape) {
		const get = {
			http: 'GET /{name}',
			input: z.object({ name: z.string() }),
			auth: 'public',
		} as const;
		const V1 = contract('notes', {
			version: 1,
			http,
			queries: { get: { ...get, output: z.object({ a: z.int() }) } },
		});
		const V2 = contract('notes', {
			version: 2,
			http,
			queries: { get: { ...get, output: z.object({ a: z.int(), b: z.int() }) } },
		});
		const notes = service(V2, () => ({ queries: { get: () => ({ a: 1, b: 2 }) } }));
		return { V2, both: app('notes', [notes, olderVersion(V1, V2, {})]) };
	}

	test('a header chooses among them, and the oldest responds without it', async () => {
		const { V2, both } = versions({ version: { header: 'Api-Version' } });
		await using own = await openApp(both);
		const { json, headers } = await own.send('GET /x');
		assert.deepEqual([json, headers.get('vary')], [{ a: 1 }, 'Api-Version']);
		assert.deepEqual(await httpClient(V2, { baseUrl: own.url }).get({ name: 'x' }), { a: 1, b: 2 });
		assert.deepEqual(await flotillaCall(own.url, 'notes.get', { name: 'x' }), { a: 1, b: 2 });
		assert.match(
			(await own.send('GET /x', undefined, { 'api-version': '3' })).json.detail,
			/It has: 1, 2\./,
		);
	});

	test('without a header they cannot share a route', async () => {
		await assert.rejects(
			openApp(versions({ version: 'none' }).both),
			/same route GET \/\{name\}\. Versions can/,
		);
	});
});

describe('clients', () => {
	test('the input of the typed client arrives unchanged, or is rejected', async () => {
		const inputs = fc.record(
			{
				book_id: fc.string(),
				book: fc.constant(book),
				dryRun: fc.boolean(),
				shelves: fc.array(fc.integer()),
				reason: fc.oneof(fc.string(), fc.string({ unit: 'grapheme' })),
			},
			{ requiredKeys: ['book_id', 'book'], noNullPrototype: true },
		);
		let arrived = 0;
		const property = fc.property(inputs, (input) =>
			client.change(input).then(
				(echo) => {
					arrived++;
					assert.deepEqual(echo, { name: 'change', input, subject: 'ada' });
				},
				(error) => assert.equal(error.effect, 'none'),
			),
		);
		await fc.assert(property);
		assert.ok(arrived > 10, `${arrived} arrived`);
	});

	test('the typed client gets whole outputs and declared errors, but no cookies', async () => {
		assert.deepEqual(await client.list({}), { items: ['a', 'b'], total: 7 });
		assert.deepEqual(await client.signIn({ user: { email: 'b', password: 'right' } }), {
			next: '/home',
		});
		assert.deepEqual((await client.tag({ book_id: '7', tags: [] })).input, {
			book_id: '7',
			tags: [],
		});
		await assert.rejects(client.cover({ book_id: 'none' }), {
			code: 'notFound',
			data: { book_id: 'none' },
		});
		await assert.rejects(Readable.from(client.watch({ book_id: '7' })).toArray(), { code: 'gone' });
	});

	test('flotilla call finds each place in the OpenAPI document', async () => {
		const inputs = {
			change: { book_id: '7', book, dryRun: true, shelves: [1, 2] },
			search: { filter: book, perPage: 5 },
			tag: { book_id: '7', tags: ['a'], replace: true },
		};
		for (const [name, input] of Object.entries(inputs)) {
			assert.deepEqual(await flotillaCall(api.url, `library.${name}`, input), {
				name,
				input,
				subject: 'ada',
			});
		}
	});

	test('the OpenAPI document describes the responses that other clients get', async () => {
		const { paths, components } = (await send('GET /openapi.json')).json;
		const { 200: list, '4XX': rejection } = paths['/api/books'].get.responses;
		assert.equal(list.content['application/json'].schema.type, 'array');
		assert.equal(list.headers['X-Total-Count'].required, true);
		assert.deepEqual(rejection.content['application/json'].schema.required, ['reason']);
		assert.deepEqual(Object.keys(paths['/api/login'].post.responses[303]), [
			'description',
			'headers',
		]);
		assert.ok('multipart/form-data' in paths['/api/reviews'].post.requestBody.content);
		assert.deepEqual(
			paths['/api/me'].get.security.flatMap(Object.keys),
			Object.keys(components.securitySchemes),
		);
	});
});

async function flotillaCall(url: string, id: string, input: object): Promise<unknown> {
	const bin = join(import.meta.dirname, '../../../packages/flotilla/bin/flotilla.js');
	const args = [
		'--conditions=flotilla-src',
		bin,
		'call',
		id,
		JSON.stringify(input),
		'--url',
		url,
		'--json',
	];
	const token = id.startsWith('library') ? ['--token', 's:ada'] : [];
	return JSON.parse((await promisify(execFile)(process.execPath, [...args, ...token])).stdout);
}

test('an ETag that the service sets gives 304', async () => {
	const output = z.object({ text: z.string(), tag: z.string() });
	const http = { route: 'GET /page', responseHeaders: { tag: 'ETag' } } as const;
	const Pages = contract('pages', {
		version: 1,
		queries: { get: { auth: 'public', http, output } },
	});
	await using served = await openApp(
		app('pages', [
			service(Pages, () => ({ queries: { get: () => ({ text: 'a', tag: 'W/"7"' }) } })),
		]),
	);
	const statusWith = async (tag: string) =>
		(await served.send('GET /v1/page', undefined, { 'if-none-match': tag })).status;
	assert.deepEqual([await statusWith('W/"7"'), await statusWith('W/"6"')], [304, 200]);
});
