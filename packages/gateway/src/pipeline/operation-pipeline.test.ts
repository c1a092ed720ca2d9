import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { nodeHost } from 'flotilla/engine';
import type { Operation } from 'flotilla/internal';
import { Cancellation, ProcessAdmission, TraceContext } from 'flotilla/internal';
import { apiKeys } from '../credentials/api-keys.ts';
import { Credentials } from '../credentials/credentials.ts';
import { organizations } from '../credentials/organizations.ts';
import { TokenSources } from '../credentials/token-sources.ts';
import { resolveGatewayLimits } from '../limits.ts';
import { LocalRateCounter } from '../rates/rate-counter.ts';
import { Rates } from '../rates/rates.ts';
import { openTestGateway, type TestGateway, testTokens } from '../testing-gateway.ts';
import {
	type GatewayRequest,
	OperationPipeline,
	reachableOperations,
} from './operation-pipeline.ts';

let gateway: TestGateway;
let pipeline: OperationPipeline;
before(async () => {
	gateway = await openTestGateway();
	const { fleet } = gateway;
	pipeline = new OperationPipeline({
		fleet,
		admission: new ProcessAdmission(gateway.fleet),
		limits: resolveGatewayLimits(),
		verify: undefined,
		rates: new Rates([], new LocalRateCounter(fleet.host.clock)),
	});
});
after(() => gateway[Symbol.asyncDispose]());

function operation(name: string): Operation {
	const all = gateway.fleet.contracts.flatMap(({ operations }) => [...operations.values()]);
	return all.find((one) => one.name === name) as Operation;
}

function guest(more: Partial<GatewayRequest> = {}): GatewayRequest {
	return {
		credentials: new Credentials({}),
		address: '192.0.2.1',
		trace: TraceContext.root(gateway.fleet.host.random),
		gone: new Cancellation(),
		record: {
			attempt: undefined,
			isReplay: false,
			waitedMs: 0,
			turnEndMs: 0,
			keepsTurn: false,
			rates: undefined,
		},
		...more,
	};
}

test('an operation without auth is internal for every protocol', async () => {
	const reachable = gateway.fleet.contracts.flatMap(reachableOperations).map(({ name }) => name);
	assert.ok(reachable.includes('start'));
	assert.ok(!reachable.includes('advance'));
	await assert.rejects(pipeline.admit(operation('advance'), guest()), TypeError);
});

test('a client can shorten the time of an operation, but not extend it', async () => {
	for (const [name, timeoutMs] of [
		['held', 20],
		['hurried', 3_600_000],
	] as const) {
		const called = operation(name);
		const admission = await pipeline.admit(called, guest({ timeoutMs }));
		const response = pipeline.invoke(called, { name: 'ada' }, admission);
		await assert.rejects(response, { code: 'FLOTILLA_DEADLINE_EXCEEDED' });
		gateway.handlers.release(name === 'held' ? 'held' : 'ada');
	}
});

/** A pipeline whose process is saturated: the turns that requests ask for never come. */
function saturated() {
	const asked: string[] = [];
	const own = new OperationPipeline({
		fleet: gateway.fleet,
		admission: {
			admit: ({ name }) => {
				asked.push(name);
				return new Promise(() => {});
			},
			rejectionOf: () => undefined,
			connectionAccepted: () => {},
		},
		limits: resolveGatewayLimits(),
		verify: testTokens,
		rates: new Rates([], new LocalRateCounter(gateway.fleet.host.clock)),
	});
	return { own, asked };
}

const ada = () =>
	guest({
		credentials: new Credentials({
			tokens: new TokenSources([]),
			headers: { authorization: 'Bearer user-token-ada' },
		}),
	});

test('a command with an awaited outcome waits for the CPU only to parse a large body, and to run', async () => {
	const { own, asked } = saturated();
	const start = operation('start');
	const admission = await own.admit(start, ada());
	assert.equal(own.awaitTurnToParse(start, admission, new Uint8Array(4_096)), undefined);
	assert.deepEqual(asked, []);
	void own.awaitTurnToParse(start, admission, new Uint8Array(4_097));
	assert.equal(asked.length, 1);
	void own.invoke(start, { id: 'a' }, admission);
	await new Promise(setImmediate);
	assert.deepEqual(asked, ['jobs@1/start', 'jobs@1/start']);
});

test('a request that keeps its turn starts one call at once, and queues for the next', async () => {
	const { own, asked } = saturated();
	const request = guest();
	request.record.keepsTurn = true;
	const held = operation('held');
	const admitted = own.admit(held, request);
	await new Promise(setImmediate);
	assert.equal(asked.length, 0);
	const first = own.invoke(held, { name: 'ada' }, await admitted);
	assert.equal(asked.length, 0);
	void own.invoke(held, { name: 'ada' }, await admitted);
	assert.deepEqual(asked, [held.address]);
	gateway.handlers.release('held');
	await first;
});

const till = { subject: 'till', issuer: 'keys', scopes: ['user'] };
const keyOf = (
	find: () => Promise<typeof till | undefined>,
	scopes: readonly string[] | undefined,
) => organizations({ scopesIn: () => scopes }, apiKeys({ find }));
for (const [change, find, ends, role] of [
	['stays', async () => till, false],
	['cannot be verified', () => Promise.reject(new Error('unavailable')), false],
	['is withdrawn', async () => undefined, true],
	['loses a scope', async () => ({ ...till, scopes: [] }), true],
	['moves to another tenant', async () => ({ ...till, tenant: 'acme' }), true],
	['keeps its role in its organization', async () => till, false, { scopes: ['user'] }],
	['loses its role in its organization', async () => till, true, { scopes: [] }],
	['leaves its organization', async () => till, true, { scopes: undefined }],
] as const) {
	test(`a stream whose API key ${change} ${ends ? 'ends' : 'continues'}`, async () => {
		const timers = new Set<() => void>();
		const setTimer = (_ms: number, fire: () => void) => {
			timers.add(fire);
			return { cancel: () => void timers.delete(fire), keepAlive: () => {} };
		};
		const clock = Object.assign(nodeHost().clock, {
			wallMs: () => 0,
			monotonicMs: () => 0,
			setTimer,
		});
		const { contracts, host } = gateway.fleet;
		const rates = new Rates([], new LocalRateCounter(clock));
		const own = new OperationPipeline({
			fleet: { ...gateway.fleet, contracts, host: { ...host, clock } },
			admission: new ProcessAdmission(gateway.fleet),
			limits: resolveGatewayLimits(),
			verify: keyOf(async () => till, ['user']),
			rates,
		});
		const headers = { 'flotilla-organization': role && 'acme' };
		const request = guest({ credentials: new Credentials({ apiKey: 'a-key', headers }) });
		let hasEnded = false;
		await own.hold(await own.admit(operation('watch'), request), () => {
			hasEnded = true;
		});
		own.replace({ verify: keyOf(find, role?.scopes), rates });
		for (const fire of [...timers]) fire();
		await new Promise(setImmediate);
		assert.equal(hasEnded, ends);
	});
}
