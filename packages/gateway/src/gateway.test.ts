import assert from 'node:assert/strict';
import { after, before, mock, test } from 'node:test';
import { openTestGateway, type TestGateway } from './testing-gateway.ts';

let gateway: TestGateway;
before(async () => {
	gateway = await openTestGateway();
});
after(() => gateway[Symbol.asyncDispose]());

const user = { authorization: 'Bearer user-token-ada' };

async function resultKindOf(path: string, init?: RequestInit): Promise<[number, unknown]> {
	const response = await gateway.fetch(path, init);
	return [response.status, await response.json()];
}

function post(body: unknown, headers: Record<string, string> = {}): RequestInit {
	return {
		method: 'POST',
		headers: { 'content-type': 'application/json', ...headers },
		body: JSON.stringify(body),
	};
}

test('path and query make the input of a query', async () => {
	assert.deepEqual(await resultKindOf('/v1/probe/a%2Fb%20c?limit=3&open=true&tag=x&tag=y'), [
		200,
		{ input: { id: 'a/b c', limit: 3, open: true, tag: ['x', 'y'] } },
	]);
});

test('path and body make the input of a command', async () => {
	const renaming = { ...post({ name: 'b' }), method: 'PUT' };
	assert.deepEqual(await resultKindOf('/v1/things/7', renaming), [
		200,
		{ input: { id: 7, name: 'b' } },
	]);
});

test('the status of a command is what its contract says, and 204 when there is no result', async () => {
	const written = await gateway.fetch('/v1/things', post({ name: 'a' }));
	assert.equal(written.status, 201);
	assert.match(written.headers.get('content-type') ?? '', /^application\/json\b/);
	const pinged = await gateway.fetch('/v1/ping', { method: 'POST' });
	assert.equal(pinged.status, 204);
	assert.equal(await pinged.text(), '');
});

test('a declared error is a problem with its data and status', async () => {
	const response = await gateway.fetch('/v1/probe/missing');
	assert.equal(response.status, 404);
	assert.equal(response.headers.get('content-type'), 'application/problem+json');
	assert.deepEqual(await response.json(), {
		type: 'urn:flotilla:error:probe@1/find/notFound',
		title: 'Not found',
		status: 404,
		detail: "The operation failed with 'notFound'.",
		code: 'notFound',
		requestId: response.headers.get('x-request-id'),
		effect: 'none',
		data: { name: 'missing' },
	});
	assert.equal((await gateway.fetch('/v1/probe/odd')).status, 418);
});

test('every problem has the media type of problems, without parameters', async () => {
	for (const [path, status] of [
		['/v1/probe/missing', 404],
		['/v1/probe/odd', 418],
		['/v1/broken', 500],
		['/v1/hurried?name=typed', 504],
		['/v1/member', 401],
		['/v1/count?to=-1', 404],
		['/v1/nothing', 404],
		['/v1/things/7', 405],
		['/v1/probe/a?limit=x', 422],
	] as const) {
		const response = await gateway.fetch(path);
		assert.equal(response.status, status, path);
		assert.equal(response.headers.get('content-type'), 'application/problem+json', path);
		assert.equal(((await response.json()) as { status: number }).status, status);
	}
});

test('a bug is reported only with the request id', async () => {
	const response = await gateway.fetch('/v1/broken', { headers: { 'x-request-id': 'look-me-up' } });
	const text = await response.text();
	assert.equal(response.status, 500);
	assert.ok(!/hunter2|secret|Error:|node:/.test(text), text);
	assert.match(text, /look-me-up/);
	assert.equal(JSON.parse(text).code, 'FLOTILLA_HANDLER_FAILED');
});

test('a call that outlives its deadline gets 504', async () => {
	assert.deepEqual(
		(await resultKindOf('/v1/hurried?name=slow')).map(
			(part) => (part as { code?: string }).code ?? part,
		),
		[504, 'FLOTILLA_DEADLINE_EXCEEDED'],
	);
});

test('HEAD responds as GET does, without the body', async () => {
	const head = await gateway.fetch('/v1/probe/a', { method: 'HEAD' });
	const get = await gateway.fetch('/v1/probe/a');
	assert.equal(head.status, 200);
	assert.equal(await head.text(), '');
	assert.equal(head.headers.get('content-length'), get.headers.get('content-length'));
	assert.equal((await gateway.fetch('/v1/count?to=3', { method: 'HEAD' })).status, 200);
	assert.equal((await gateway.fetch('/v1/probe/missing', { method: 'HEAD' })).status, 404);
});

test('OPTIONS lists the methods of a path', async () => {
	for (const [path, allow] of [
		['/v1/probe/a', 'GET, HEAD, OPTIONS'],
		['/v1/things/7', 'DELETE, OPTIONS, PUT'],
		['/health/live', 'GET, HEAD, OPTIONS'],
	] as const) {
		const response = await gateway.fetch(path, { method: 'OPTIONS' });
		assert.equal(response.status, 204);
		assert.equal(response.headers.get('allow'), allow);
	}
	assert.equal((await gateway.fetch('/v1/nothing', { method: 'OPTIONS' })).status, 404);
});

test('an unsupported method is rejected with the list of supported ones', async () => {
	const response = await gateway.fetch('/v1/things/7', { ...post({ name: 'b' }), method: 'PATCH' });
	assert.equal(response.status, 405);
	assert.equal(response.headers.get('allow'), 'DELETE, OPTIONS, PUT');
	assert.equal(((await response.json()) as { code: string }).code, 'FLOTILLA_METHOD_NOT_ALLOWED');
});

test('the handler gets the principal, and an operation with a scope requires one', async () => {
	assert.deepEqual(await resultKindOf('/v1/member', { headers: user }), [
		200,
		{ input: null, subject: 'ada' },
	]);
	assert.deepEqual((await resultKindOf('/v1/probe/a', { headers: user }))[1], {
		input: { id: 'a' },
		subject: 'ada',
	});
	const anonymous = await gateway.fetch('/v1/member');
	assert.equal(anonymous.status, 401);
	assert.equal(anonymous.headers.get('www-authenticate'), 'Bearer');
	const invalid = await gateway.fetch('/v1/member', { headers: { authorization: 'Bearer x' } });
	assert.equal(invalid.status, 401);
	assert.equal(invalid.headers.get('www-authenticate'), 'Bearer error="invalid_token"');
	const guest = { authorization: 'Bearer guest-token-bob' };
	const forbidden = await gateway.fetch('/v1/member', { headers: guest });
	assert.equal(forbidden.status, 403);
	assert.equal(
		forbidden.headers.get('www-authenticate'),
		'Bearer error="insufficient_scope", scope="user"',
	);
});

test('an invalid token is rejected by a public operation, too', async () => {
	const response = await gateway.fetch('/v1/probe/a', {
		headers: { authorization: 'Bearer expired' },
	});
	assert.equal(response.status, 401);
	assert.equal(response.headers.get('www-authenticate'), 'Bearer error="invalid_token"');
});

test('responses to commands and to principals are not stored, and no response is sniffed', async () => {
	for (const [path, init, stored] of [
		['/v1/things', post({ name: 'a' }), false],
		['/v1/member', { headers: user }, false],
		['/v1/member', {}, false],
		['/v1/probe/a', {}, true],
	] as const) {
		const response = await gateway.fetch(path, init);
		assert.equal(response.headers.get('cache-control'), stored ? null : 'no-store', path);
		assert.equal(response.headers.get('x-content-type-options'), 'nosniff');
	}
});

test('a valid request id is kept, any other is replaced', async () => {
	for (const [given, taken] of [
		['abc-1.2_3', true],
		['a'.repeat(128), true],
		['a'.repeat(129), false],
		['a b', false],
		['<script>', false],
	] as const) {
		const response = await gateway.fetch('/v1/probe/a', { headers: { 'x-request-id': given } });
		const responded = response.headers.get('x-request-id') ?? '';
		assert.equal(responded === given, taken);
		assert.match(responded, /^[\w.-]{1,128}$/);
	}
});

test('a trace continues through the gateway into the call, and comes back to the client', async () => {
	const trace = '0af7651916cd43dd8448eb211c80319c';
	const log = mock.method(gateway.fleet.telemetry, 'log');
	mock.method(gateway.fleet.telemetry, 'logs', () => true);
	const response = await gateway.fetch('/v1/probe/traced', {
		headers: { traceparent: `00-${trace}-b7ad6b7169203331-01`, 'x-request-id': 'traced' },
	});
	await response.text();
	const line = () => log.mock.calls.find(({ arguments: [, , of] }) => of?.request_id === 'traced');
	await ended(() => line() !== undefined);
	const [level, , fields, traced] = line()?.arguments ?? [];
	mock.restoreAll();
	const spans = gateway.fleet.telemetry.spans.list().filter((span) => span.trace.traceId === trace);
	const server = spans.find(({ name }) => name === 'GET /v1/probe/{id}');
	const call = spans.find(({ name }) => name === 'probe@1/find');
	assert.equal(server?.kind, 'server');
	assert.equal(server?.trace.parentSpanId, 'b7ad6b7169203331');
	assert.equal(call?.trace.parentSpanId, server?.trace.spanId);
	assert.equal(response.headers.get('traceparent'), server?.trace.traceparent);
	assert.equal(level, 'info');
	assert.equal(traced?.traceId, trace);
	assert.equal(typeof fields?.duration_ms, 'number');
	const { duration_ms: _, ...rest } = fields ?? {};
	assert.deepEqual(rest, {
		request_id: 'traced',
		http_request_method: 'GET',
		http_response_status_code: 200,
		http_route: '/v1/probe/{id}',
	});
});

/** Waits for a condition that needs only turns of the event loop, no time. */
async function ended(condition: () => boolean): Promise<void> {
	while (!condition()) await new Promise(setImmediate);
}

test('requests are measured by method, route and status', async () => {
	await gateway.fetch('/v1/probe/a');
	await gateway.fetch('/v1/nowhere/at/all');
	const text = gateway.fleet.telemetry.metrics.prometheusText();
	const name = 'http_server_request_duration_seconds_count';
	assert.match(
		text,
		new RegExp(
			`${name}{http_request_method="GET",http_route="/v1/probe/{id}",http_response_status_code="200"} \\d+`,
		),
	);
	assert.match(text, new RegExp(`${name}{http_request_method="GET",http_route="",http_response`));
});

test('the document describes the operations', async () => {
	const response = await gateway.fetch('/openapi.json');
	const document = (await response.json()) as { info: { title: string }; paths: object };
	assert.equal(document.info.title, 'probed');
	assert.ok('/v1/probe/{id}' in document.paths);
});

test('health probes get a response', async () => {
	assert.deepEqual(await resultKindOf('/health/live'), [200, { live: true }]);
	assert.deepEqual(await resultKindOf('/health/ready'), [200, { ready: true }]);
});

test('readiness probes share one check a second', async (t) => {
	await using own = await openTestGateway();
	const { clock, disk } = own.fleet.host;
	let nowMs = clock.monotonicMs();
	t.mock.method(clock, 'monotonicMs', () => nowMs);
	const { mock } = t.mock.method(disk, 'open');
	const probe = async (): Promise<number> => {
		assert.equal((await own.fetch('/health/ready')).status, 200);
		return mock.callCount();
	};
	assert.deepEqual([await probe(), await probe()], [1, 1]);
	nowMs += 1_000;
	assert.equal(await probe(), 2);
	const closed = own.fleet.close();
	assert.equal((await own.fetch('/health/ready')).status, 503);
	await closed;
});

test('the gateway does not expose its metrics', async () => {
	assert.equal((await gateway.fetch('/metrics', { headers: user })).status, 404);
});
