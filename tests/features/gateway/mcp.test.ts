// The behaviours that only MCP has. protocols.test.ts has the behaviours of all protocols, and several gateways behind a balancer.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { findRoute, type GatewayOptions, gateway, route, type Verifier } from '@flotilla/gateway';
import { discoverOAuthProtectedResourceMetadata } from '@modelcontextprotocol/client';
import { app, contract, service, stream } from 'flotilla';
import { download } from 'flotilla/files';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { connectMcp, revisions, textOf } from './testing-mcp.ts';

const Text = z.object({ text: z.string().describe('The whole note.') }).meta({ id: 'Text' });
const Token = z.object({ token: z.string().optional() });
const open = { auth: 'public' } as const;
const Notes = contract('notes', {
	version: 1,
	queries: {
		list: { description: 'Lists the notes.', output: z.array(Text), auth: 'read' },
		link: { output: z.object({ url: z.url() }), deprecated: { since: '2026-01-01' }, ...open },
	},
	commands: {
		add: { input: Text, output: Text, errors: { taken: Text }, auth: 'write' },
		crash: { auth: 'write' },
		touch: { idempotent: true, auth: 'write' },
	},
});
const sql =
	'create table notes (tenant text not null, text text not null, primary key (tenant, text))';
const notes = service(
	Notes,
	{ migrations: [{ name: '0001', sql }] },
	({ read, tx, currentTenant }) => ({
		queries: {
			list: () =>
				read((t) => t.all(Text)`select text from notes where tenant = ${currentTenant()}`),
			link: () => ({ url: 'https://example.com/grüße' }),
		},
		commands: {
			add: ({ text }, { errors }) =>
				tx(async (t) => {
					const added = await t.first(Text)`
					insert into notes (tenant, text) values (${currentTenant()}, ${text}) on conflict do nothing returning text`;
					if (added === undefined) throw errors.taken({ text });
					return added;
				}),
			crash: async () => {
				await tx(
					(t) => t.run`insert into notes (tenant, text) values (${currentTenant()}, 'crash')`,
				);
				throw new Error('password=hunter2');
			},
			touch: () => {},
		},
	}),
);

const Long = contract('l'.repeat(24), {
	version: 1,
	queries: { ['x'.repeat(39)]: open, ['x'.repeat(40)]: open },
});
const ofLength = (length: number) => `${Long.name}.`.padEnd(length, 'x');
const Odd = contract('odd', {
	version: 1,
	queries: {
		internal: {},
		watch: { output: stream(Text), ...open },
		fetch: { output: download(), ...open },
		both: open,
	},
	commands: {
		mint: { output: Token, secret: ['token'], ...open },
		renew: {
			output: Token,
			idempotent: true,
			http: { route: 'POST /renew', cookie: 'token' },
			...open,
		},
	},
});
const OddV2 = contract('odd', { version: 2, queries: { both: open } });

/** A token names the tenant and the scopes: `acme.read.write`. */
const verified = (token: string) => {
	const [tenant = '', ...scopes] = token.split('.');
	return { subject: 'ada', issuer: 'test', tenant, scopes };
};
const auth: Verifier = Object.assign(
	async (token: string) => (/^(?:old|wrong)-/.test(token) ? undefined : verified(token)),
	{
		expired: async (token: string) =>
			token.startsWith('old-') ? verified(token.slice(4)) : undefined,
	},
);

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'mcp-')));
const fleet = opened.use(await run(app('notes', [notes]), { dataDir, logLevel: 'error' }));
const operations = [...Notes.operations.keys()].map((name) => `notes.${name}`);
const serve = (options: GatewayOptions = {}) =>
	gateway(fleet, {
		port: 0,
		docs: false,
		auth,
		mcp: { operations, instructions: 'Be brief.' },
		...options,
	});
const { url } = opened.use(await serve());
const as = (token: string) => ({ authProvider: { token: async () => token } });
const add = (text: string, key?: string) => ({
	name: 'notes_add',
	arguments: { text },
	_meta: { 'flotilla/idempotency-key': key },
});

function post(body: unknown, headers: Record<string, string> = {}, to = url): Promise<Response> {
	const usual = {
		'content-type': 'application/json',
		accept: 'application/json, text/event-stream',
	};
	return fetch(`${to}/mcp`, {
		method: 'POST',
		headers: { ...usual, ...headers },
		body: JSON.stringify(body),
	});
}
const message = (method: string, params?: object) => ({ jsonrpc: '2.0', id: 1, method, params });
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const codeOf = async (response: Response) => JSON.parse(await response.text()).code;

for (const [year, mode] of Object.entries(revisions)) {
	describe(`a client of ${year}`, () => {
		const connect = (tenant: string) => connectMcp(url, as(`${tenant}${year}.read.write`), mode);

		test('gets the descriptions and schemas of the contract', async () => {
			await using client = await connect('reader');
			assert.equal(client.getInstructions(), 'Be brief.');
			const tools = new Map((await client.listTools()).tools.map((tool) => [tool.name, tool]));
			assert.equal(tools.get('notes_list')?.description, 'Lists the notes.');
			assert.equal(tools.get('notes_link')?.description, 'Deprecated. Since 2026-01-01.');
			const { inputSchema, outputSchema } = tools.get('notes_add') ?? assert.fail();
			assert.deepEqual(inputSchema.properties, {
				text: { type: 'string', description: 'The whole note.' },
			});
			assert.deepEqual(outputSchema?.required, ['text']);
			assert.deepEqual(
				['list', 'add', 'touch'].map((name) => tools.get(`notes_${name}`)?.annotations),
				[
					{ readOnlyHint: true, idempotentHint: true },
					{ readOnlyHint: false, idempotentHint: false },
					{ readOnlyHint: false, idempotentHint: true },
				],
			);
		});

		test('gets results that pass its own validation, and only those of its tenant', async () => {
			await using client = await connect('acme');
			await using other = await connect('globex');
			await client.listTools();
			assert.deepEqual((await client.callTool(add('ours', 'same'))).structuredContent, {
				text: 'ours',
			});
			assert.equal(textOf(await other.callTool(add('theirs', 'same'))), '{"text":"theirs"}');
			const list = await client.callTool({ name: 'notes_list' });
			const items = [{ text: 'ours' }];
			assert.deepEqual(list.structuredContent, mode === 'legacy' ? { result: items } : items);
			assert.match(textOf(await client.callTool({ name: 'notes_link' })), /grüße/);
			assert.equal(textOf(await client.callTool({ name: 'notes_touch' })), 'Done.');
		});

		test('gets errors that a model can act on', async () => {
			await using client = await connect('errors');
			const failure = async (name: string, input = {}) => {
				const result = await client.callTool({ name, arguments: input });
				assert.equal(result.isError, true);
				return JSON.parse(textOf(result));
			};
			const unknown = [{ path: '/colour', message: 'This field is unknown' }];
			assert.deepEqual((await failure('notes_add', { text: 'a', colour: 1 })).errors, unknown);
			assert.deepEqual((await failure('notes_touch', { colour: 1 })).errors, unknown);
			assert.equal((await failure('notes_add', { text: 1 })).errors[0].path, '/text');
			assert.ok(!(await client.callTool(add('a'))).isError);
			const { code, data, warning } = await failure('notes_add', { text: 'a' });
			assert.deepEqual([code, data, warning], ['taken', { text: 'a' }, undefined]);
			const crash = await failure('notes_crash');
			assert.match(crash.warning, /may have taken effect/);
			assert.doesNotMatch(JSON.stringify(crash), /hunter2/);
			await assert.rejects(client.callTool({ name: 'notes_drop' }), /no tool 'notes_drop'/);
		});

		test('may send each request to another gateway, and repeat a command there', async () => {
			await using second = await serve();
			let turn = 0;
			const balanced = (_: unknown, init?: RequestInit) =>
				fetch(`${turn++ % 2 ? url : second.url}/mcp`, init);
			await using client = await connectMcp(
				url,
				{ ...as(`two${year}.write`), fetch: balanced },
				mode,
			);
			for (let attempt = 0; attempt < 2; attempt++)
				assert.equal(textOf(await client.callTool(add('once', 'key'))), '{"text":"once"}');
			assert.match(textOf(await client.callTool(add('other', 'key'))), /KEY_REUSED/);
		});

		test('renews an expired token, with which it only gets recorded results', async () => {
			const valid = `renew${year}.write`;
			let token = valid;
			const authProvider = {
				token: async () => token,
				onUnauthorized: async () => {
					token = valid;
				},
			};
			await using client = await connectMcp(url, { authProvider }, mode);
			await client.callTool(add('first', 'first'));
			for (const [call, after] of [
				[add('first', 'first'), `old-${valid}`],
				[add('second', 'second'), valid],
				[add('third'), valid],
			] as const) {
				token = `old-${valid}`;
				assert.deepEqual((await client.callTool(call)).structuredContent, call.arguments);
				assert.equal(token, after);
			}
		});
	});
}

test('a caller sees only the tools of its scopes, and learns which scope it lacks', async () => {
	await using guest = await connectMcp(url);
	await using reader = await connectMcp(url, as('acme.read'));
	const namesOf = async (client: typeof guest) =>
		(await client.listTools()).tools.map(({ name }) => name).sort();
	assert.deepEqual(await namesOf(guest), ['notes_link']);
	assert.deepEqual(await namesOf(reader), ['notes_link', 'notes_list']);
	const { status, headers } = await post(message('tools/call', add('a')), bearer('acme.read'));
	assert.equal(status, 403);
	assert.equal(headers.get('www-authenticate'), 'Bearer error="insufficient_scope", scope="write"');
});

test('without a public tool, a guest must sign in at once, and a route can tell it where', async () => {
	const metadata = {
		resource: 'https://api.example.com/mcp',
		authorization_servers: ['https://id.example.com'],
	};
	const routes = [
		route('GET /.well-known/oauth-protected-resource/mcp', open, () => Response.json(metadata)),
	];
	await using server = await serve({ mcp: { operations: ['notes.list'] }, routes });
	await assert.rejects(connectMcp(server.url, {}, 'legacy'), /FLOTILLA_UNAUTHENTICATED/);
	assert.deepEqual(await discoverOAuthProtectedResourceMetadata(`${server.url}/mcp`), metadata);
});

test('bodies have the limits of the gateway, and a wrong token is reported first', async () => {
	await using server = await serve({ limits: { guestBodyBytes: 1_024, bodyBytes: 4_096 } });
	const statusOf = async (length: number, headers = {}) =>
		(await post(message('tools/call', add('x'.repeat(length))), headers, server.url)).status;
	assert.equal(await statusOf(2_000), 413);
	assert.equal(await statusOf(2_000, bearer('wrong-token')), 401);
	assert.equal(await statusOf(2_000, bearer('large.write')), 200);
	assert.equal(await statusOf(5_000, bearer('large.write')), 413);
});

test('each message counts once for the rates, whether it calls a tool or not', async () => {
	for (const by of ['address', 'principal'] as const) {
		await using server = await serve({ rates: [{ by, requests: 2, perSeconds: 86_400 }] });
		const statuses: number[] = [];
		for (const sent of [
			message('tools/list'),
			message('tools/call', { name: 'notes_link' }),
			message('ping'),
		])
			statuses.push((await post(sent, bearer('acme'), server.url)).status);
		assert.deepEqual(statuses, [200, 200, 429], by);
	}
});

test('a batch, a bad idempotency key and a page of another origin change nothing', async () => {
	const token = bearer('rejected.read.write');
	const call = (key?: unknown) => message('tools/call', add('a', key as string));
	assert.equal(await codeOf(await post([call()], token)), 'FLOTILLA_REQUEST_MALFORMED');
	for (const [key, more] of [[7], [''], ['flotilla:a'], ['a', { 'idempotency-key': 'b' }]] as const)
		assert.equal(
			await codeOf(await post(call(key), { ...token, ...more })),
			'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
		);
	const foreign = await post(call(), { ...token, origin: 'https://other.example' });
	assert.equal(await codeOf(foreign), 'FLOTILLA_ORIGIN_NOT_ALLOWED');
	assert.equal((await post({ method: 'tools/call', params: add('a') }, token)).status, 400);
	assert.equal((await fetch(`${url}/mcp`)).status, 405);
	await using client = await connectMcp(url, as('rejected.read'));
	assert.equal(textOf(await client.callTool({ name: 'notes_list' })), '[]');
});

test('a page of a listed origin may send the headers of MCP', async () => {
	const origin = 'https://app.example';
	await using server = await serve({ cors: { origins: [origin] } });
	const headers = { origin, 'access-control-request-method': 'POST' };
	const preflight = await fetch(`${server.url}/mcp`, { method: 'OPTIONS', headers });
	assert.match(
		preflight.headers.get('access-control-allow-headers') ?? '',
		/mcp-method, mcp-name, mcp-protocol-version/,
	);
	assert.equal((await post(message('ping'), { origin }, server.url)).status, 200);
});

test('a subscription ends at once, so no stream escapes the limits', async () => {
	await using client = await connectMcp(url);
	await (await client.listen({ toolsListChanged: true })).closed;
});

test('the span of a request shows the failure of its tool', async () => {
	await using server = await serve();
	for (let count = 0; count < 2; count++)
		await (await post(message('tools/call', add('a')), bearer('spans.write'), server.url)).text();
	await server.close();
	const span = fleet.telemetry.spans.list().findLast(({ name }) => name === 'POST /mcp');
	assert.equal(span?.outcome, 'taken');
});

test('the route is known without a gateway', async () => {
	const found = await findRoute([Notes], { mcp: { operations } }, { method: 'POST', path: '/mcp' });
	assert.deepEqual(found?.targets, ['MCP']);
});

test('an operation that cannot be a tool is rejected at the start, with the reason', async () => {
	await using odd = await run(app('odd', [], { external: [Odd, OddV2, Long] }), {
		dataDir: join(dataDir, 'odd'),
		logLevel: 'error',
		transport: { registry: staticRegistry({}), token: 't'.repeat(32) },
	});
	const start = (...operations: string[]) =>
		gateway(odd, { port: 0, docs: false, mcp: { operations } });
	for (const [chosen, reason] of [
		[[], /at least one/],
		[['odd.nope'], /'odd.nope' in mcp.operations does not exist/],
		[['odd.internal'], /it is internal/],
		[['odd.watch'], /streams its result/],
		[['odd.fetch'], /it has files/],
		[['odd.mint'], /secret field 'token'/],
		[['odd.renew'], /'token' is a cookie/],
		[['odd.both'], /Write 'odd@1\/both' or 'odd@2\/both'/],
		[['odd@1/both', 'odd@2/both'], /odd@1\/both already has its name 'odd_both'/],
		[[ofLength(65)], /longer than 64/],
	] as const) {
		await assert.rejects(start(...chosen), { code: 'FLOTILLA_CONFIGURATION', message: reason });
	}
	await (await start('odd@2/both', ofLength(64))).close();
});
