import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { gatewayHandler } from '@flotilla/gateway';
import { type App, app, contract, service } from 'flotilla';
import { bucket } from 'flotilla/bucket';
import { httpClient } from 'flotilla/client';
import { download, file } from 'flotilla/files';
import { type RunOptions, run } from 'flotilla/run';
import { byTenant } from 'flotilla/shards';
import { z } from 'zod';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import office, { Documents } from './app.ts';
import { checkOffice } from './checks.ts';
import { auth, formOf, openOffice, outcomeOf, principalOf } from './testing-office.ts';

const png = (text: string) => new File([text], 'a.png', { type: 'image/png' });
const multipart = { 'content-type': 'multipart/form-data; boundary=b' };
const head = (rest = '') =>
	`--b\r\ncontent-disposition: form-data; name="content"; ${rest || 'filename="a"'}\r\n\r\n`;

test('a bucket in the data directory', async (t) => {
	await using opened = await openOffice();
	await checkOffice(t, opened);
});

test('a bucket behind a gateway in another fleet', async (t) => {
	await using opened = await openOffice({ instances: 1 });
	await checkOffice(t, opened);
});

test('over HTTP', async (t) => {
	await using opened = await openOffice({ gateway: { graphql: true, grpc: true } });
	const post = (body: FormData) => opened.fetch('/v1/posts', { method: 'POST', body });
	const put = (body: string, headers: Record<string, string> = multipart) =>
		opened.fetch('/v1/documents/a', { method: 'PUT', body, headers });

	await t.test('a rejected request leaves no object', async () => {
		const title = ['title', 'a'] as const;
		const image = ['images', png('1')] as const;
		const reference = JSON.stringify({
			name: 'a',
			type: 'a/b',
			sizeBytes: 1,
			checksum: '',
			'~object': 'documents/0',
		});
		const cases: readonly (readonly [() => Promise<Response>, string])[] = [
			[
				() => post(formOf(title, image, ['images', png('x'.repeat(11))])),
				'413 FLOTILLA_BODY_TOO_LARGE',
			],
			[() => post(formOf(title, image, image, image)), '400 FLOTILLA_REQUEST_MALFORMED'],
			[
				() => post(formOf(title, ['images', new File(['1'], 'a')])),
				'415 FLOTILLA_CONTENT_TYPE_UNSUPPORTED',
			],
			[() => post(formOf(image, ['title', png('1')])), '415 FLOTILLA_CONTENT_TYPE_UNSUPPORTED'],
			[
				() => post(formOf(title, image, ['cover', reference])),
				'415 FLOTILLA_CONTENT_TYPE_UNSUPPORTED',
			],
			[() => post(formOf(image)), '422 FLOTILLA_INPUT_INVALID'],
			[() => post(formOf(title, image, ['titel', 'a'])), '422 FLOTILLA_INPUT_INVALID'],
			[() => post(formOf(title, image, ['place', '{'])), '400 FLOTILLA_REQUEST_MALFORMED'],
			[() => post(formOf(title, image, ['__proto__', 'a'])), '400 FLOTILLA_REQUEST_MALFORMED'],
			[
				() => post(formOf(image, ...Array(1_000).fill(['tags', 'a']))),
				'413 FLOTILLA_BODY_TOO_LARGE',
			],
			[() => put(`${head()}cut off`), '400 FLOTILLA_REQUEST_MALFORMED'],
			[() => put(`${head()}whole\r\n--b\r\ncontent-`), '400 FLOTILLA_REQUEST_MALFORMED'],
			[() => put('no form'), '400 FLOTILLA_REQUEST_MALFORMED'],
			[() => put('a', { 'content-type': 'multipart/form-data' }), '400 FLOTILLA_REQUEST_MALFORMED'],
			[
				() => put(`{"content":${reference}}`, { 'content-type': 'application/json' }),
				'422 FLOTILLA_INPUT_INVALID',
			],
			[
				() => put(`${head()}a\r\n--b--`, { ...multipart, authorization: '' }),
				'401 FLOTILLA_UNAUTHENTICATED',
			],
		];
		for (const [send, expected] of cases)
			assert.equal(await outcomeOf(send()), expected, `${send}`);
		await eventually(async () => assert.deepEqual(opened.objects(), []));
	});

	await t.test('an upload whose client leaves is removed', async () => {
		const headers = { ...multipart, authorization: 'Bearer acme' };
		const upload = request(`${opened.url}/v1/documents/a`, { method: 'PUT', headers }).on(
			'error',
			() => {},
		);
		upload.write(head() + 'x'.repeat(6_000_000));
		await eventually(async () => assert.equal(opened.objects().length, 1));
		upload.destroy();
		await eventually(async () => assert.deepEqual(opened.objects(), []));
	});

	await t.test('a large file travels over HTTP/2, after `100 Continue`', async () => {
		const session = connect(opened.url);
		using _ = { [Symbol.dispose]: () => session.destroy() };
		const body = `${head()}${'x'.repeat(9_000_000)}\r\n--b--`;
		const common = { ':path': '/v1/documents/h2', authorization: 'Bearer acme' };
		const upload = session.request({
			...common,
			...multipart,
			':method': 'PUT',
			expect: '100-continue',
			'content-length': body.length,
		});
		await once(upload, 'continue');
		assert.equal(JSON.parse(await text(upload.end(body))).sizeBytes, 9_000_000);
		assert.equal((await text(session.request(common))).length, 9_000_000);
	});

	await t.test('a mounted gateway takes and returns files', async () => {
		await using mounted = await gatewayHandler(opened.fleet, { auth, docs: false });
		const client = httpClient(Documents, {
			baseUrl: 'http://localhost',
			token: () => 'acme',
			fetch: (url, init) => mounted.fetch(new Request(url, init)),
		});
		await client.save({ id: 'mounted', content: png('x'.repeat(1_000_000)) });
		const content = await client.content({ id: 'mounted' });
		assert.deepEqual([content.sizeBytes, (await content.text()).length], [1_000_000, 1_000_000]);
	});

	await t.test('a plain form and the typed client carry other fields beside files', async () => {
		const expected = { title: 'Grüße\r\n', place: { x: 1 }, tags: ['a', 'b'], texts: ['1', '2'] };
		const form = formOf(
			['images[]', png('1')],
			['title', 'Grüße\r\n'],
			['place', '{"x":1}'],
			['tags', 'a'],
			['tags', 'b'],
			['images[]', png('2')],
			['cover', new File([], '')],
		);
		const { echo } = (await (await post(form)).json()) as { echo: string };
		assert.deepEqual(JSON.parse(echo), expected);
		const typed = await opened
			.outer('acme')
			.post({ title: 'a\nb', tags: [], images: [], cover: new Blob(['3']) });
		assert.deepEqual(JSON.parse(typed.echo), { title: 'a\nb', tags: [], texts: ['3'] });
		await assert.rejects(
			opened.outer('acme').save({ id: 'a', content: 'a' as never }),
			/\/content: expected a File/,
		);
	});

	await t.test(
		'the typed client uploads again after a lost response, with one effect',
		async () => {
			let attempts = 0;
			const client = httpClient(Documents, {
				baseUrl: opened.url,
				token: () => 'acme',
				async fetch(url, init) {
					const response = await fetch(url, init);
					if (++attempts > 1) return response;
					await response.text();
					throw new TypeError('fetch failed');
				},
			});
			await client.save({ id: 'retried', content: png('1') });
			assert.deepEqual(
				[attempts, await opened.inner('acme').saves({ id: 'retried' })],
				[2, { count: 1 }],
			);
		},
	);

	await t.test('a name and a type are harmless in a path, a header and a browser', async () => {
		const served = async (name: string, type: string) => {
			await opened.inner('acme').save({ id: 'a', content: { name, type, text: '<script>' } });
			const { headers, body } = await opened.fetch('/v1/documents/a');
			await body?.cancel();
			assert.equal(headers.get('x-content-type-options'), 'nosniff');
			return ['content-type', 'content-disposition', 'content-security-policy'].map((one) =>
				headers.get(one),
			);
		};
		const sandbox = "default-src 'none'; sandbox";
		for (const type of [
			'text/html',
			'image/svg+xml',
			'Text/JavaScript; a=b',
			'image/png, text/html',
			'a/b\r\nc: d',
		])
			assert.deepEqual(await served('..\\../a"\r\nb: c.html', type), [
				'application/octet-stream',
				`attachment; filename="a___b_ c.html"; filename*=UTF-8''a___b_%20c.html`,
				sandbox,
			]);
		assert.deepEqual(await served('é;.png', 'image/png'), [
			'image/png',
			`inline; filename="__.png"; filename*=UTF-8''%C3%A9%3B.png`,
			null,
		]);
	});

	await t.test('a download follows Range, If-Range and If-None-Match', async () => {
		await opened.inner('acme').save({ id: 'a', content: png('0123456789') });
		const { headers } = await opened.fetch('/v1/documents/a', { method: 'HEAD' });
		assert.equal(headers.get('content-length'), '10');
		const etag = headers.get('etag') ?? '';
		for (const [given, expected] of [
			[{ range: 'bytes=7-' }, '206 789'],
			[{ range: 'bytes=8-99', 'if-range': etag }, '206 89'],
			[{ range: 'bytes=-99' }, '206 0123456789'],
			[{ range: 'bytes=7-', 'if-range': '"other"' }, '200 0123456789'],
			[{ range: 'bytes=0-1,3-4' }, '200 0123456789'],
			[{ range: 'bytes=5-4' }, '200 0123456789'],
			[{ range: 'bytes=10-' }, '416 '],
			[{ 'if-none-match': etag }, '304 '],
		] as const) {
			const response = await opened.fetch('/v1/documents/a', { headers: given });
			assert.equal(`${response.status} ${await response.text()}`, expected, JSON.stringify(given));
		}
	});

	await t.test('OpenAPI describes the bytes, and GraphQL leaves their operations out', async () => {
		const text = await (await opened.fetch('/openapi.json')).text();
		assert.doesNotMatch(text, /~object/);
		const { paths } = JSON.parse(text);
		const { schema, encoding } = paths['/v1/posts'].post.requestBody.content['multipart/form-data'];
		assert.deepEqual(
			[schema.properties.images.items.format, schema.properties.cover.description],
			['binary', 'Shown first.'],
		);
		assert.equal(encoding.images.contentType, 'image/*');
		assert.equal(
			paths['/v1/documents/{id}'].get.responses[206].content['*/*'].schema.format,
			'binary',
		);
		const query = encodeURIComponent('{ documentsContent(id: "a") { name } }');
		assert.match(
			await (await opened.fetch(`/graphql?query=${query}`)).text(),
			/Cannot query field/,
		);
	});
});

test('an upload outlasts `requestTimeoutMs` while it makes progress', async () => {
	const limits = { requestTimeoutMs: 1_000, headersTimeoutMs: 1_000 };
	await using opened = await openOffice({ gateway: { limits } });
	const begin = () => {
		const headers = { ...multipart, authorization: 'Bearer acme' };
		const upload = request(`${opened.url}/v1/documents/a`, { method: 'PUT', headers }).on(
			'error',
			() => {},
		);
		upload.write(head());
		return {
			upload,
			status: once(upload, 'response').then(([response]) => response.resume().statusCode),
		};
	};
	const steady = begin();
	using writing = setInterval(() => steady.upload.write('x'.repeat(65_536)), 50);
	// Two in a row, because node:http checks the time of requests only periodically.
	assert.deepEqual([await begin().status, await begin().status], [408, 408]);
	clearInterval(writing);
	steady.upload.end('\r\n--b--');
	assert.equal(await steady.status, 200);
});

test('a client cannot hold more than its share of `uploadsBytes`', async () => {
	await using opened = await openOffice({ gateway: { limits: { uploadsBytes: 16_777_216 } } });
	const headers = { ...multipart, authorization: 'Bearer acme' };
	const held = ['a', 'b'].map((id) =>
		request(`${opened.url}/v1/documents/${id}`, { method: 'PUT', headers }).on('error', () => {}),
	);
	for (const upload of held) upload.write(head() + 'x'.repeat(6_000_000));
	await eventually(async () => assert.equal(opened.objects().length, 2));
	const save = (bytes: number) =>
		opened.outer('acme').save({ id: 'b', content: png('x'.repeat(bytes)) });
	await assert.rejects(save(6_000_000), { code: 'FLOTILLA_OVERLOADED' });
	await save(1_000);
	for (const upload of held) {
		const [response] = await once(upload.end('\r\n--b--'), 'response');
		assert.equal(response.resume().statusCode, 200);
	}
});

async function started(whole: App, options: Partial<RunOptions> = {}) {
	await using opened = new AsyncDisposableStack();
	const { path } = opened.use(mkdtempDisposableSync(join(tmpdir(), 'flotilla-files-')));
	const fleet = opened.use(await run(whole, { dataDir: path, logLevel: 'error', ...options }));
	return Object.assign(opened.move(), { fleet });
}

test('a service passes a file on to another service, and to its own job', async () => {
	const input = z.object({ content: file({ maxBytes: 10 }) });
	const Inbox = contract('inbox', {
		version: 1,
		commands: { take: { input, auth: 'user' }, forward: { input } },
	});
	const needs = { self: Inbox, documents: Documents };
	const inbox = service(Inbox, { migrations: [], uses: [bucket], needs }, ({ tx, call }) => ({
		commands: {
			take: (given) => tx((t) => void t.enqueue.self.forward(given)),
			forward: async ({ content }) => void (await call.documents.save({ id: 'a', content })),
		},
	}));
	await using opened = await started(app('office', [inbox, ...office.services]));
	const caller = { principal: principalOf('acme') };
	await opened.fleet.client(Inbox, caller).take({ content: png('passed') });
	const documents = opened.fleet.client(Documents, caller);
	await eventually(async () =>
		assert.equal(await (await documents.content({ id: 'a' })).text(), 'passed'),
	);
});

test('a start rejects a file that cannot travel, and a bucket that cannot work', async () => {
	const one = file({ maxBytes: 1 });
	const appWith = (operations: object, options: object = { migrations: [], uses: [bucket] }) => {
		const handlers = {
			queries: {},
			commands: {},
			...Object.fromEntries(Object.keys(operations).map((kind) => [kind, { a() {} }])),
		};
		return app('a', [
			service(contract('a', { version: 1, ...operations }), options, () => handlers),
		]);
	};
	const taking = (field: z.ZodType) => ({ a: { input: z.object({ field }) } });
	for (const [whole, message] of [
		[appWith({ commands: taking(one) }, { migrations: [] }), /uses: \[bucket\]/],
		[appWith({}, { uses: [bucket] }), /has no database/],
		[appWith({ queries: taking(one) }), /only a command can take a file/],
		[appWith({ commands: taking(z.array(one)) }), /needs a max/],
		[appWith({ commands: taking(z.object({ one })) }), /not nullable or nested/],
		[appWith({ commands: { a: { output: download() } } }), /only a query/],
		[appWith({ queries: { a: { output: z.object({ one }) } } }), /must be download\(\) as a whole/],
		[
			appWith({}, { migrations: [], uses: [bucket], sharded: byTenant() }),
			/cannot be sharded.*bucket/s,
		],
	] as const)
		await assert.rejects(started(whole), message);
	for (const [settings, message] of [
		[{ url: 's3://files' }, /'url' in the settings of bucket/],
		[{ url: 'http://127.0.0.1:1/files' }, /BUCKET_ACCESS_KEY_ID/],
		[{ region: 'eu-west-1' }, /names no S3 bucket/],
	] as const)
		await assert.rejects(started(office, { settings: { bucket: settings } }), message);
	assert.throws(() => file({ maxBytes: 0 }), /maxBytes is 0/);
	assert.throws(() => file({ maxBytes: 1, types: ['pdf'] }), /media types/);
});

test('files follow their service into another process of the same machine', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-files-'));
	const appDir = directory.path;
	const inProcess = async (dataDir: string) => {
		const fleet = await run(office, { appDir, dataDir, logLevel: 'error' });
		return Object.assign(fleet, {
			documents: fleet.client(Documents, { principal: principalOf('acme') }),
		});
	};
	const texts: string[] = [];
	for (const name of ['.', 'processes/one', 'processes/two']) {
		await using fleet = await inProcess(join(appDir, name));
		await fleet.documents.save({ id: `${texts.length}`, content: new File([name], 'a.txt') });
		texts.push(name);
		for (const [id, text] of texts.entries())
			assert.equal(await (await fleet.documents.content({ id: `${id}` })).text(), text);
	}
});
