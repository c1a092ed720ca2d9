import assert from 'node:assert/strict';
import { simulation, type World } from '@flotilla/simulator';
import { Desk, modelOrigin, Till } from './desk.ts';
import { Chat } from './testing-chat.ts';
import { type ChatRequest, responseTo, toolResultsOf } from './testing-model.ts';

const app = import.meta.resolve('./desk.ts');

/** Each response differs, so a reader that mixes two attempts shows. */
function model(world: World): void {
	let responses = 0;
	world.double(modelOrigin, async (incoming) => {
		const request = (await incoming.json()) as ChatRequest;
		const order = String(request.messages[0]?.content).slice(-1);
		await world.sleep(300);
		const text = `<${++responses}>`;
		const isFirst = toolResultsOf(request).length === 0;
		return responseTo(request, isFirst ? [text, ['look', order], ['refund', order]] : [text, '.']);
	});
}

export const workload = simulation('a generated workload', app, {}, async (world) => {
	model(world);
	await world.runWorkload();
});

export const refunds = simulation('approved refunds', app, { instances: 2 }, async (world) => {
	model(world);
	await world.times(3, async (number) => {
		const [id, desk, chat] = [`chat-${number}`, world.client(Desk), new Chat()];
		await world.sleep(world.random.next() * 5_000);
		await world.retry(() => desk.ask({ id, question: `Refund ${number}`, isStreamed: true }));
		await world.retry(() => chat.read(desk, id, () => chat.requests.length > 0));
		const request = chat.requests[0]?.request ?? '';
		await world.retry(() => desk.decide({ id, request, approved: true }));
		await world.retry(() => chat.read(desk, id));
		assert.match(chat.text, /^<\d+><\d+>\.$/);
		assert.deepEqual([chat.state, chat.requests.length], ['completed', 1]);
	});
	assert.equal((await world.retry(() => world.client(Till).refunds())).length, 3);
});
