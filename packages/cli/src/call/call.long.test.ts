import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type TestContext, test } from 'node:test';
import { contract } from 'flotilla';
import { openApiDocument } from 'flotilla/internal';
import { z } from 'zod';
import { GREETER } from '../run/testing-greeter.ts';
import { RunningCommand } from '../run/testing-running-command.ts';
import {
	type Ended,
	ended,
	flotilla,
	inDirectory,
	start,
	startWith,
} from '../sim/testing-command.ts';

/** A running greeter, and how a test calls it. */
interface Place {
	readonly directory: string;
	readonly url: string;
	readonly call: (...args: readonly string[]) => Promise<Ended>;
}

test('calls of an app that runs', async (t) => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		const url = await dev.url();
		const place: Place = {
			directory,
			url,
			call: (...args) => flotilla(directory, 'call', ...args),
		};
		await results(t, place);
		await rejections(t, place);
		await unknowns(t, place);
		await streams(t, place);
		assert.equal(await dev.stop('SIGTERM'), 0);
	});
});

async function results(t: TestContext, { call, directory, url }: Place): Promise<void> {
	await t.test('a call finds the app, and prints its result', async () => {
		const result = await call('greeter.greet', '{"name":"Ada & Co/1"}');
		assert.deepEqual(result, {
			code: 0,
			stdout: '{\n  "text": "Hello, Ada & Co/1!"\n}\n',
			stderr: '',
		});
		const kept = { id: 'a b', tags: ['x', 'y'] };
		const json = await call(
			'greeter.keep',
			JSON.stringify(kept),
			'--idempotency-key',
			'k',
			'--json',
		);
		assert.deepEqual(JSON.parse(json.stdout), kept);
		assert.equal(json.stdout.trimEnd().split('\n').length, 1);
		const again = await call('greeter.keep', JSON.stringify(kept), '--idempotency-key', 'k');
		assert.equal(again.code, 0, 'the same key gets the first response');
		const child = start(directory, 'call', 'greeter.greet', '-', '--json');
		child.stdin?.end('{"name":"Ada"}');
		assert.equal((await ended(child)).stdout, '{"text":"Hello, Ada!"}\n');
		const elsewhere = await ended(
			startWith(
				{ cwd: '/', variables: { FLOTILLA_URL: `${url}/` } },
				'call',
				'greeter.count',
				'{"to":1}',
			),
		);
		assert.equal(elsewhere.stdout, '{"count":1}\n');
		const byDirectory = await flotilla(
			'/',
			'call',
			'greeter.greet',
			'{"name":"Ada"}',
			'--data',
			`${directory}/.flotilla/hello`,
		);
		assert.equal(byDirectory.code, 0, byDirectory.stderr);
	});
}

async function rejections(t: TestContext, { call }: Place): Promise<void> {
	await t.test('a rejection is exit code 1, and says what is wrong and where', async () => {
		const declared = await call('greeter.greet', '{"name":"Bob"}');
		assert.equal(declared.code, 1);
		assert.equal(declared.stdout, '');
		assert.match(
			declared.stderr,
			/^rude \(409\) .*\n {2}data {2}\{"name":"Bob"\}\n {2}Effect: nothing took effect/,
		);
		const invalid = await call('greeter.greet', '{"name":"B"}');
		assert.equal(invalid.code, 1);
		assert.match(invalid.stderr, /^FLOTILLA_INPUT_INVALID \(422\) .*\n {2}\/name {2}Too small/);
		const json = await call('greeter.greet', '{"name":"B"}', '--json');
		assert.equal(json.code, 1);
		assert.equal(json.stderr, '');
		assert.equal(JSON.parse(json.stdout).errors[0].path, '/name');
		const rejected = await call('greeter.greet', '{"name":"Ada"}', '--token', 'wrong-token');
		assert.match(rejected.stderr, /^FLOTILLA_UNAUTHENTICATED \(401\)/);
	});
}

async function unknowns(t: TestContext, { call }: Place): Promise<void> {
	await t.test('what the gateway does not have is exit code 2, with what it has', async () => {
		const rejected = async (pattern: RegExp, ...args: readonly string[]): Promise<void> => {
			const { code, stdout, stderr } = await call(...args);
			assert.equal(code, 2, stderr);
			assert.equal(stdout, '');
			assert.match(stderr, pattern);
		};
		await rejected(
			/no operation 'greeter\.gret' .* Did you mean greeter\.greet\?\ngreeter has: count, greet, hold, keep, tick\. An operation needs `http`/,
			'greeter.gret',
		);
		await rejected(/Did you mean greeter\.keep\?\nThe services are: greeter\./, 'greter.keep');
		await rejected(/does not take 'nam'\. It takes: name/, 'greeter.greet', '{"nam":"Ada"}');
		await rejected(/input of greeter\.greet lacks 'name'/, 'greeter.greet');
		await rejected(/cannot be '\.\.'/, 'greeter.greet', '{"name":".."}');
		await rejected(/is not valid JSON: /, 'greeter.greet', '{');
		await rejected(/must be a JSON object/, 'greeter.greet', '[1]');
		await rejected(/takes no idempotency key/, 'greeter.hold', '--idempotency-key', 'k');
		await rejected(/both name the app/, 'greeter.hold', '--url', 'http://a', '--data', 'b');
		await rejected(/No app of yours is running on nothing/, 'greeter.hold', '--data', 'nothing');
		await rejected(/'nowhere' is not a URL/, 'greeter.hold', '--url', 'nowhere');
	});
}

async function streams(t: TestContext, { call, directory }: Place): Promise<void> {
	await t.test('a streaming result is printed item by item, until it ends or Ctrl-C', async () => {
		const all = await call('greeter.count', '{"to":3}');
		assert.deepEqual(all, {
			code: 0,
			stdout: '{"count":1}\n{"count":2}\n{"count":3}\n',
			stderr: '',
		});
		const some = await call('greeter.tick', '--timeout', '2s');
		assert.deepEqual(some, { code: 0, stdout: '{"count":1}\n', stderr: '' });
		await using endless = new RunningCommand({ directory }, 'call', 'greeter.tick', '--json');
		await endless.says('stdout', /\{"count":1\}\n/);
		assert.equal(await endless.stop('SIGINT'), 130);
	});
}

/** Serves HTTP without a gateway. */
async function withServer(
	result: RequestListener,
	use: (url: string) => Promise<void>,
): Promise<void> {
	const server = createServer(result).listen(0, '127.0.0.1');
	await once(server, 'listening');
	try {
		await use(`http://127.0.0.1:${(server.address() as { readonly port: number }).port}`);
	} finally {
		server.closeAllConnections();
		server.close();
	}
}

const Orders = contract('orders', {
	version: 1,
	commands: { place: { input: z.object({}), http: 'POST /orders', auth: 'public' } },
});
const DOCUMENT = JSON.stringify(
	openApiDocument({ title: 'Shop', version: '1', contracts: [Orders] }),
);

test('an app that is not there, or is none, is exit code 2', async () => {
	const closed = { url: '' };
	await withServer(
		(_, response) => response.end('{"hello":1}'),
		async (url) => {
			closed.url = url;
			const other = await flotilla('/', 'call', 'a.b', '--url', url);
			assert.equal(other.code, 2);
			assert.match(other.stderr, /did not return an OpenAPI document/);
		},
	);
	const { code, stderr } = await flotilla('/', 'call', 'a.b', '--url', closed.url);
	assert.equal(code, 2);
	assert.match(stderr, /^error: Nothing responds at http:.* \(ECONNREFUSED\)/);
});

test('when a command does not respond, the error says that it may have taken effect', async () => {
	await withServer(
		({ url }, response) => {
			if (url === '/openapi.json') response.end(DOCUMENT);
			else response.destroy();
		},
		async (url) => {
			const broken = await flotilla('/', 'call', 'orders.place', '{}', '--url', url);
			assert.equal(broken.code, 2);
			assert.match(broken.stderr, /broke: .* Whether it took effect is not known/);
		},
	);
	await withServer(
		({ url }, response) => {
			if (url === '/openapi.json') response.end(DOCUMENT);
		},
		async (url) => {
			const args = ['call', 'orders.place', '{}', '--url', url, '--timeout', '2s'];
			const late = await flotilla('/', ...args);
			assert.equal(late.code, 2);
			assert.match(late.stderr, /has not responded within 2 s\. Whether it took effect/);
		},
	);
});

test('untrusted text cannot steer the terminal', async () => {
	await withServer(
		({ url }, response) => {
			if (url === '/openapi.json') response.end(DOCUMENT);
			else {
				response.statusCode = 400;
				response.end(JSON.stringify({ code: 'bad', detail: '\u001b[2Jgone\u009b31m' }));
			}
		},
		async (url) => {
			const { code, stderr } = await flotilla('/', 'call', 'orders.place', '{}', '--url', url);
			assert.equal(code, 1);
			assert.match(stderr, /^bad \(\?\) {2}\\u001b\[2Jgone\\u009b31m\n/);
		},
	);
});
