import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import { ask, post } from './testing-graphql.ts';

let gateway: TestGateway;
before(async () => {
	gateway = await openTestGateway({ graphql: true });
});
after(() => gateway[Symbol.asyncDispose]());

const ada = { authorization: 'Bearer user-token-ada' };

test('a query gets the fields that it names', async () => {
	const { data } = await ask(gateway, '{ probeFind(id: "a", limit: 3) { input } }');
	assert.deepEqual(data, { probeFind: { input: { id: 'a', limit: 3 } } });
});

test('null counts as absent where the schema has no null', async () => {
	const document = `query ($limit: Int, $tag: [String!]) {
		probeFind(id: "a", limit: $limit, tag: $tag, open: null) { input }
	}`;
	const { data } = await ask(gateway, document, { variables: { limit: null, tag: null } });
	assert.deepEqual(data, { probeFind: { input: { id: 'a' } } });
});

test('a value of the type JSON has only fields that the contract knows', async () => {
	const write = (by: string): string =>
		`mutation { probeWrite(name: "a", by: ${by}, parts: [{ sku: "b" }], marks: { x: 1 }) { input } }`;
	const { data } = await ask(gateway, write('{ kind: "card", number: "1" }'));
	const by = { kind: 'card', number: '1' };
	assert.deepEqual(data, {
		probeWrite: { input: { name: 'a', parts: [{ sku: 'b' }], by, marks: { x: 1 } } },
	});
	const { errors } = await ask(gateway, write('{ kind: "card", number: "1", nubmer: "2" }'));
	assert.equal(errors?.[0]?.extensions.code, 'FLOTILLA_INPUT_INVALID');
	assert.match(errors[0].message, /\/by\/nubmer/);
});

test('a declared error has its code, data and effect, and leaves the other fields', async () => {
	const { data, errors } = await ask(
		gateway,
		'{ a: probeFind(id: "missing") { input } b: probeFind(id: "b") { input } }',
	);
	assert.deepEqual(data, { a: null, b: { input: { id: 'b' } } });
	assert.deepEqual(errors?.[0]?.path, ['a']);
	assert.deepEqual(errors[0].extensions, {
		code: 'notFound',
		effect: 'none',
		data: { name: 'missing' },
	});
	const log = gateway.logs.findLast(({ fields }) => fields?.http_route === '/graphql');
	assert.equal(log?.fields?.outcome, 'notFound');
});

test('a bug in a service reveals nothing, and the log explains it', async () => {
	const { errors } = await ask(gateway, '{ probeBroken }');
	assert.equal(errors?.[0]?.extensions.code, 'FLOTILLA_HANDLER_FAILED');
	assert.doesNotMatch(JSON.stringify(errors), /hunter2|secret\.ts/);
	assert.ok(gateway.logs.some((log) => JSON.stringify(log).includes('hunter2')));
});

test('a mistake in the document says where it is', async () => {
	for (const [query, message] of [
		['{ probeFind(id: "a") {', /Syntax Error/],
		['{ probeFnid(id: "a") { input } }', /Cannot query field "probeFnid"/],
		['{ probeFind(id: 1) { input } }', /String cannot represent/],
	] as const) {
		const response = await post(
			gateway,
			{ query },
			{ accept: 'application/graphql-response+json' },
		);
		assert.equal(response.status, 400);
		const { errors, ...rest } = (await response.json()) as Awaited<ReturnType<typeof ask>>;
		assert.deepEqual(rest, {});
		assert.match(errors?.[0]?.message ?? '', message);
		assert.ok('locations' in (errors?.[0] ?? {}));
		assert.deepEqual(errors?.[0]?.extensions, {
			code: 'FLOTILLA_REQUEST_MALFORMED',
			effect: 'none',
		});
	}
});

test('an error has the line and column of its place', async () => {
	for (const query of [
		'{\n  ? }',
		'{\n  probeFnid }',
		'{\n  probeBroken }',
		'query (\n  $a: Int!) { probeFind(id: "a", limit: $a) { input } }',
	]) {
		const [error] = (await ask(gateway, query)).errors ?? [];
		assert.deepEqual((error as { locations?: unknown }).locations, [{ line: 2, column: 3 }], query);
	}
});

test('each field needs its own scope', async () => {
	const query = '{ probeMember { subject } probeFind(id: "a") { subject } }';
	const guest = await ask(gateway, query);
	assert.deepEqual(guest.data, { probeMember: null, probeFind: { subject: null } });
	assert.equal(guest.errors?.[0]?.extensions.code, 'FLOTILLA_UNAUTHENTICATED');
	const user = await ask(gateway, query, ada);
	assert.deepEqual(user, {
		data: { probeMember: { subject: 'ada' }, probeFind: { subject: 'ada' } },
	});
});

test('each mutation of a request has its own idempotency key', async () => {
	const document = 'mutation { a: jobsStart(id: "k1") { id } b: jobsStart(id: "k2") { id } }';
	const headers = { ...ada, 'idempotency-key': '"try 1"' };
	const first = await post(gateway, { query: document }, headers);
	assert.equal(first.headers.get('idempotency-replayed'), null);
	const ran = gateway.handlers.ran.filter((name) => name === 'start').length;
	const second = await post(gateway, { query: document }, headers);
	assert.equal(second.headers.get('idempotency-replayed'), 'true');
	const response = { data: { a: { id: 'k1' }, b: { id: 'k2' } } };
	assert.deepEqual([await first.json(), await second.json()], [response, response]);
	assert.equal(gateway.handlers.ran.filter((name) => name === 'start').length, ran);
	const other = await ask(gateway, document.replace('k1', 'k3'), headers);
	assert.equal(other.errors?.[0]?.extensions.code, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED');
	const long = await ask(gateway, document, { ...ada, 'idempotency-key': 'x'.repeat(254) });
	assert.equal(long.errors?.[0]?.extensions.code, 'FLOTILLA_IDEMPOTENCY_KEY_INVALID');
});

test('the outcome of a command is awaited as long as the client says', async () => {
	const placed = ask(gateway, 'mutation { jobsStart(id: "w1") { status } }', {
		...ada,
		prefer: 'wait=30',
	});
	// The subscription fails until the job exists.
	const watch = { query: 'subscription { jobsWatch(id: "w1") { id } }' };
	for (let type = 'json'; type.includes('json');) {
		const response = await post(gateway, watch, ada);
		type = response.headers.get('content-type') ?? '';
		await response.body?.cancel();
	}
	await gateway.advance('w1', true);
	assert.deepEqual(await placed, { data: { jobsStart: { status: 'done' } } });
});

test('a subscription is server-sent events, each a response', async () => {
	const text = await (
		await post(gateway, { query: 'subscription { probeCount(to: 2) { number } }' })
	).text();
	const event = (number: number): string =>
		`event: next\ndata: {"data":{"probeCount":{"number":${number}}}}\n\n`;
	assert.equal(text, `${event(1)}${event(2)}event: complete\ndata:\n\n`);
	const url = `/graphql?query=${encodeURIComponent('subscription { probeCount(to: 1) { number } }')}`;
	assert.equal(await (await gateway.fetch(url)).text(), `${event(1)}event: complete\ndata:\n\n`);
});

test('a subscription that fails says why, at once or later', async () => {
	const early = await ask(gateway, 'subscription { probeCount(to: -1) { number } }');
	assert.equal(early.errors?.[0]?.extensions.code, 'notFound');
	const query = 'subscription { probeCount(to: 1, thenFail: true) { number } }';
	const [, last = ''] = (await (await post(gateway, { query })).text()).split('\n\n');
	assert.match(last, /^event: next\ndata: \{"errors":.*"code":"notFound"/);
});

test('each call of a request counts for its rates', async () => {
	const rates = [{ by: 'address', requests: 2, perSeconds: 60 }] as const;
	await using limited = await openTestGateway({ graphql: true, rates });
	const find = (name: string): string => `${name}: probeFind(id: "${name}") { subject }`;
	const response = await post(limited, { query: `{ ${find('a')} ${find('b')} ${find('c')} }` });
	assert.match(response.headers.get('ratelimit') ?? '', /a=0/);
	const { data, errors } = (await response.json()) as Awaited<ReturnType<typeof ask>>;
	assert.deepEqual(data, { a: { subject: null }, b: { subject: null }, c: null });
	const { code, retryAfterMs = 0 } = errors?.[0]?.extensions ?? {};
	assert.equal(code, 'FLOTILLA_RATE_LIMITED');
	assert.ok(retryAfterMs > 0);
});

test('documents that call nothing count for their address too', async () => {
	const rates = [{ by: 'address', requests: 2, perSeconds: 3_600 }] as const;
	await using limited = await openTestGateway({ graphql: true, rates });
	assert.equal((await ask(limited, '{ __schema { types { name } } }')).errors, undefined);
	assert.equal((await ask(limited, '{ nothing }')).errors?.length, 1);
	const rejected = await post(limited, { query: '{ __typename }' });
	assert.equal(rejected.status, 429);
	assert.ok(rejected.headers.has('retry-after'));
});

test('only POST with JSON changes anything', async () => {
	const query = encodeURIComponent('mutation { probePing }');
	const response = await gateway.fetch(`/graphql?query=${query}`);
	assert.equal(response.status, 405);
	assert.equal(response.headers.get('allow'), 'POST');
	// Forms of other sites can send these types, and their scripts a body without one.
	const body = Buffer.from('{"query":"mutation { probePing }"}');
	for (const type of [
		'text/plain',
		'application/x-www-form-urlencoded',
		'multipart/form-data',
		'',
	]) {
		const headers = type === '' ? {} : { 'content-type': `${type}; a=application/json` };
		assert.equal((await gateway.fetch('/graphql', { method: 'POST', headers, body })).status, 415);
	}
	assert.ok(!gateway.handlers.ran.includes('ping'));
	assert.deepEqual(await ask(gateway, 'mutation { probePing }'), { data: { probePing: true } });
});

test('a gateway without the option has no /graphql', async () => {
	await using plain = await openTestGateway();
	assert.equal((await post(plain, { query: '{ __typename }' })).status, 404);
});

test('without introspection, neither a field nor a suggestion reveals the schema', async () => {
	await using closed = await openTestGateway({ graphql: { introspection: false } });
	for (const query of ['{ __schema { types { name } } }', '{ __type(name: "Query") { name } }']) {
		const { data, errors } = await ask(closed, query);
		assert.equal(data, undefined);
		assert.match(errors?.[0]?.message ?? '', /introspection has been disabled/);
	}
	const mistakes = (server: TestGateway) =>
		Promise.all([
			ask(server, '{ probeFnid }'),
			ask(
				server,
				'mutation ($v: [ProbeWritePartsInput!]) { probeWrite(name: "a", parts: $v) { input } }',
				{
					variables: { v: [{ sku: 'a', skuu: 'a' }] },
				},
			),
		]);
	for (const { errors } of await mistakes(gateway))
		assert.match(JSON.stringify(errors), /Did you mean/);
	assert.doesNotMatch(JSON.stringify(await mistakes(closed)), /Did you mean/);
	assert.deepEqual(await ask(closed, '{ __typename }'), { data: { __typename: 'Query' } });
});

test('expensive documents use up the share of their client, and leave its cheap ones and other clients alone', async (t) => {
	await using limited = await openTestGateway({
		graphql: true,
		trustedProxies: ['127.0.0.1'],
		limits: { graphqlCost: 20_000, graphqlCostPerSecond: 50_000 },
	});
	const { clock } = limited.fleet.host;
	let nowMs = clock.monotonicMs();
	t.mock.method(clock, 'monotonicMs', () => nowMs);
	const expensive = `{ __schema { types { fields { ${'a'.repeat(7_000)}: name } } } }`;
	const errorOf = async (from: string, more = {}, query = expensive) =>
		(await ask(limited, query, { 'x-forwarded-for': from, ...more })).errors?.[0]?.extensions;
	let served = 0;
	while (served < 50 && (await errorOf(`192.0.2.${served}`, ada)) === undefined) served++;
	assert.ok(served > 5 && served < 50, `${served}`);
	const rejection = { code: 'FLOTILLA_RATE_LIMITED', effect: 'none', retryAfterMs: 4_000 };
	assert.deepEqual(await errorOf('192.0.3.1', ada), rejection);
	assert.equal(await errorOf('192.0.3.1', ada, '{ probeMember { subject } }'), undefined);
	assert.equal(await errorOf('192.0.3.1'), undefined);
	nowMs += 4_000;
	assert.equal(await errorOf('192.0.3.1', ada), undefined);
});
