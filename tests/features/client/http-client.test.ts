import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type RequestListener, type Server } from 'node:http';
import { type AddressInfo, connect, createServer as createTcpServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { bearerToken, type Gateway, gateway } from '@flotilla/gateway';
import { isDeclaredError, isFlotillaError } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { type Fleet, run } from 'flotilla/run';
import app, { counts, Notes } from './app.ts';

const principal = { subject: 'ada', issuer: 'tests', scopes: ['user'] };
const token = 'a-token-that-is-long-enough';

let dataDir: string;
let fleet: Fleet;
let api: Gateway;
let notes: ReturnType<typeof clientOf>;

function clientOf(baseUrl: string, options: { readonly attemptsMax?: number } = {}) {
	return httpClient(Notes, { baseUrl, ...options });
}

before(async () => {
	dataDir = await mkdtemp(join(tmpdir(), 'flotilla-client-'));
	fleet = await run(app, { dataDir, logLevel: 'error' });
	api = await gateway(fleet, { port: 0, auth: bearerToken({ token, principal }) });
	notes = clientOf(api.url);
});

after(async () => {
	await api.close();
	await fleet.close();
	await rm(dataDir, { recursive: true });
});

test('a client has exactly the operations with a route', () => {
	assert.deepEqual(Object.keys(notes).sort(), [
		'count',
		'find',
		'forget',
		'get',
		'mine',
		'try',
		'write',
	]);
	// @ts-expect-error The type says so too.
	assert.equal(notes.internal, undefined);
});

test('results come in the output form of their schema', async () => {
	await notes.write({ id: 'a/b', text: 'hello' });
	const note = await notes.get({ id: 'a/b' });
	assert.equal(note.text, 'hello');
	assert.ok(note.writtenAt instanceof Date);
	assert.deepEqual(await notes.find({ words: ['x', 'y z&'] }), { words: ['x', 'y z&'], limit: 2 });
	assert.equal(await notes.forget({ id: 'a/b' }), undefined);
});

test('declared errors are results, with their data in its output form', async () => {
	const missing = await notes.try.get({ id: 'none' });
	assert.ok(!missing.ok && missing.error.code === 'notFound' && missing.error.data.id === 'none');
	const burnt = await notes.try.get({ id: 'burnt' });
	assert.ok(!burnt.ok && burnt.error.code === 'seenLast' && burnt.error.data.at instanceof Date);
	await assert.rejects(notes.forget({ id: 'none' }), (error) => isDeclaredError(error, 'notFound'));
});

test('errors are the same over HTTP and within the fleet', async () => {
	await assert.rejects(notes.write({ id: 'a', text: 'far too long a note' }), (error) => {
		assert.ok(isFlotillaError(error, 'FLOTILLA_INPUT_INVALID'));
		assert.equal(error.effect, 'none');
		const [issue] = error.details.issues as { path: string }[];
		assert.equal(issue?.path, '/text');
		return true;
	});
	await assert.rejects(notes.mine(), { code: 'FLOTILLA_UNAUTHENTICATED', effect: 'none' });
	const asked = httpClient(Notes, { baseUrl: api.url, token: async () => token });
	assert.deepEqual(await asked.mine(), { subject: 'ada' });
});

test('a streaming result is read as it comes, and ends when the reader leaves', async () => {
	const numbers: number[] = [];
	for await (const { number, at } of notes.count({ to: 3 })) {
		assert.ok(at instanceof Date);
		numbers.push(number);
	}
	assert.deepEqual(numbers, [1, 2, 3]);
	const left = once(counts, 'left');
	for await (const _ of notes.count({ to: Number.MAX_SAFE_INTEGER })) break;
	await left;
});

test('an error in the middle of a streaming result arrives unchanged', async () => {
	const numbers: number[] = [];
	const reading = (async () => {
		for await (const { number } of notes.count({ to: 2, thenFail: true })) numbers.push(number);
	})();
	await assert.rejects(reading, (error) => isDeclaredError(error, 'notFound'));
	assert.deepEqual(numbers, [1, 2]);
});

test('a command whose response was lost is retried under its key, and takes effect once', async () => {
	await using proxy = await cuttingProxy(api.address.port, { responsesCut: 2 });
	const first = await clientOf(proxy.url).write({ id: 'lost', text: 'once' });
	const next = await notes.write({ id: 'lost', text: 'twice' });
	assert.equal(proxy.cut, 2);
	assert.equal(next.writes, first.writes + 1);
});

test('when all attempts fail, the effect of a command is unknown, and a query has none', async () => {
	await using proxy = await cuttingProxy(api.address.port, { responsesCut: 100 });
	const impatient = clientOf(proxy.url, { attemptsMax: 2 });
	const unknown = { code: 'FLOTILLA_CONNECTION_LOST', effect: 'unknown' };
	await assert.rejects(impatient.write({ id: 'a', text: 'b' }), unknown);
	assert.equal(proxy.cut, 2);
	await assert.rejects(impatient.find({}), { code: 'FLOTILLA_CONNECTION_LOST', effect: 'none' });
});

test('a rejection after an attempt of unknown effect does not claim that nothing took effect', async () => {
	let attempts = 0;
	const client = httpClient(Notes, {
		baseUrl: api.url,
		fetch: (url, init) =>
			++attempts === 1 ? Promise.reject(new TypeError('reset')) : fetch(`${url}?odd=1`, init),
	});
	await assert.rejects(client.write({ id: 'a', text: 'b' }), (error) => {
		assert.ok(isFlotillaError(error, 'FLOTILLA_INPUT_INVALID'));
		assert.equal(error.effect, 'unknown');
		assert.match(error.message, /same idempotency key/);
		return true;
	});
});

test('a client over its rate gets an error that says so, and does not retry by itself', async () => {
	const rates = [{ by: 'address', requests: 1, perSeconds: 3_600 }] as const;
	await using limited = await gateway(fleet, { port: 0, docs: false, rates });
	let sent = 0;
	const counted: typeof fetch = (url, init) => {
		sent++;
		return fetch(url, init);
	};
	const client = httpClient(Notes, { baseUrl: limited.url, fetch: counted });
	const rejected = { code: 'FLOTILLA_RATE_LIMITED', effect: 'none' };
	await assert.rejects(async () => {
		for (;;) await client.find({});
	}, rejected);
	const before = sent;
	await assert.rejects(client.write({ id: 'a', text: 'b' }), rejected);
	assert.equal(sent, before + 1);
});

test('responses of a proxy are not mistaken for those of the gateway', async () => {
	const statuses = [502, 404];
	await using other = await externalServer((_, response) => {
		response.writeHead(statuses.shift() ?? 200, { 'content-type': 'text/html' }).end('<p>Log in');
	});
	const client = clientOf(other.url);
	const external = (effect: string) => ({ code: 'FLOTILLA_HTTP_FAILED', effect });
	// The client retries after 502, but not after 404.
	await assert.rejects(client.find({}), external('none'));
	await assert.rejects(client.write({ id: 'a', text: 'b' }), external('unknown'));
	await assert.rejects(client.forget({ id: 'a' }), external('unknown'));
	// A web server that sends a page for every path must not look like an ended stream.
	await assert.rejects(client.count({ to: 1 })[Symbol.asyncIterator]().next(), external('none'));
});

test('a response that does not match the contract is reported as such, and not as having taken effect', async () => {
	await using other = await externalServer((_, response) => {
		response.writeHead(200, { 'content-type': 'application/json' }).end('{}');
	});
	await assert.rejects(clientOf(other.url).write({ id: 'a', text: 'b' }), {
		code: 'FLOTILLA_OUTPUT_INVALID',
		effect: 'unknown',
	});
});

test('a redirection is not followed: it would make a query of a command', async () => {
	const methods: (string | undefined)[] = [];
	await using other = await externalServer(({ method }, response) => {
		methods.push(method);
		response.writeHead(302, { location: '/login' }).end();
	});
	await assert.rejects(clientOf(other.url).forget({ id: 'a' }), {
		code: 'FLOTILLA_HTTP_FAILED',
		effect: 'unknown',
	});
	assert.deepEqual(methods, ['DELETE']);
});

test('an endless response is aborted', async () => {
	await using other = await externalServer((_, response) => {
		response.writeHead(200, { 'content-type': 'application/json' });
		const block = Buffer.alloc(1_048_576, ' ');
		const more = (): void => {
			while (response.write(block));
			response.once('drain', more);
		};
		more();
	});
	await assert.rejects(clientOf(other.url).find({}), {
		code: 'FLOTILLA_BODY_TOO_LARGE',
		effect: 'none',
	});
});

test('until something is sent nothing can have taken effect', async () => {
	await using other = await externalServer(() => assert.fail('nothing may be sent'));
	const write = (options: object, more: object = {}) =>
		httpClient(Notes, { baseUrl: other.url, ...more }).write({ id: 'a', text: 'b' }, options);
	const never = { token: () => new Promise<string>(() => {}) };
	const none = { effect: 'none' };
	await assert.rejects(write({ timeoutMs: 5 }, never), {
		code: 'FLOTILLA_DEADLINE_EXCEEDED',
		...none,
	});
	const gone = write({ signal: AbortSignal.abort() });
	await assert.rejects(gone, { code: 'FLOTILLA_CANCELLED', ...none });
	for (const idempotencyKey of ['', '\u2603', 'two\nlines', ' a', 'x'.repeat(256)]) {
		await assert.rejects(write({ idempotencyKey }), {
			code: 'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
			...none,
		});
	}
	await assert.rejects(write({}, { token: () => '\u2603' }), TypeError);
	await assert.rejects(write({ timeoutMs: Number.NaN }), TypeError);
});

test('timeouts above the limit of timers work, and a call without a token is anonymous', async () => {
	const patient = httpClient(Notes, { baseUrl: api.url, token: () => null });
	assert.deepEqual(await patient.find({}, { timeoutMs: 1e12 }), { words: [], limit: 2 });
});

test('an aborted call and a call beyond its deadline reject immediately', async () => {
	await using silent = await externalServer(() => {});
	const client = clientOf(silent.url);
	await assert.rejects(client.find({}, { timeoutMs: 5 }), { code: 'FLOTILLA_DEADLINE_EXCEEDED' });
	const leaving = new AbortController();
	const asked = client.write({ id: 'a', text: 'b' }, { signal: leaving.signal });
	await silent.asked();
	leaving.abort();
	await assert.rejects(asked, { code: 'FLOTILLA_CANCELLED', effect: 'unknown' });
	const gone = client.find({}, { signal: AbortSignal.abort() });
	await assert.rejects(gone, { code: 'FLOTILLA_CANCELLED' });
});

test('outside of a page, a client needs the address of the gateway', () => {
	assert.throws(() => httpClient(Notes), TypeError);
	assert.throws(() => clientOf(api.url, { attemptsMax: 0 }), TypeError);
	for (const odd of ['shop.example', '/api', 'ftp://shop.example', `${api.url}?a=b`]) {
		assert.throws(() => clientOf(odd), TypeError, odd);
	}
});

/** Forwards requests to the gateway, and drops the first responses to commands. */
async function cuttingProxy(port: number, { responsesCut }: { readonly responsesCut: number }) {
	let cut = 0;
	const sockets = new Set<Socket>();
	const server = createTcpServer((near) => {
		const far = connect(port, '127.0.0.1');
		for (const socket of [near, far]) {
			sockets.add(socket);
			socket.on('error', () => {});
		}
		near.pipe(far);
		far.on('data', (bytes) => {
			if (cut < responsesCut) {
				cut++;
				near.destroy();
				far.destroy();
			} else near.write(bytes);
		});
		near.on('close', () => far.destroy());
		far.on('close', () => near.destroy());
	});
	const url = await listening(server);
	return {
		url,
		get cut() {
			return cut;
		},
		async [Symbol.asyncDispose]() {
			for (const socket of sockets) socket.destroy();
			server.close();
			await once(server, 'close');
		},
	};
}

/** A server that is not a gateway. */
async function externalServer(reply: RequestListener) {
	const asked = Promise.withResolvers<void>();
	const server: Server = createServer((request, response) => {
		if (request.method === 'PUT') asked.resolve();
		reply(request, response);
	});
	const url = await listening(server);
	return {
		url,
		asked: () => asked.promise,
		async [Symbol.asyncDispose]() {
			server.closeAllConnections();
			server.close();
			await once(server, 'close');
		},
	};
}

async function listening(server: Server | ReturnType<typeof createTcpServer>): Promise<string> {
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
