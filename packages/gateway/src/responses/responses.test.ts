import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service, stream } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { type GatewayOptions, gateway } from '../gateway.ts';
import { testTokens } from '../testing-gateway.ts';
import { transform } from './transform.ts';

const Note = z.object({ text: z.string(), version: z.int() });
const sized = { input: z.object({ size: z.int() }), output: Note, auth: 'public' } as const;
const Notes = contract('notes', {
	version: 1,
	queries: {
		get: { ...sized, http: 'GET /notes/{size}' },
		versioned: { ...sized, http: { route: 'GET /versioned/{size}', version: 'version' } },
	},
	commands: { write: { ...sized, http: 'POST /notes/{size}', idempotent: true } },
});
const note = ({ size }: { size: number }) => ({ text: 'x'.repeat(size), version: 7 });
const notes = service(Notes, () => ({
	queries: { get: note, versioned: note },
	commands: { write: note },
}));

async function openNotes(options: GatewayOptions = {}) {
	await using opened = new AsyncDisposableStack();
	const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'notes-')));
	const lines: string[] = [];
	const logs = {
		write: (record: unknown) => void lines.push(JSON.stringify(record)),
		flush: async () => {},
	};
	const fleet = opened.use(
		await run(app('notes', [notes]), { dataDir, host: { ...nodeHost(), logs } }),
	);
	const { url, address } = opened.use(await gateway(fleet, { port: 0, ...options }));
	const ask = (path: string, headers: Record<string, string> = {}, method = 'GET') =>
		fetch(`${url}${path}`, { headers, method });
	return Object.assign(opened.move(), { ask, lines, port: address.port });
}

test('a client that has cached the response gets 304, whether it got it compressed or not', async () => {
	await using server = await openNotes();
	for (const path of ['/v1/notes/1', '/v1/notes/5000', '/v1/versioned/5000', '/openapi.json']) {
		const first = await server.ask(path);
		const known = { 'if-none-match': `"other", ${first.headers.get('etag')}` };
		const again = await server.ask(path, known);
		assert.equal(again.status, 304);
		for (const name of ['etag', 'vary'])
			assert.equal(again.headers.get(name), first.headers.get(name));
		assert.equal(
			(await server.ask(path, { ...known, 'accept-encoding': 'identity' }, 'HEAD')).status,
			304,
		);
		assert.equal((await server.ask('/v1/notes/2', known)).status, 200);
	}
	assert.equal((await server.ask('/v1/notes/x', { 'if-none-match': '*' })).status, 422);
});

test('a browser that has cached the response for guests gets that for its user after signing in', async () => {
	await using server = await openNotes({ auth: testTokens });
	const headers = { 'if-none-match': '"7"', authorization: 'Bearer user-token-ada' };
	const response = await server.ask('/v1/versioned/1', headers);
	assert.deepEqual([response.status, response.headers.get('etag')], [200, '"7"']);
});

test('large responses to GraphQL queries are compressed, and those to mutations never', async () => {
	await using server = await openNotes({ graphql: true });
	for (const [query, coding] of [
		['{ note: notesGet(size: 5000) { text version } }', 'gzip'],
		['mutation { note: notesWrite(size: 5000) { text version } }', null],
	]) {
		const response = await fetch(`http://127.0.0.1:${server.port}/graphql`, {
			method: 'POST',
			headers: { 'content-type': 'application/json', 'accept-encoding': 'gzip' },
			body: JSON.stringify({ query }),
		});
		assert.deepEqual(await response.json(), { data: { note: note({ size: 5_000 }) } });
		assert.equal(response.headers.get('content-encoding'), coding);
	}
});

test('large responses to GET are compressed as the client prefers, and those to commands never', async () => {
	await using server = await openNotes({ cors: { origins: [] } });
	for (const [accepted, coding, tag] of [
		['gzip, br', 'br', 'W/"7"'],
		['gzip', 'gzip', 'W/"7"'],
		['gzip;q=0', null, '"7"'],
	] as const) {
		const response = await server.ask('/v1/versioned/5000', { 'accept-encoding': accepted });
		const headers = ['content-encoding', 'etag', 'vary'].map((name) => response.headers.get(name));
		assert.deepEqual(headers, [coding, tag, 'origin, accept-encoding']);
		assert.deepEqual(await response.json(), note({ size: 5_000 }));
	}
	assert.equal((await server.ask('/v1/notes/10')).headers.get('content-encoding'), null);
	assert.equal(
		(await server.ask('/v1/notes/5000', {}, 'POST')).headers.get('content-encoding'),
		null,
	);
});

test('a response is not compressed if another site may have sent its request with cookies', async () => {
	await using server = await openNotes();
	for (const [site, coding] of [
		['same-origin', 'gzip'],
		['cross-site', null],
	] as const) {
		const headers = { 'accept-encoding': 'gzip', cookie: 'session=1', 'sec-fetch-site': site };
		const response = await server.ask('/v1/notes/5000', headers);
		assert.equal(response.headers.get('content-encoding'), coding);
	}
});

const Envelope = z.object({ data: z.object({ body: z.string() }), requestId: z.string() });
const enveloped = transform(Notes, 'versioned', {
	output: Envelope,
	map: (response, { requestId }) => ({ data: { ...response, body: response.text }, requestId }),
});

test('a transform renames, drops, adds and wraps, and OpenAPI describes the result', async () => {
	await using server = await openNotes({ transforms: [enveloped] });
	const response = await server.ask('/v1/versioned/2', {
		'x-request-id': 'r1',
		'if-none-match': '"7"',
	});
	assert.deepEqual(await response.json(), { data: { body: 'xx' }, requestId: 'r1' });
	assert.equal(response.headers.get('etag'), '"7"');
	assert.deepEqual(await (await server.ask('/v1/notes/2')).json(), note({ size: 2 }));
	const { paths } = JSON.parse(await (await server.ask('/openapi.json')).text());
	const { $schema: _, ...schema } = z.toJSONSchema(Envelope, { io: 'input' });
	assert.deepEqual(paths['/v1/versioned/{size}'].get.responses[200].content, {
		'application/json': { schema },
	});
});

test('a transform that fails gives 500, which says whether the call took effect', async () => {
	await using server = await openNotes({
		transforms: [
			// @ts-expect-error The result does not match the output.
			transform(Notes, 'get', { output: Envelope, map: (response) => response }),
			transform(Notes, 'write', { output: Envelope, map: () => assert.fail('a secret') }),
		],
	});
	for (const [method, wanted] of [
		['GET', 'none'],
		['POST', 'done'],
	]) {
		const { status, effect, detail } = JSON.parse(
			await (await server.ask('/v1/notes/1', {}, method)).text(),
		);
		assert.deepEqual([status, effect], [500, wanted]);
		assert.doesNotMatch(detail, /secret/);
	}
	assert.match(server.lines.join(), /notes@1\/get does not match its output at '\/data'/);
});

test('a transform that cannot work is rejected at startup', async () => {
	const Other = contract('other', {
		version: 1,
		queries: {
			get: { ...sized, http: 'GET /a' },
			watch: { ...sized, output: stream(Note), http: 'GET /b' },
		},
	});
	const form = { output: z.null(), map: () => null };
	// @ts-expect-error It has a streaming result.
	assert.throws(() => transform(Other, 'watch', form), /no stream/);
	await assert.rejects(
		openNotes({ transforms: [transform(Other, 'get', form)] }),
		/no such operation/,
	);
	await assert.rejects(openNotes({ transforms: [enveloped, enveloped] }), /another one/);
});
