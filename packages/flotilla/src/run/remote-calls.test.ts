import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { rawCall } from '../call/testing-request.ts';
import { contract } from '../contract/contract.ts';
import { stream } from '../contract/definition.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import { type Registry, staticRegistry } from '../host/registry.ts';
import { defaultLimits } from '../limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { frameKind } from '../transport/frame.ts';
import {
	admit,
	enterRaw,
	listenRaw,
	type RawListener,
	type RawPeer,
	rawNonce,
	rawToken,
} from '../transport/testing-raw-peer.ts';
import type { Fleet } from './fleet.ts';
import { run } from './run.ts';

const Numbered = z.object({ number: z.int() });
const Bottom = contract('bottom', {
	version: 1,
	queries: {
		wait: { output: Numbered },
		reject: { output: Numbered },
		count: { output: stream(Numbered) },
	},
	commands: { add: { output: Numbered, idempotent: true } },
});
const Top = contract('top', {
	version: 1,
	queries: { wait: { output: Numbered }, reject: { output: Numbered } },
});

/** The requests to the lowest service, and its responses. */
interface Below {
	calls: number;
	waiting?: (signal: AbortSignal) => void;
	respond: Promise<{ number: number }>;
}

function appOver(below: Below) {
	const bottom = service(Bottom, () => ({
		queries: {
			wait: (_input, { signal }) => {
				below.calls++;
				below.waiting?.(signal);
				return below.respond;
			},
			reject: () => {
				below.calls++;
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'What it needs is unavailable.');
			},
			count: async function* () {
				yield { number: 1 };
			},
		},
		commands: { add: () => below.respond },
	}));
	const top = service(Top, { needs: { bottom: Bottom } }, ({ call }) => ({
		queries: { wait: () => call.bottom.wait(), reject: () => call.bottom.reject() },
	}));
	return app('tested', [bottom, top]);
}

/**
 * Starts processes on one machine: the lowest service, the one above it, and one that only calls.
 */
async function openTower(opened: AsyncDisposableStack, below: Below) {
	const start = await starter(opened, appOver(below));
	const bottom = await start('bottom', {});
	const top = await start('top', { bottom: [bottom.address as never] });
	const caller = await start(undefined, { top: [top.address as never] });
	return { bottom, top, caller };
}

async function starter(opened: AsyncDisposableStack, tested: ReturnType<typeof appOver>) {
	const directory = await mkdtemp(join(tmpdir(), 'remote-calls-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	return async (
		name: string | undefined,
		known: Parameters<typeof staticRegistry>[0],
	): Promise<Fleet> => {
		const registry: Registry = staticRegistry(known);
		const listen = { host: '127.0.0.1', port: 0 };
		const fleet = await run(tested, {
			dataDir: join(directory, name ?? 'caller'),
			serve: name === undefined ? [] : [name],
			transport: { registry, token: rawToken, ...(name !== undefined && { listen }) },
			host: { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } },
		});
		return opened.use(fleet);
	};
}

async function failureOf(result: Promise<unknown>): Promise<FlotillaError> {
	return result.then(
		() => assert.fail('it succeeded'),
		(error: FlotillaError) => error,
	);
}

test('an app calls a service that another app runs, when a registry leads to it', async () => {
	await using opened = new AsyncDisposableStack();
	const { bottom } = await openTower(opened, { calls: 0, respond: Promise.resolve({ number: 1 }) });
	const directory = await mkdtemp(join(tmpdir(), 'elsewhere-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const other = app('other', [], { external: [Bottom] });
	const registry = staticRegistry({ bottom: [bottom.address as never] });
	const transport = { registry, token: rawToken };
	const connected = opened.use(
		await run(other, { dataDir: join(directory, 'connected'), transport }),
	);
	assert.deepEqual(connected.contracts, [Bottom]);
	assert.deepEqual(await connected.client(Bottom).wait(), { number: 1 });
	const alone = opened.use(await run(other, { dataDir: join(directory, 'alone') }));
	assert.deepEqual(alone.contracts, []);
	assert.equal((await failureOf(alone.client(Bottom).wait())).code, 'FLOTILLA_UNAVAILABLE');
});

const never = new Promise<never>(() => {});

test('a failed call is retried by its direct caller, not at each level above', async () => {
	await using opened = new AsyncDisposableStack();
	const below: Below = { calls: 0, respond: never };
	const { caller } = await openTower(opened, below);
	const error = await failureOf(caller.client(Top).reject());
	assert.equal(error.code, 'FLOTILLA_UNAVAILABLE');
	assert.equal(below.calls, defaultLimits.callAttempts);
});

for (const how of ['cancel', 'deadline'] as const) {
	test(`a ${how} above reaches the bottom`, async () => {
		await using opened = new AsyncDisposableStack();
		const below: Below = { calls: 0, respond: never };
		const { caller } = await openTower(opened, below);
		const signalled = new Promise<AbortSignal>((resolve) => {
			below.waiting = resolve;
		});
		const controller = new AbortController();
		const options = how === 'deadline' ? { timeoutMs: 300 } : { signal: controller.signal };
		const rejected = failureOf(caller.client(Top).wait(undefined, options));
		const signal = await signalled;
		const aborted = new Promise<void>((resolve) => {
			signal.addEventListener('abort', () => resolve());
		});
		if (how === 'cancel') controller.abort();
		const { effect } = await rejected;
		assert.equal(effect, 'none');
		await aborted;
	});
}

test('a connection lost at the top cancels the calls at the bottom', async () => {
	await using opened = new AsyncDisposableStack();
	const below: Below = { calls: 0, respond: never };
	const { top } = await openTower(opened, below);
	const signalled = new Promise<AbortSignal>((resolve) => {
		below.waiting = resolve;
	});
	const peer = await enterRaw(top.address as { port: number });
	peer.send([frameKind.request, 1, rawCall({ to: 'top@1/wait' })]);
	const signal = await signalled;
	const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
	peer.socket.destroy();
	await aborted;
});

test('a stopping process finishes its calls and rejects new ones', async () => {
	await using opened = new AsyncDisposableStack();
	let respond: (value: { number: number }) => void = () => {};
	const below: Below = {
		calls: 0,
		respond: new Promise((resolve) => {
			respond = resolve;
		}),
	};
	const start = await starter(opened, appOver(below));
	const stopping = await start('bottom', {});
	const caller = await start(undefined, { bottom: [stopping.address as never] });
	const inFlight = new Promise<AbortSignal>((resolve) => {
		below.waiting = resolve;
	});
	const first = caller.client(Bottom).wait();
	await inFlight;
	const closed = stopping.close();
	const rejected = await failureOf(caller.client(Bottom).wait());
	assert.equal(rejected.code, 'FLOTILLA_UNAVAILABLE');
	assert.equal(rejected.effect, 'none');
	respond({ number: 7 });
	assert.deepEqual(await first, { number: 7 });
	await closed;
});

/** Starts a calling process, and a raw connection in place of the lowest service. */
async function openFalse(
	opened: AsyncDisposableStack,
): Promise<{ caller: Fleet; listener: RawListener }> {
	const listener = await listenRaw(opened);
	const start = await starter(opened, appOver({ calls: 0, respond: never }));
	return { caller: await start(undefined, { bottom: [listener] }), listener };
}

/** Responds to every request on every connection. */
async function respondToAll(
	listener: RawListener,
	result: (peer: RawPeer, exchange: number) => void,
): Promise<void> {
	for (;;) {
		const peer = await listener.admit('bottom@1');
		for (let frame = await peer.next(); frame !== undefined; frame = await peer.next()) {
			if (frame.kind === frameKind.request) result(peer, frame.exchange);
		}
	}
}

test('after a malformed response, the effect of a command is unknown', async () => {
	await using opened = new AsyncDisposableStack();
	const { caller, listener } = await openFalse(opened);
	const bodies = ['{', '{"number":', 'undefined'];
	let results = 0;
	void respondToAll(listener, (peer, exchange) => {
		peer.send([frameKind.reply, exchange, bodies[results++ % bodies.length]]);
	});
	const error = await failureOf(caller.client(Bottom).add(undefined, { timeoutMs: 500 }));
	assert.ok(results > 0);
	assert.equal(error.effect, 'unknown', error.message);
});

test('after a response of the wrong shape, the effect of a command is unknown', async () => {
	await using opened = new AsyncDisposableStack();
	const { caller, listener } = await openFalse(opened);
	void respondToAll(listener, (peer, exchange) => {
		peer.send([frameKind.reply, exchange, { number: 'x' }]);
	});
	const error = await failureOf(caller.client(Bottom).add());
	assert.equal(error.code, 'FLOTILLA_OUTPUT_INVALID');
	assert.notEqual(error.effect, 'none', error.message);
});

test('items that were not requested end a streaming result', async () => {
	await using opened = new AsyncDisposableStack();
	const { caller, listener } = await openFalse(opened);
	void respondToAll(listener, (peer, exchange) => {
		for (let number = 0; number < 1_000; number++) {
			peer.send([frameKind.item, exchange, { number }]);
		}
	});
	const read: number[] = [];
	const reading = (async () => {
		for await (const { number } of caller.client(Bottom).count()) {
			read.push(number);
			// A slow reader, so that items queue up.
			await new Promise((resolve) => setImmediate(resolve));
		}
	})();
	const error = await failureOf(reading);
	assert.equal(error.code, 'FLOTILLA_CONNECTION_LOST');
	assert.ok(read.length <= formatLimits.streamItemsAhead * 2, `${read.length} items`);
});

test('a command that is cancelled before it was sent is not sent', async () => {
	await using opened = new AsyncDisposableStack();
	const { caller, listener } = await openFalse(opened);
	// The handshake of the instance takes longer than the caller's deadline.
	const adding = failureOf(caller.client(Bottom).add(undefined, { timeoutMs: 50 }));
	const admitted = listener.accept();
	assert.equal((await adding).code, 'FLOTILLA_DEADLINE_EXCEEDED');
	const peer = await admitted;
	await admit(peer, 'bottom@1');
	const asking = failureOf(caller.client(Bottom).reject(undefined, { timeoutMs: 500 }));
	const { kind, body } = (await peer.next()) ?? {};
	assert.equal(kind, frameKind.request);
	assert.match(body ?? '', /bottom@1\/reject/);
	await asking;
});

/** The last actions of an instance before it disappears, and the resulting error of a command. */
const ends: readonly (readonly [
	string,
	'none' | 'unknown',
	(peer: RawPeer) => Promise<unknown>,
])[] = [
	['before its greeting', 'none', async () => {}],
	['before its welcome', 'none', (peer) => greetOnly(peer)],
	[
		'in the middle of its welcome',
		'none',
		async (peer) => {
			await greetOnly(peer);
			peer.socket.write(new Uint8Array([0, 0, 0, 20, frameKind.welcome]));
		},
	],
	[
		'with a request pending',
		'unknown',
		async (peer) => {
			await admit(peer, 'bottom@1');
			await peer.next();
		},
	],
	[
		'in the middle of a response',
		'unknown',
		async (peer) => {
			await admit(peer, 'bottom@1');
			const { exchange = 0 } = (await peer.next()) ?? {};
			peer.socket.write(new Uint8Array([0, 0, 0, 9, frameKind.reply, 0, 0, 0, exchange, 0x7b]));
		},
	],
];

async function greetOnly(peer: RawPeer): Promise<void> {
	peer.send([frameKind.greeting, 0, { wire: 2, instance: 'raw', nonce: rawNonce() }]);
	await peer.next();
}

test('the effect of a command is unknown once its request may have arrived, and not before', async () => {
	const check = async ([when, effect, before]: (typeof ends)[number]): Promise<void> => {
		await using opened = new AsyncDisposableStack();
		const { caller, listener } = await openFalse(opened);
		const serve = async (): Promise<never> => {
			for (;;) {
				const peer = await listener.accept();
				await before(peer);
				peer.socket.end();
			}
		};
		void serve();
		const bottom = caller.client(Bottom);
		const [added, asked] = await Promise.all([bottom.add(), bottom.wait()].map(failureOf));
		assert.equal(added?.effect, effect, `gone ${when}`);
		assert.equal(asked?.effect, 'none', `gone ${when}, and a query changes nothing`);
	};
	await Promise.all(ends.map(check));
});
