import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { testDirectory } from './pages/testing-directory.ts';
import { openTestGateway, type TestGateway } from './testing-gateway.ts';

const origin = 'https://shop.example.com';
const lookalike = 'https://shop.example.com.evil.example';

let gateway: TestGateway;
before(async () => {
	gateway = await openTestGateway({ cors: { origins: [origin, 'http://localhost:5173'] } });
});
after(() => gateway[Symbol.asyncDispose]());

const preflight = (from: string, method: string): RequestInit => ({
	method: 'OPTIONS',
	headers: {
		origin: from,
		'access-control-request-method': method,
		'access-control-request-headers': 'authorization,content-type',
	},
});

/** Returns the headers by which browsers decide. */
function shared({ headers }: Response): Record<string, string> {
	return Object.fromEntries([...headers].filter(([name]) => name.startsWith('access-control-')));
}

const exposed =
	'etag, flotilla-seen, idempotency-replayed, preference-applied, ratelimit, ratelimit-policy, retry-after, traceparent, www-authenticate, x-request-id';

test('a page of a listed origin may read results and errors, and their headers', async () => {
	for (const path of [
		'/v1/probe/a',
		'/v1/probe/missing',
		'/v1/member',
		'/v1/nothing',
		'/v1/count?to=2',
	]) {
		const response = await gateway.fetch(path, { headers: { origin } });
		await response.text();
		assert.deepEqual(
			shared(response),
			{ 'access-control-allow-origin': origin, 'access-control-expose-headers': exposed },
			path,
		);
		assert.equal(response.headers.get('vary'), 'origin');
	}
	using connection = await gateway.connect();
	connection.write(`GET /v1/probe/a HTTP/1.1\r\norigin: ${origin}\r\n\r\n`);
	const { status, headers } = await connection.response();
	assert.equal(status, 400);
	assert.equal(headers.get('access-control-allow-origin'), origin);
});

test('a page of another origin may not, and caches keep the responses apart', async () => {
	for (const from of [
		lookalike,
		'null',
		'https://SHOP.example.com',
		'https://shop.example.com:444',
	]) {
		const response = await gateway.fetch('/v1/probe/a', { headers: { origin: from } });
		assert.equal(response.status, 200);
		assert.deepEqual(shared(response), {}, from);
		assert.equal(response.headers.get('vary'), 'origin');
		assert.deepEqual(shared(await gateway.fetch('/v1/things', preflight(from, 'POST'))), {}, from);
	}
	assert.equal((await gateway.fetch('/v1/probe/a')).headers.get('vary'), 'origin');
});

test('the response to a preflight lists what the path accepts', async () => {
	const response = await gateway.fetch('/v1/things/7', preflight(origin, 'DELETE'));
	assert.equal(response.status, 204);
	assert.deepEqual(shared(response), {
		'access-control-allow-origin': origin,
		'access-control-expose-headers': exposed,
		'access-control-allow-methods': 'DELETE, OPTIONS, PUT',
		'access-control-allow-headers':
			'authorization, connect-protocol-version, connect-timeout-ms, content-type, flotilla-consistency, flotilla-seen, grpc-timeout, idempotency-key, if-match, if-none-match, last-event-id, prefer, traceparent, tracestate, x-grpc-web, x-request-id, x-user-agent',
		'access-control-max-age': '600',
	});
	assert.equal((await gateway.fetch('/v1/nothing', preflight(origin, 'GET'))).status, 404);
	const plain = await gateway.fetch('/v1/things/7', { method: 'OPTIONS', headers: { origin } });
	assert.equal(plain.headers.get('access-control-allow-methods'), null);
});

test('browsers may send cookies only if the option allows it', async () => {
	await using open = await openTestGateway({ cors: { origins: [origin], credentials: true } });
	const response = await open.fetch('/v1/probe/a', { headers: { origin } });
	assert.equal(response.headers.get('access-control-allow-credentials'), 'true');
});

test('without the option no page of another origin may read anything', async () => {
	await using closed = await openTestGateway();
	const response = await closed.fetch('/v1/probe/a', { headers: { origin } });
	assert.deepEqual(shared(response), {});
	assert.equal(response.headers.get('vary'), null);
	assert.deepEqual(shared(await closed.fetch('/v1/things', preflight(origin, 'POST'))), {});
});

test('pages depend on the encoding and on the origin', async () => {
	await using directory = await testDirectory({ 'a.txt': 'ahoy '.repeat(1_000) });
	await using pages = await openTestGateway({
		pages: [{ at: '/', directory: directory.path }],
		cors: { origins: [origin] },
	});
	const response = await pages.fetch('/a.txt', { headers: { origin } });
	assert.equal(response.headers.get('vary'), 'origin, accept-encoding');
	assert.equal(response.headers.get('access-control-allow-origin'), origin);
});

test('an invalid origin keeps the gateway from starting', async () => {
	for (const bad of [
		'*',
		'null',
		'',
		'shop.example.com',
		`${origin}/`,
		`${origin}:443`,
		'ftp://a',
	]) {
		await assert.rejects(openTestGateway({ cors: { origins: [bad] } }), (error: Error) => {
			assert.match(error.message, /FLOTILLA_CONFIGURATION.*is not an origin/);
			return true;
		});
	}
	const origins = Array.from({ length: 101 }, (_, index) => `http://localhost:${index + 1}`);
	await assert.rejects(openTestGateway({ cors: { origins } }), /101 origins, but the limit is 100/);
});
