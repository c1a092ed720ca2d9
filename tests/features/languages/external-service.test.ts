import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { checkServer, serverDocument } from '@flotilla/gateway/check-server';
import { externalService } from '@flotilla/gateway/external-service';
import { simulate } from '@flotilla/simulator';
import type { ServerUnaryCall, sendUnaryData } from '@grpc/grpc-js';
import { app, contract, type Service, stream } from 'flotilla';
import { adminClient, WorkAdmin } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { lockContracts } from 'flotilla/internal';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { exportedProto } from '../../../packages/cli/src/contract/export-proto.ts';
import { grpcServer, serviceIn } from '../import/testing-peers.ts';
import { bank, Ledger, Till } from './testing-bank.ts';

const token = 'a-token-of-this-test-with-32-characters';
const ada = { issuer: 'id', subject: 'Åda', tenant: 'ä b', scopes: ['user'] };

interface Request {
	readonly line: string;
	readonly headers: IncomingHttpHeaders;
	readonly body: string;
}

type Respond = (request: Request) => readonly [status: number, body?: unknown];

async function serverOf(opened: AsyncDisposableStack, respond: Respond) {
	const requests: Request[] = [];
	const server = createServer(async (incoming, response) => {
		const { method, url, headers } = incoming;
		if (url === '/health') return response.end();
		const request = { line: `${method} ${url}`, headers, body: await text(incoming) };
		requests.push(request);
		const [status, body] = respond(request);
		return response.writeHead(status).end(Buffer.isBuffer(body) ? body : JSON.stringify(body));
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const stop = () => server.close().closeAllConnections();
	opened.defer(stop);
	return { requests, stop, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function open(respond: Respond, options?: Parameters<typeof bank>[0]) {
	const opened = new AsyncDisposableStack();
	const { url, requests, stop } = await serverOf(opened, respond);
	const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'languages-')));
	const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
	const settings = { ledger: { url, token, listen } };
	const fleet = opened.use(await run(bank(options), { dataDir, settings, logLevel: 'error' }));
	const post = async (path: string, body: unknown, headers: object = {}) => {
		const response = await fetch(`http://${listen}${path}`, {
			method: 'POST',
			headers: { authorization: `Bearer ${token}`, ...headers },
			body: JSON.stringify(body),
		});
		return { status: response.status, body: JSON.parse((await response.text()) || '{}') };
	};
	const [ledger, till] = [fleet.client(Ledger, { principal: ada }), fleet.client(Till)];
	return Object.assign(opened, { requests, stop, fleet, post, ledger, till });
}

test('a server gets the principal, the tenant, the deadline and the trace of a call', async () => {
	await using one = await open(() => [200, { amount: 7 }]);
	assert.deepEqual(await one.ledger.balance({ account: 'a/b' }), { amount: 7 });
	const [{ line, headers }] = one.requests as [Request];
	assert.equal(line, 'GET /v1/accounts/a%2Fb');
	assert.equal(headers.authorization, `Bearer ${token}`);
	assert.deepEqual(JSON.parse(String(headers['flotilla-principal'])), ada);
	assert.equal(decodeURIComponent(String(headers['flotilla-tenant'])), ada.tenant);
	assert.ok(Number(headers['flotilla-timeout-ms']) <= 10_000);
	assert.match(String(headers.traceparent), /^00-/);
	const guest = one.fleet.client(Ledger, { principal: undefined });
	await assert.rejects(guest.balance({ account: 'a' }), { code: 'FLOTILLA_UNAUTHENTICATED' });
	assert.equal(one.requests.length, 1);
});

test('a command keeps its key on each attempt, and no other tenant has that key', async () => {
	const responses: ReturnType<Respond>[] = [[503], [500, 'a bug'], [200, { left: 'x' }]];
	await using one = await open(() => responses.shift() ?? [200, { left: 1 }]);
	const charge = (client = one.ledger) => client.charge({ amount: 1 }, { idempotencyKey: 'k' });
	for (const code of ['UNAVAILABLE', 'HANDLER_FAILED', 'OUTPUT_INVALID'])
		await assert.rejects(charge(), { code: `FLOTILLA_${code}`, effect: 'unknown' });
	assert.deepEqual([await charge(), await charge()], [{ left: 1 }, { left: 1 }]);
	await charge(one.fleet.client(Ledger, { principal: { ...ada, tenant: 'other' } }));
	const keys = one.requests.map(({ headers }) => headers['idempotency-key']);
	assert.deepEqual(
		keys.map((key) => keys.indexOf(key)),
		[0, 0, 0, 0, 4],
	);
	assert.equal(one.requests[0]?.line, 'POST /v1/ledger/charge');
});

test('a declared error reaches the caller, and a job is retried with its key', async () => {
	const responses: ReturnType<Respond>[] = [[409, { left: 3 }], [503]];
	await using one = await open(() => responses.shift() ?? [200, { left: 1 }]);
	await assert.rejects(one.ledger.charge({ amount: 9 }), { code: 'tooPoor', data: { left: 3 } });
	await one.till.chargeLater({ amount: 2 });
	await eventually(async () => assert.equal(one.requests.length, 3));
	const [, first, second] = one.requests.map(({ headers }) => headers);
	assert.equal(first?.['idempotency-key'], second?.['idempotency-key']);
	assert.equal(first?.['flotilla-peer'], 'till');
});

test('a process is not ready while its server is down', async () => {
	await using one = await open(() => [200]);
	await one.fleet.ready();
	assert.equal((await one.fleet.health()).ready, true);
	one.stop();
	assert.partialDeepStrictEqual(await one.fleet.health(), {
		ready: false,
		parts: [{ name: 'server ledger', ok: false }],
	});
	await assert.rejects(one.ledger.balance({ account: 'a' }), { code: 'FLOTILLA_UNAVAILABLE' });
});

test('an event that its server rejects becomes failed work, and only its key waits', async () => {
	let isBroken = true;
	const taken: string[] = [];
	const respond: Respond = ({ body }) => {
		const { key, n } = JSON.parse(body).data;
		if (isBroken && key === 'a') return [500, 'no such account'];
		taken.push(key + n);
		return [204];
	};
	await using one = await open(respond, { retry: { maxAttempts: 2, initialDelayMs: 1 } });
	await one.fleet.ready();
	const till = one.fleet.client(Till, { principal: ada });
	for (const [n, key] of ['a', 'a', 'b'].entries()) await till.note({ key, n });
	const work = adminClient(WorkAdmin, one.fleet);
	let failed: { readonly id: string; readonly error?: string | undefined } | undefined;
	await eventually(async () => {
		[failed] = (await work.list({ state: 'failed' })).items;
		assert.match(String(failed?.error), /500.*no such account/);
		assert.deepEqual(taken, ['b2']);
	});
	isBroken = false;
	await work.retry({ kind: 'event', id: String(failed?.id) }, { service: 'till' });
	await eventually(async () => assert.deepEqual(taken, ['b2', 'a0', 'a1']));
	const [{ line, headers, body }] = one.requests as [Request];
	assert.deepEqual(
		[line, headers['content-type']],
		['POST /events', 'application/cloudevents+json'],
	);
	assert.partialDeepStrictEqual(JSON.parse(body), {
		specversion: '1.0',
		type: 'till.v1.noted',
		source: '/bank/till',
		flotillatenant: ada.tenant,
	});
});

test('a server emits once for each id and tenant, and an invalid event changes nothing', async () => {
	await using one = await open(() => [204]);
	await one.fleet.ready();
	const event = { specversion: '1.0', source: 'l', id: '1', type: 'ledger.v1.noted' };
	const emit = async (changes: object) =>
		(await one.post('/events', { ...event, data: { key: 'a', n: 1 }, ...changes })).status;
	for (const bad of [{ data: {} }, { type: 'till.v1.noted' }, { id: '' }, { flotillatenant: '' }])
		assert.equal(await emit(bad), 422);
	const last = { id: '2', data: { key: 'a', n: 2 } };
	for (const good of [{}, {}, { flotillatenant: 't' }, last]) assert.equal(await emit(good), 204);
	await eventually(async () => {
		const heard = (await one.till.heard()).map(({ n, tenant }) => `${n} ${tenant}`);
		assert.deepEqual(heard.toSorted(), ['1 null', '1 t', '2 null']);
	});
});

test('an event has the tenant of its header, unless its attribute names another', async () => {
	await using one = await open(() => [204]);
	await one.fleet.ready();
	const emit = async (n: number, header: string, flotillatenant?: string) => {
		const event = { specversion: '1.0', source: 'l', id: `${n}`, type: 'ledger.v1.noted' };
		const body = { ...event, flotillatenant, data: { key: 'a', n } };
		return (await one.post('/events', body, { 'flotilla-tenant': header })).status;
	};
	assert.deepEqual([await emit(1, 'a', 'b'), await emit(2, '%')], [422, 400]);
	assert.deepEqual([await emit(3, '%C3%A4'), await emit(4, '%C3%A4', 'ä')], [204, 204]);
	await eventually(async () => {
		const heard = (await one.till.heard()).map(({ n, tenant }) => `${n} ${tenant}`);
		assert.deepEqual(heard, ['3 ä', '4 ä']);
	});
});

test('an error has no secret field that its server echoes, however that is escaped or cut', async () => {
	const pin = 'Zq7"ü<\\ Xw9😀Kv3Jy5-Hb8Gt2';
	const ascii = (json: string) =>
		json.replaceAll(/[^ -;=-~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
	const echoes = [
		pin,
		ascii(JSON.stringify(pin)),
		JSON.stringify(ascii(JSON.stringify(pin))),
		encodeURIComponent(pin),
		new URLSearchParams({ pin }).toString(),
		pin.replace('"', '&quot;').replace('<', '&lt;').replace('ü', '&#252;'),
		`${pin.slice(0, 7)}...${pin.slice(-7)}`,
		pin.padStart(2_048 - 'bad: '.length + pin.length - 3),
	];
	let echo = '';
	await using one = await open(() => [422, Buffer.from(`bad: ${echo}`)], {
		retry: { maxAttempts: 1 },
	});
	const check = (error: unknown) => {
		assert.match(String(error), /422: bad: .*\(secret\)/);
		assert.doesNotMatch(String(error), /Zq7|Xw9|Kv3|Gt2|ü|00fc|%C3/);
	};
	for (echo of echoes)
		check((await one.ledger.charge({ amount: 1, card: { pin } }).catch((error) => error)).cause);
	echo = pin;
	await one.fleet.ready();
	await one.till.note({ key: 'a', n: 1, pin });
	const work = adminClient(WorkAdmin, one.fleet);
	await eventually(async () => check((await work.list({})).items[0]?.error));
});

test('an output, a value of a stream and a declared error must be UTF-8', async () => {
	await using opened = new AsyncDisposableStack();
	const Text = z.object({ text: z.string() });
	const Words = contract('words', {
		version: 1,
		queries: {
			one: { output: Text },
			none: {},
			fail: { errors: { no: Text } },
			many: { output: stream(Text) },
		},
	});
	const server = createServer(({ url = '' }, response) => {
		const json = '{"text":"caf\xe9"}';
		response.writeHead(url.endsWith('fail') ? 409 : 200, { 'content-type': 'text/event-stream' });
		response.end(url.endsWith('many') ? `data: ${json}\n\n` : json, 'latin1');
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	opened.defer(() => server.close().closeAllConnections());
	const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'languages-')));
	const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const options = { dataDir, settings: { words: { url, token } }, logLevel: 'error' } as const;
	const words = opened
		.use(await run(app('texts', [externalService(Words)]), options))
		.client(Words);
	const invalid = ({ cause }: Error) => /is not UTF-8/.test(String(cause));
	await assert.rejects(words.one(), invalid);
	await assert.rejects(Array.fromAsync(words.many()), invalid);
	await assert.rejects(words.fail(), { code: 'FLOTILLA_UNAVAILABLE' });
	await words.none();
});

test('the document of a server describes what its sidecar sends, and the errors that it takes', async () => {
	await using one = await open(() => [200, { left: 1, amount: 1 }]);
	await one.fleet.ready();
	await one.ledger.balance({ account: 'a' });
	await one.ledger.charge({ amount: 1 });
	await one.fleet.client(Till, { principal: ada }).note({ key: 'a', n: 1 });
	await eventually(async () => assert.equal(one.requests.length, 3));
	const documentOf = (service: unknown) =>
		JSON.parse(JSON.stringify(serverDocument(service as Service, { title: 't', version: '1' })));
	const { paths } = documentOf(bank().services[1]);
	const matches = (schema: z.core.JSONSchema.JSONSchema, value: unknown) =>
		z.fromJSONSchema(schema).safeParse(value).success;
	assert.deepEqual(paths['/health'].get.security, []);
	for (const { line, headers, body } of one.requests) {
		const [method = '', path = ''] = line.replace(/\/a$/, '/{account}').split(' ');
		const { security, parameters, requestBody, responses } = paths[path][method.toLowerCase()];
		assert.deepEqual(security, [{ sidecar: [] }]);
		assert.ok(401 in responses && !(304 in responses));
		const declared = JSON.stringify(parameters).toLowerCase();
		for (const name of Object.keys(headers).filter((name) => /^(flotilla|trace|idem)/.test(name)))
			assert.ok(declared.includes(`${name}"`), name);
		if (body === '') continue;
		const { schema } = requestBody.content[String(headers['content-type'])];
		assert.ok(matches(schema, JSON.parse(body)) && !matches(schema, { data: {} }), line);
	}
	const tooPoor = paths['/v1/ledger/charge'].post.responses[409].content['application/json'];
	assert.ok(matches(tooPoor.schema, { left: 3 }));

	const data = z.object({ id: z.string(), name: z.string().optional() });
	const People = contract('people', {
		version: 1,
		commands: { add: { errors: { known: z.object({}), full: z.object({}) } } },
		events: { added: { data, key: 'id', personal: { of: 'id', fields: ['name'] } } },
	});
	const other = documentOf(
		externalService(People, { needs: { people: People }, on: { people: ['added'] } }),
	);
	assert.doesNotMatch(JSON.stringify(other.paths['/events']), /"name"/);
	assert.match(JSON.stringify(other.paths), /urn:flotilla:error:people@1\/add\/full/);
});

test('a server calls only what it needs, with its token and as itself', async () => {
	await using one = await open(() => [204]);
	const key = { 'idempotency-key': 'k' };
	const who = (headers: object) => one.post('/call/till/who', undefined, headers);
	const first = await who({ ...key, 'flotilla-principal': '{"subject":"admin"}' });
	const principal = { issuer: 'flotilla', subject: 'ledger', scopes: [] };
	assert.deepEqual(first.body, { id: first.body.id, peer: 'ledger' });
	assert.deepEqual(await who(key), first);
	const guest = one.fleet.client(Till, { principal: undefined });
	assert.notEqual((await guest.who(undefined, { idempotencyKey: 'k' })).id, first.body.id);
	const other = await who({ ...key, 'flotilla-tenant': '%C3%A4' });
	assert.deepEqual(other.body.principal, { ...principal, tenant: 'ä' });
	const rejected = await Promise.all([
		who({ ...key, authorization: 'Bearer wrong' }),
		who({}),
		who({ ...key, 'flotilla-tenant': '%' }),
		one.post('/call/ledger/charge', { amount: 1 }, key),
		one.post('/call/till/note', { key: 1 }, key),
	]);
	assert.deepEqual(
		rejected.map(({ body }) => body.code.replace('FLOTILLA_', '')),
		[
			'UNAUTHENTICATED',
			'IDEMPOTENCY_KEY_INVALID',
			'REQUEST_MALFORMED',
			'ROUTE_UNKNOWN',
			'INPUT_INVALID',
		],
	);
});

test('a gRPC server implements the exported .proto file, and gets the context as metadata', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'languages-'));
	const lock = lockContracts([Ledger]);
	const file = join(data.path, 'ledger.proto');
	assert.throws(() => externalService(Ledger, { protocol: 'grpc' }), /contracts\.lock\.json/);
	const ledger = externalService(Ledger, { protocol: 'grpc', lock });
	await writeFile(file, exportedProto([ledger.server?.contract ?? Ledger], lock));
	let seen: object = {};
	using server = await grpcServer(serviceIn(file, 'ledger.v1.Ledger'), {
		Charge(call: ServerUnaryCall<{ amount: string }, object>, respond: sendUnaryData<object>) {
			seen = call.metadata.getMap();
			respond(null, { left: 10 - Number(call.request.amount) });
		},
	});
	const settings = { ledger: { url: server.url, token } };
	await using fleet = await run(app('bank', [ledger]), { dataDir: join(data.path, 'd'), settings });
	const client = fleet.client(Ledger, { principal: ada });
	assert.deepEqual(await client.charge({ amount: 3 }), { left: 7 });
	assert.partialDeepStrictEqual(seen, { 'flotilla-tenant': '%C3%A4%20b' });
	assert.ok('idempotency-key' in seen);
	assert.equal((await fleet.health()).ready, true);
});

test('a command that ends fails the start with its output, and has no secret of the fleet', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'languages-'));
	const start = (options: Parameters<typeof bank>[0]) =>
		run(bank(options), { dataDir: data.path, logLevel: 'error' });
	process.env.FLOTILLA_FLEET_TOKEN = token;
	const command = ['sh', '-c', 'echo "token: $FLOTILLA_FLEET_TOKEN." >&2; exit 3'] as const;
	await assert.rejects(start({ command }), /ended with code 3\.\ntoken: \./);
	delete process.env.FLOTILLA_FLEET_TOKEN;
	const causes = [
		[{ command: ['no-such-program'] }, /no program 'no-such-program' in PATH\. Fix/],
		[{ command: ['./no-such-program'] }, /no program '\.\/no-such-program' in \//],
		[{ command: [import.meta.filename] }, /is not executable/],
		[{ command, directory: join(data.path, 'gone') }, /gone' is no directory/],
		[{ command, directory: import.meta.filename }, /\.ts' is no directory/],
	] as const;
	for (const [options, message] of causes)
		await assert.rejects(start(options), { code: 'FLOTILLA_CONFIGURATION', message });
	await assert.rejects(start({}), /LEDGER_URL: Required/);
});

test('a start that waits for the health check says once why it fails', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'languages-'));
	const script = `require('http').createServer((_, response) => {
		console.log('asked');
		response.writeHead(404).end();
	}).listen(process.env.PORT, process.env.HOST)`;
	const { clock, random } = nodeHost();
	let nowMs = 0;
	const warnings: string[] = [];
	const log = (level: string, message: string, fields?: object) => {
		if (level === 'warn') warnings.push(`${message} ${JSON.stringify(fields)}`);
		else nowMs += warnings.length === 0 ? 5_000 : 100_000;
	};
	const turned = {
		monotonicMs: () => nowMs,
		setTimer: clock.setTimer.bind(clock),
	} as typeof clock;
	const [, ledger] = bank({ command: [process.execPath, '-e', script] }).services;
	const options = { host: { clock: turned, random }, settings: {}, dataDirectory: data.path, log };
	const [health] = await Array.fromAsync(checkServer(ledger as Service, options));
	assert.equal(warnings.length, 1);
	for (const text of [warnings[0], health?.reason]) {
		assert.match(String(text), /GET \/health got the status 404/);
		assert.doesNotMatch(String(text), /Retry later/);
	}
});

test('the check finds a wrong output, a command that runs twice, and a missing check of the token', async () => {
	await using opened = new AsyncDisposableStack();
	let left = 0;
	const { url } = await serverOf(opened, ({ line, headers }) => {
		if (line === 'POST /events') return [204];
		return headers.authorization === `Bearer ${token}` ? [200, { left: left++ }] : [401];
	});
	const options = { host: nodeHost(), settings: { url, token }, dataDirectory: '', log() {} };
	const results = await Array.fromAsync(checkServer(bank().services[1] as Service, options));
	assert.deepEqual(
		results.flatMap(({ name, outcome }) => (outcome === 'passed' ? [] : name)),
		[
			'balance responds as the contract says',
			'charge repeats its response for a repeated key',
			'rejects till@1/noted with a wrong token',
		],
	);
});

test('in a simulation, a double stands for the server, and runs each command once', async () => {
	const module = import.meta.resolve('./testing-bank.ts');
	const { failures } = await simulate(module, { seed: 1 }, async (world) => {
		let left = 10;
		world.double(Ledger, {
			charge: ({ amount }) => {
				left -= amount;
				return { left };
			},
		});
		for (let n = 1; n <= 5; n++) {
			const charge = () => world.client(Ledger).charge({ amount: 1 }, { idempotencyKey: `${n}` });
			assert.deepEqual(await world.retry(charge), { left: 10 - n });
		}
	});
	assert.deepEqual(failures, []);
});
