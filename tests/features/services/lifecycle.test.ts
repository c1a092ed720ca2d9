import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service, stream } from 'flotilla';
import { staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { oddErrors, Replay } from '../sagas/testing-replay.ts';

// https://github.com/nestjs/nest/issues/8412: the order of a list decided whether a module started before its dependency.
test('a service starts after those that it needs and stops before them, in any order of the app', async () => {
	const contractOf = (name: string) => contract(name, { version: 1, queries: { ask: {} } });
	const contracts = { a: contractOf('a'), b: contractOf('b'), c: contractOf('c') };
	const reported: string[] = [];
	const serviceOf = (name: 'a' | 'b' | 'c', needed: 'b' | 'c') =>
		service(contracts[name], { needs: { other: contracts[needed] } }, () => ({
			queries: { ask: () => {} },
			start: () => void reported.push(`start ${name}`),
			stop: () => void reported.push(`stop ${name}`),
		}));
	const [a, b, c] = [serviceOf('a', 'b'), serviceOf('b', 'c'), serviceOf('c', 'c')];
	await using replay = new Replay();
	for (const services of [
		[a, b, c],
		[b, a, c],
		[c, a, b],
	]) {
		await replay.stop(await replay.start(app('chain', services)));
		assert.equal(reported.splice(0).join(), 'start c,start b,start a,stop a,stop b,stop c');
	}
});

// https://github.com/moleculerjs/moleculer/issues/908: telemetry followed a cycle in a value until the stack overflowed.
test('a cycle in a result or in an error fails its call, with a log line of the usual size', async () => {
	const Odd = contract('odd', {
		version: 1,
		queries: { cycle: { output: z.any() } },
		commands: { fail: { input: z.object({ name: z.string() }) } },
	});
	const odd = service(Odd, { migrations: [] }, ({ tx }) => ({
		queries: {
			cycle: () => {
				const result: Record<string, unknown> = {};
				return Object.assign(result, { response: result });
			},
		},
		commands: { fail: ({ name }) => tx(() => Promise.reject(oddErrors[name]?.())) },
	}));
	await using replay = new Replay();
	const client = (await replay.start(app('odd', [odd]))).client(Odd);
	await assert.rejects(client.cycle(), { code: 'FLOTILLA_OUTPUT_INVALID' });
	for (const name of Object.keys(oddErrors)) {
		await assert.rejects(client.fail({ name }), { code: 'FLOTILLA_HANDLER_FAILED' });
		const stack = String(replay.logs.at(-1)?.fields?.stack);
		assert.ok(stack.length < 20_000, `the stack of ${name} has ${stack.length} characters`);
		assert.doesNotMatch(stack, /Cannot convert/, name);
	}
});

// https://github.com/App-vNext/Polly/issues/216: a breaker must allow one probe, but a probe that hangs must not keep it open.
test('a quiet stream holds neither the probe of a circuit breaker nor a place in the bulkhead', async () => {
	const News = contract('news', {
		version: 1,
		queries: { latest: { timeoutMs: 100 }, follow: { output: stream(z.string()) } },
	});
	let [isHanging, asked, followed] = [true, 0, 0];
	const news = service(News, () => ({
		queries: {
			latest: () => (++asked > 0 && isHanging ? new Promise<void>(() => {}) : undefined),
			follow: async function* (_, { signal }) {
				followed++;
				await new Promise((resolve) => signal.addEventListener('abort', resolve));
				yield 'the end';
			},
		},
	}));
	await using replay = new Replay();
	const [token, listen] = ['a secret of the test', { host: '127.0.0.1', port: 0 }];
	const { address = assert.fail() } = await replay.start(app('news', [news]), 'callee', {
		transport: { registry: staticRegistry({}), listen, token },
	});
	const caller = await replay.start(app('news', [news]), 'caller', {
		serve: [],
		policies: { news: { concurrency: 20 } },
		transport: { registry: staticRegistry({ news: [address] }), token },
	});
	const client = caller.client(News);
	const hanging = Promise.allSettled(Array.from({ length: 20 }, () => client.latest()));
	await replay.until(() => asked === 20);
	await replay.settled(hanging);
	isHanging = false;
	await assert.rejects(replay.settled(client.latest()), /Too many calls to news@1 failed/);
	replay.clock.advance(1_000);
	const follow = (): void => void client.follow()[Symbol.asyncIterator]().next().catch(String);
	follow();
	await replay.until(() => followed === 1);
	replay.clock.advance(1_000);
	await replay.settled(client.latest());
	for (let count = 1; count < 20; count++) follow();
	await replay.until(() => followed === 20);
	replay.clock.advance(1_000);
	await replay.settled(client.latest());
});

// https://github.com/nestjs/nest/issues/17039: a shutdown hook that threw skipped all later ones.
test('the other services stop although one throws or hangs in its stop, or fails to start', async () => {
	const fail = () => Promise.reject(new Error('no connection'));
	await using replay = new Replay();
	for (const hooks of [
		{ stop: fail },
		{ stop: () => new Promise<void>(() => {}) },
		{ start: fail },
	]) {
		const running = new Set<string>();
		const serviceOf = (name: string) =>
			service(contract(name, { version: 1 }), () =>
				name === 'b'
					? hooks
					: { start: () => void running.add(name), stop: () => assert.ok(running.delete(name)) },
			);
		const started = replay.start(app('hooks', ['a', 'b', 'c'].map(serviceOf)));
		if ('start' in hooks) await assert.rejects(started, /no connection/);
		else await replay.stop(await started);
		assert.deepEqual([...running], []);
	}
	assert.equal(replay.logged('a service did not stop properly').length, 2);
});
