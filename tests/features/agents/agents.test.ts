import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { durableModel, durableTools, stepOf } from '@flotilla/ai';
import { generateText, isStepCount, tool } from 'ai';
import type { App } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { skipSagaTime } from 'flotilla/testing';
import { z } from 'zod';
import { Replay } from '../sagas/testing-replay.ts';
import { Reader, Stories, storiesApp } from '../sagas/testing-stories.ts';
import { Desk, deskApp, Till } from './desk.ts';
import { Chat } from './testing-chat.ts';
import { eventOf, modelServer, toolResultsOf } from './testing-model.ts';

const start = (replay: Replay, app: App) =>
	replay.start(app, 'data', { host: { ...nodeHost(), logs: replay.sink } });

test('kill -9 during the stream of a model repeats no finished request and no effect', async () => {
	await using replay = new Replay();
	using model = await modelServer((_, response) => {
		const { length } = model.requests;
		if (length === 1) return ['One moment. ', ['refund', 'A']];
		return length === 2 ? void response.write(eventOf({ content: 'Half' })) : ['Refunded', '.'];
	});
	const child = fork(join(import.meta.dirname, 'desk-process.ts'), [
		join(replay.directory, 'data'),
		model.url,
	]);
	const exited = once(child, 'exit');
	const [seen] = await Promise.race([once(child, 'message'), exited]);
	child.kill('SIGKILL');
	await exited;
	const chat = Object.assign(new Chat(), seen);
	assert.equal(chat.text, 'One moment. Half');

	const fleet = await start(replay, deskApp(model.url));
	await chat.read(fleet.client(Desk), 'one');
	assert.deepEqual(
		[chat.text, chat.state, chat.requests.length],
		['One moment. Refunded.', 'completed', 1],
	);
	assert.deepEqual(
		model.requests.map((one) => toolResultsOf(one).length),
		[0, 1, 1],
	);
	assert.deepEqual(model.requests[2], model.requests[1]);
	assert.deepEqual(await fleet.client(Till).refunds(), [{ order: 'A' }]);
});

for (const isStreamed of [true, false]) {
	test(`a decision counts only for its own tool call, ${isStreamed ? 'with' : 'without'} streaming`, async () => {
		await using replay = new Replay();
		using model = await modelServer(() => {
			const replies = [
				[
					['refund', 'A'],
					['look', 'A'],
					['refund', 'B'],
				],
				[['refund', 'C']],
				[['refund', 'none']],
			] as const;
			return replies[model.requests.length - 1] ?? ['Done.'];
		});
		const fleet = await start(replay, deskApp(model.url));
		const desk = fleet.client(Desk);
		const chat = new Chat();
		const requestFor = async (order: string) => {
			const find = () => chat.requests.find((one) => one.order === order)?.request;
			await chat.read(desk, 'one', () => find() !== undefined);
			return { id: 'one', request: find() as string };
		};
		await desk.ask({ id: 'one', question: 'Refund all', isStreamed });
		await desk.decide({ ...(await requestFor('A')), approved: true });
		await desk.decide({ ...(await requestFor('A')), approved: true });
		await desk.decide({ ...(await requestFor('B')), approved: false });
		await requestFor('C');
		await skipSagaTime(fleet, Desk, 86_400_000);
		await desk.decide({ ...(await requestFor('none')), approved: true });
		await chat.read(desk, 'one');

		assert.equal(chat.state, 'completed');
		assert.equal(model.requests.length, 4);
		assert.deepEqual(await fleet.client(Till).refunds(), [{ order: 'A' }]);
		const results = toolResultsOf(model.requests[3] ?? assert.fail()).join('|');
		for (const expected of [/1970/, /denied/, /Nobody decided in time/, /unknown/])
			assert.match(results, expected);
	});
}

test('a broken, truncated or busy response is retried, and odd text survives', async () => {
	await using replay = new Replay();
	using model = await modelServer((_, response) => {
		const { length } = model.requests;
		if (length === 1) response.write(eventOf({ content: 'Broken' }), () => response.destroy());
		if (length === 2) response.end(eventOf({ content: 'Truncated' }));
		if (length === 3) response.writeHead(429).end();
		if (length === 4) return ['\ud83d', '\ude00\0', ['look', 'A']];
		return length === 5 ? ['.'] : undefined;
	});
	const desk = (await start(replay, deskApp(model.url))).client(Desk);
	const chat = new Chat();
	await desk.ask({ id: 'one', question: 'Hello', isStreamed: true });
	await chat.read(desk, 'one');
	assert.deepEqual([chat.text, chat.state], ['😀\ufffd.', 'completed']);
	assert.equal(model.requests[4]?.messages[1]?.content, '😀\0');
});

test('a request that the provider rejects is not repeated', async () => {
	await using replay = new Replay();
	using model = await modelServer((_, response) => void response.writeHead(401).end());
	const desk = (await start(replay, deskApp(model.url))).client(Desk);
	await assert.rejects(desk.answer({ question: 'Hello', isStreamed: true }), {
		code: 'FLOTILLA_SAGA_FAILED',
		message: /rejected the request with 401/,
	});
	assert.equal(model.requests.length, 1);
});

test('a finished request is stored while a concurrent one still runs', async () => {
	await using replay = new Replay();
	let isSlow = true;
	using model = await modelServer(({ messages }) =>
		isSlow && messages[0]?.content === 'slow' ? undefined : ['Done.'],
	);
	const provider = createOpenAICompatible({ name: 'test', baseURL: model.url });
	const answered = Promise.withResolvers<void>();
	const { app } = storiesApp((s) =>
		Promise.all(
			['slow', 'fast'].map((prompt) =>
				generateText({ model: durableModel(s, provider('small')), prompt }).then(() =>
					answered.resolve(),
				),
			),
		),
	);
	const limits = { drainMs: 100 };
	const first = await replay.start(app, 'data', {
		host: { ...nodeHost(), logs: replay.sink },
		limits,
	});
	await first.client(Stories).start({ id: 'one' });
	await answered.promise;
	await first.close();
	isSlow = false;
	await new Reader().read((await start(replay, app)).client(Stories));
	assert.equal(model.requests.filter(({ messages }) => messages[0]?.content === 'fast').length, 1);
});

test('a tool keeps its idempotency key through retries, and its result keeps its types', async () => {
	await using replay = new Replay();
	using model = await modelServer(() => (model.requests.length === 1 ? [['pay', 'A']] : ['Done.']));
	const provider = createOpenAICompatible({ name: 'test', baseURL: model.url });
	const keys: string[] = [];
	const paid = {
		at: new Date(1),
		receipt: Uint8Array.of(0, 255),
		url: new URL('https://pay.example/1'),
		forged: { '~ai': 'date', value: 1, '\0': ['\ud83d'] },
	};
	const pay = tool({
		inputSchema: z.object({ order: z.string() }),
		async *execute(_, options) {
			if (keys.push(stepOf(options).idempotencyKey) === 1) throw new Error('The bank is down.');
			yield 'pending';
			yield paid;
		},
	});
	let output: unknown;
	const { app } = storiesApp(async (s) => {
		const { steps } = await generateText({
			model: durableModel(s, provider('small')),
			tools: durableTools(s, { pay }, { retry: { initialDelayMs: 1 } }),
			stopWhen: isStepCount(2),
			prompt: 'Pay',
		});
		output = steps[0]?.toolResults[0]?.output;
	});
	await (await start(replay, app)).client(Stories).tell({ round: 1 });
	assert.deepEqual(output, paid);
	assert.deepEqual([keys.length, new Set(keys).size, model.requests.length], [2, 1, 2]);
});
