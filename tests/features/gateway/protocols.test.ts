// One list of behaviours for all protocols of the gateway.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import type { Operation } from 'flotilla/internal';
import {
	openTestGateway,
	type TestGateway,
	testTokens,
} from '../../../packages/gateway/src/testing-gateway.ts';
import {
	type CallOptions,
	type ProtocolClient,
	protocols,
	type Result,
	type Texts,
} from './testing-protocols.ts';

const probes = ['find', 'member', 'held', 'hurried', 'broken', 'enter'];
const mcp = { operations: [...probes.map((name) => `probe.${name}`), 'jobs.start'] };
const served = { port: 0, docs: false, grpc: true, graphql: true, mcp, auth: testTokens } as const;
const as = (token: string, more: Texts = {}) => ({
	headers: { authorization: `Bearer ${token}`, ...more },
});
const ada = (more?: Texts) => as('user-token-ada', more);
const rejection = (code: string) => ({ code, effect: 'none', hasRetryDelay: false });

function operationOf({ fleet }: TestGateway, name: string): Operation {
	return fleet.contracts.flatMap(({ operations }) => operations.get(name) ?? [])[0] as Operation;
}

type Call = (name: string, input: Texts, options?: CallOptions) => Promise<Result>;

const behaviours: Readonly<Record<string, (call: Call, api: TestGateway) => Promise<void>>> = {
	async 'credentials name the principal, and wrong ones never count as none'(call) {
		assert.equal((await call('member', {}, ada())).value?.subject, 'ada');
		assert.deepEqual(await call('member', {}), rejection('FLOTILLA_UNAUTHENTICATED'));
		assert.deepEqual(
			await call('member', {}, as('guest-token-bob')),
			rejection('FLOTILLA_FORBIDDEN'),
		);
		assert.deepEqual(
			await call('find', { id: 'a' }, as('forged')),
			rejection('FLOTILLA_UNAUTHENTICATED'),
		);
	},

	async 'an error has its code and its effect'(call) {
		assert.deepEqual(await call('find', { id: 'missing' }), rejection('notFound'));
		assert.deepEqual(
			await call('find', { id: 'x'.repeat(21) }),
			rejection('FLOTILLA_INPUT_INVALID'),
		);
		assert.equal((await call('broken', {})).code, 'FLOTILLA_HANDLER_FAILED');
	},

	async 'a string that no database can hold never reaches a handler'(call) {
		const { code = '' } = await call('start', { id: 'a\0b' }, ada());
		assert.match(code, /^FLOTILLA_(?:INPUT_INVALID|REQUEST_MALFORMED)$/);
	},

	async 'guesses of a password are limited'(call, { handlers }) {
		const guess = () => call('enter', { name: 'ada', secret: 'guess' });
		const codes = (await Promise.all([guess(), guess(), guess()])).map(({ code }) => code);
		assert.ok(codes.includes('rejected') && codes.includes('FLOTILLA_RATE_LIMITED'), `${codes}`);
		assert.equal(handlers.ran.filter((name) => name === 'enter').length, 1);
	},

	async 'a command runs once for each idempotency key'(call) {
		const options = ada({ 'idempotency-key': 'one' });
		const first = await call('start', { id: 'once' }, options);
		assert.equal(first.value?.status, 'pending');
		assert.deepEqual(await call('start', { id: 'once' }, options), first);
		assert.match((await call('start', { id: 'other' }, options)).code ?? '', /KEY_REUSED/);
		assert.deepEqual(await call('start', { id: 'once' }, ada()), rejection('taken'));
	},

	async 'a client may wait for the outcome of a command'(call, api) {
		const ran = api.handlers.ran.length;
		const waiting = call('start', { id: 'slow' }, ada({ prefer: 'wait=30' }));
		while (!api.handlers.ran.includes('start', ran)) await call('find', { id: 'a' });
		// A call that does not wait has ended before this later one.
		await call('start', { id: 'later' }, ada());
		await api.advance('slow', true);
		assert.equal((await waiting).value?.status, 'done');
	},

	async 'a deadline ends the call'(call, { handlers }) {
		assert.equal((await call('hurried', { name: 'late' })).code, 'FLOTILLA_DEADLINE_EXCEEDED');
		assert.ok((await handlers.begun('late')).aborted);
	},

	async 'a client that leaves cancels the call'(call, { handlers }) {
		const leaving = new AbortController();
		const left = assert.rejects(call('held', { name: 'left' }, { signal: leaving.signal }));
		const signal = await handlers.begun('left');
		leaving.abort();
		await Promise.all([once(signal, 'abort'), left]);
		assert.equal(signal.reason.code, 'FLOTILLA_CANCELLED');
	},

	async 'the call continues the trace of the client'(call, { fleet }) {
		const id = 'ab'.repeat(16);
		await call('find', { id: 'a' }, ada({ traceparent: `00-${id}-${'cd'.repeat(8)}-01` }));
		const span = fleet.telemetry.spans.list().findLast(({ name }) => name === 'probe@1/find');
		assert.equal(span?.trace.traceId, id);
	},

	async 'a rate is exact, and callers without the scope do not use it up'(call, { handlers }) {
		const many = (options?: CallOptions) =>
			Promise.all(Array.from({ length: 16 }, () => call('member', {}, options)));
		await many();
		const rejected = (await many(ada())).find(({ code }) => code !== undefined);
		assert.deepEqual(rejected, { ...rejection('FLOTILLA_RATE_LIMITED'), hasRetryDelay: true });
		assert.equal(handlers.ran.filter((name) => name === 'member').length, 10);
	},
};

for (const [protocol, open] of Object.entries(protocols)) {
	describe(protocol, () => {
		const opened = new AsyncDisposableStack();
		let api: TestGateway;
		let client: ProtocolClient;
		before(async () => {
			const rate = {
				by: 'operation',
				requests: 10,
				perSeconds: 86_400,
				operations: ['probe.member'],
			} as const;
			api = opened.use(
				await openTestGateway({ ...served, rates: [rate], limits: { attemptsPerAccount: 1 } }),
			);
			client = opened.use(await open(api.gateway.url));
		});
		after(() => opened.disposeAsync());
		const call: Call = (name, input, options = {}) =>
			client.call(operationOf(api, name), input, options);
		for (const [name, check] of Object.entries(behaviours)) test(name, () => check(call, api));
	});
}

/** A load balancer for TCP: it sends each new connection to the next port. */
async function openBalancer(nextPort: () => number): Promise<Disposable & { url: string }> {
	const options = { allowHalfOpen: true, noDelay: true };
	const server = createServer(options, (near) => {
		const far = connect({ ...options, host: '127.0.0.1', port: nextPort() });
		near.on('error', () => far.destroy()).pipe(far);
		far.on('error', () => near.destroy()).pipe(near);
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const { port } = server.address() as AddressInfo;
	return { url: `http://127.0.0.1:${port}`, [Symbol.dispose]: () => server.close() };
}

test('a rolling restart of the gateways under load over all protocols loses nothing', async (t) => {
	await using opened = new AsyncDisposableStack();
	const api = opened.use(await openTestGateway(served));
	const start = async () => opened.use(await gateway(api.fleet, served));
	const gateways = [api.gateway, await start()];
	let turn = 0;
	const { url } = opened.use(
		await openBalancer(() => gateways[turn++ % gateways.length]?.address.port ?? 0),
	);
	const calls: Promise<Result>[] = [];
	let isOver = false;
	const failures: unknown[] = [];
	const load = async (protocol: string, client: ProtocolClient): Promise<void> => {
		while (!isOver && failures.length === 0) {
			const id = `job-${calls.length}`;
			const call = client
				.call(operationOf(api, 'start'), { id }, ada())
				.catch((error): Result => ({ code: String(error) }));
			calls.push(call);
			const result = await call;
			if (result.value?.id !== id) failures.push({ protocol, result });
		}
	};
	const loads: Promise<void>[] = [];
	for (const [protocol, open] of Object.entries(protocols)) {
		// Every connection is under load. HTTP/1.1 cannot warn an idle one, so a request could cross its end.
		for (let count = 0; count < 2; count++) {
			const client = opened.use(await open(url, { connections: 1 }));
			loads.push(load(protocol, client), load(protocol, client));
		}
	}
	for (let restarts = 0; restarts < 6; restarts++) {
		// gRPC clients retry a rejected call only once, so no call may meet two restarts.
		await Promise.all(calls);
		await gateways.shift()?.close();
		gateways.push(await start());
	}
	isOver = true;
	await Promise.all(loads);
	assert.deepEqual(failures, []);
	assert.equal(api.handlers.ran.length, calls.length);
	t.diagnostic(`${calls.length} commands`);
});
