import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type Endpoint, type Registry, staticRegistry } from '../../host/registry.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { Telemetry } from '../../telemetry/telemetry.ts';
import type { ClientConnection } from '../client-connection.ts';
import { TransportServer } from '../server.ts';
import type { CalledService } from './called-service.ts';
import { Instances } from './instances.ts';
import type { CallKind, Target } from './target.ts';
import { TenantRoutes } from './tenant-routes.ts';

const token = 'a token of many characters';

/** The real host with a monotonic clock that only tests move, so delays never end by themselves. */
function hostWith(time: { nowMs: number }) {
	const host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	const { clock } = host;
	const setTimer = clock.setTimer.bind(clock);
	const still = { monotonicMs: () => time.nowMs, wallMs: () => clock.wallMs(), setTimer };
	return { ...host, clock: Object.assign(Object.create(clock), still) };
}

async function openInstances(
	opened: AsyncDisposableStack,
	count: number,
	properties: (index: number) => Partial<Endpoint> = () => ({}),
) {
	const time = { nowMs: 1_000_000 };
	const host = hostWith(time);
	const listen = async (instance: string, port: number): Promise<TransportServer> => {
		const server = await TransportServer.listen({
			host,
			listen: { host: '127.0.0.1', port },
			instance,
			serves: ['orders@1'],
			token,
			tls: undefined,
			rejected: () => {},
			// Its requests stay in progress.
			handlers: new Map([['wait', () => {}]]),
		});
		opened.defer(async () => {
			await server.drain();
			server.close();
		});
		return server;
	};
	const names = Array.from({ length: count }, (_, index) => `orders-${index + 1}`);
	const servers = await Promise.all(names.map((name) => listen(name, 0)));
	const known: readonly Endpoint[] = servers.map(({ address }, index) => ({
		...address,
		...properties(index),
	}));
	let addresses = known;
	let changed = (): void => {};
	const registry: Registry = {
		instancesOf: () => addresses,
		onChange: (listener) => {
			changed = listener;
			return () => {};
		},
	};
	const instances = new Instances({
		routes: new TenantRoutes([]),
		host,
		telemetry: new Telemetry(host),
		token,
		tls: undefined,
		instance: 'caller',
		serves: [],
		registry,
		zone: 'here',
		policies: {},
		limits: defaultLimits,
	});
	opened.defer(() => instances.close());
	const service = instances.service('orders@1');
	const again = (index: number): Promise<TransportServer> =>
		listen(names[index] as string, (addresses[index] as Endpoint).port);
	/** Chooses until all instances are connected. */
	const connected = async (): Promise<void> => {
		while (!service.targets.every(({ connection }) => connection?.isOpen)) {
			await service.choose();
			await turn();
		}
	};
	/** Takes the last instance out of the registry. */
	const forgetLast = (): void => {
		addresses = known.slice(0, -1);
	};
	const rememberLast = (): void => {
		addresses = known;
	};
	return {
		instances,
		service,
		servers,
		again,
		connected,
		forgetLast,
		rememberLast,
		time,
		changed: () => changed(),
	};
}

const ask = (connection: ClientConnection): number =>
	connection.request('wait', '', { frame: () => {}, lost: () => {} });

/** Chooses an instance for each of 100 calls, and counts them. */
async function chosen(
	service: CalledService,
	call?: CallKind,
): Promise<Readonly<Record<string, number>>> {
	const calls: Record<string, number> = {};
	for (let count = 0; count < 100; count++) {
		const name = (await service.choose(undefined, call)).connection?.peer ?? '';
		calls[name] = (calls[name] ?? 0) + 1;
	}
	return calls;
}

test('a stalled instance gets one call, and the others get the rest', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected } = await openInstances(opened, 2);
	await connected();
	const calls = new Map<string, number>();
	for (let count = 0; count < 100; count++) {
		const { connection } = await service.choose();
		assert.ok(connection !== undefined);
		calls.set(connection.peer, (calls.get(connection.peer) ?? 0) + 1);
		const number = ask(connection);
		if (connection.peer === 'orders-2') connection.cancel(number, 'FLOTILLA_CANCELLED');
	}
	assert.deepEqual(Object.fromEntries(calls), { 'orders-1': 1, 'orders-2': 99 });
});

test('idle instances share the calls, and a retry goes to another one', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected } = await openInstances(opened, 3);
	await connected();
	for (const calls of Object.values(await chosen(service))) assert.ok(calls > 10);
	for (let count = 0; count < 20; count++) {
		const failed = await service.choose();
		assert.notEqual(await service.choose(failed), failed);
	}
});

test('a slow instance gets few calls until its latency is forgotten', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected, time } = await openInstances(opened, 2);
	await connected();
	time.nowMs += 60_000;
	for (const target of service.targets) {
		const latencyMs = target.connection?.peer === 'orders-1' ? 100 : 1;
		target.begin(time.nowMs - latencyMs)('succeeded', time.nowMs);
	}
	assert.deepEqual(await chosen(service), { 'orders-2': 100 });
	time.nowMs += 600_000;
	assert.ok(((await chosen(service))['orders-1'] ?? 0) > 10);
});

test('an instance that has fallen silent gets no more calls, however fast it was', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected, time } = await openInstances(opened, 2);
	await connected();
	time.nowMs += 60_000;
	for (const target of service.targets) {
		const latencyMs = target.connection?.peer === 'orders-1' ? 1 : 20;
		target.begin(time.nowMs - latencyMs)('succeeded', time.nowMs);
	}
	const [first] = service.targets as [Target, Target];
	const end = first.begin(time.nowMs);
	assert.deepEqual(await chosen(service), { 'orders-1': 100 });
	time.nowMs += 100;
	assert.deepEqual(await chosen(service), { 'orders-2': 100 });
	end('cancelled', time.nowMs);
	assert.deepEqual(await chosen(service), { 'orders-1': 100 });
});

test('an instance whose calls fail gets no more; once none is left, the error names its last failure', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected, time } = await openInstances(opened, 2);
	await connected();
	const failure = new FlotillaError('FLOTILLA_CONNECTION_LOST', 'Test.');
	const fail = (index: number, calls: number): void => {
		const target = service.targets[index] as Target;
		for (let call = 0; call < calls; call++)
			target.begin(time.nowMs)('failed', time.nowMs, failure);
	};
	fail(0, 20);
	assert.deepEqual(await chosen(service), { 'orders-2': 100 });
	fail(1, 20);
	assert.throws(() => service.choose(), {
		code: 'FLOTILLA_UNAVAILABLE',
		cause: failure,
		message: /at 127\.0\.0\.1:\d+ with FLOTILLA_CONNECTION_LOST, .* it gets no others for some/,
	});
	time.nowMs += 1_000;
	const probe = async () => (await service.choose()).begin(time.nowMs);
	const probes = [await probe(), await probe()];
	assert.throws(() => service.choose(), { code: 'FLOTILLA_UNAVAILABLE' });
	for (const end of probes) end('succeeded', time.nowMs);
	assert.ok((await service.choose()).connection);
});

test('releases get calls by their weights', async () => {
	await using opened = new AsyncDisposableStack();
	const releases = [
		{ release: 'old', weight: 9 },
		{ release: 'new', weight: 1 },
	];
	const { service, connected } = await openInstances(opened, 2, (index) => releases[index] ?? {});
	await connected();
	const calls = await chosen(service);
	assert.ok((calls['orders-1'] ?? 0) > 70 && (calls['orders-2'] ?? 0) > 0, JSON.stringify(calls));
});

test('weights count without releases too, as those of DNS', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected } = await openInstances(opened, 2, (index) => ({
		weight: 1e9 ** index,
	}));
	await connected();
	assert.deepEqual(await chosen(service), { 'orders-2': 100 });
});

test('instances of the same zone get the calls while they are not much busier than others', async () => {
	await using opened = new AsyncDisposableStack();
	const zones = ['here', 'there'];
	const { service, connected, time } = await openInstances(opened, 2, (index) => ({
		zone: zones[index] ?? '',
	}));
	await connected();
	time.nowMs += 60_000;
	for (const target of service.targets) target.begin(time.nowMs)('succeeded', time.nowMs);
	assert.deepEqual(await chosen(service), { 'orders-1': 100 });
	const near = service.targets[0]?.connection as ClientConnection;
	for (let count = 0; count < 4; count++) ask(near);
	assert.deepEqual(await chosen(service), { 'orders-2': 100 });
});

const callAt = (consistency: CallKind['consistency'], address = 'orders@1/get'): CallKind => ({
	consistency,
	operation: { address },
});

test('weak reads stay in their zone beside slow writes, until its instance sheds them or falls silent', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected, time } = await openInstances(opened, 2, (index) => ({
		zone: index === 0 ? 'here' : 'there',
	}));
	await connected();
	time.nowMs += 60_000;
	const [near] = service.targets as [Target];
	near.begin(time.nowMs - 400)('succeeded', time.nowMs);
	near.recordOverload(time.nowMs, 'strong');
	for (let count = 0; count < 50; count++) ask(near.connection as ClientConnection);
	assert.deepEqual(await chosen(service), { 'orders-2': 100 });
	for (const call of [callAt('causal'), callAt('eventual')]) {
		near.begin(time.nowMs - 12, call)('succeeded', time.nowMs);
		assert.deepEqual(await chosen(service, call), { 'orders-1': 100 });
	}
	near.recordOverload(time.nowMs, 'eventual');
	assert.deepEqual(await chosen(service, callAt('eventual')), { 'orders-2': 100 });
	near.begin(time.nowMs, callAt('causal'));
	time.nowMs += 1_000;
	assert.deepEqual(await chosen(service, callAt('eventual')), { 'orders-1': 100 });
	assert.deepEqual(await chosen(service, callAt('causal')), { 'orders-2': 100 });
});

for (const code of ['FLOTILLA_DEADLINE_EXCEEDED', 'FLOTILLA_DATABASE_UNAVAILABLE'] as const) {
	test(`a breaker that strong reads open with ${code} stops neither weak reads nor health checks`, async () => {
		await using opened = new AsyncDisposableStack();
		const { service, connected, time } = await openInstances(opened, 1);
		await connected();
		const [target] = service.targets as [Target];
		const failure = new FlotillaError(code, 'Test.');
		for (let count = 0; count < 20; count++)
			target.begin(time.nowMs, callAt('strong'))('failed', time.nowMs, failure);
		const choose = (call?: CallKind) => service.choose(undefined, call);
		assert.throws(() => choose(callAt('strong')), { code: 'FLOTILLA_UNAVAILABLE', cause: failure });
		assert.equal(choose(callAt('eventual')), target);
		target.begin(time.nowMs, callAt('eventual'))('succeeded', time.nowMs);
		assert.equal(choose(), target);
		assert.equal(service.links[0]?.breaker, 'open');
		const withoutDatabase = () => choose(callAt('strong', 'orders@1/estimate'));
		if (code === 'FLOTILLA_DATABASE_UNAVAILABLE') assert.equal(withoutDatabase(), target);
		else assert.throws(withoutDatabase, { code: 'FLOTILLA_UNAVAILABLE' });
	});
}

test('an instance that has just failed is tried when no other is left', async () => {
	await using opened = new AsyncDisposableStack();
	const { instances, service, servers, again } = await openInstances(opened, 1);
	const [server] = servers as [TransportServer];
	assert.ok((await service.choose()).connection?.isOpen);
	await server.drain();
	server.close();
	const untilGone = async (): Promise<never> => {
		for (;;) {
			await service.choose();
			await turn();
		}
	};
	await assert.rejects(untilGone(), { code: 'FLOTILLA_UNAVAILABLE' });
	// The clock does not move, so the instance stays paused.
	await again(0);
	assert.equal((await service.choose()).connection?.peer, 'orders-1');
	assert.equal((await instances.named('orders@1', 'orders-1')).peer, 'orders-1');
});

test('a change of the registry ends connections to former instances alone, after their requests', async () => {
	await using opened = new AsyncDisposableStack();
	const { instances, forgetLast, changed } = await openInstances(opened, 2);
	const names = ['orders-1', 'orders-2'];
	const connecting = names.map((name) => instances.named('orders@1', name));
	changed();
	const [first, second] = (await Promise.all(connecting)) as [ClientConnection, ClientConnection];
	changed();
	assert.ok(first.isOpen && second.isOpen);
	const number = ask(second);
	forgetLast();
	changed();
	assert.ok(first.isOpen && !second.isOpen);
	assert.ok(!second.isClosed, 'its request may end');
	second.cancel(number, 'FLOTILLA_CANCELLED');
	assert.ok(second.isClosed);
});

test('an instance that the registry has lost for a moment gets calls again', async () => {
	await using opened = new AsyncDisposableStack();
	const { service, connected, forgetLast, rememberLast, changed } = await openInstances(opened, 1);
	await connected();
	forgetLast();
	changed();
	rememberLast();
	changed();
	for (let call = 0; call < 3; call++) assert.ok((await service.choose()).connection?.isOpen);
});

test('a call to a major version that runs nowhere reports which one does, and where', async () => {
	await using opened = new AsyncDisposableStack();
	const { servers } = await openInstances(opened, 1);
	const addresses = servers.map(({ address }) => address);
	const { port } = addresses[0] as Endpoint;
	const host = hostWith({ nowMs: 0 });
	for (const name of ['orders', 'orders@1']) {
		const instances = new Instances({
			routes: new TenantRoutes([]),
			host,
			telemetry: new Telemetry(host),
			token,
			tls: undefined,
			zone: undefined,
			instance: 'caller',
			serves: [],
			policies: {},
			registry: staticRegistry({ [name]: addresses }),
			limits: defaultLimits,
		});
		opened.defer(() => instances.close());
		await assert.rejects(async () => instances.service('orders@2').choose(), {
			code: 'FLOTILLA_UNAVAILABLE',
			message: new RegExp(`orders@2 runs nowhere; orders@1 does at 127.0.0.1:${port}\\.`),
		});
	}
});

test('the state of a link says why there is no connection', async () => {
	await using opened = new AsyncDisposableStack();
	const { instances, service, servers } = await openInstances(opened, 1);
	await servers[0]?.drain();
	servers[0]?.close();
	await assert.rejects(
		async () => service.choose(),
		/127\.0\.0\.1:\d+ with FLOTILLA_CONNECTION_FAILED/,
	);
	assert.match(instances.links[0]?.lastFailure ?? '', /Could not connect to 127\.0\.0\.1/);
});
