import { app, contract, service } from 'flotilla';
import { z } from 'zod';
import { runWithScratch, timeoutMs } from '../load/run-with-scratch.ts';
import type { Queue, QueueOptions } from './messages.ts';

const Message = z.object({ n: z.int() });
const Consumer = contract('consumer', {
	version: 1,
	commands: { handle: { input: Message, idempotent: true } },
});
const Producer = contract('producer', { version: 1, commands: { send: { input: Message } } });

export async function open({ handle, ...scratch }: QueueOptions): Promise<Queue> {
	const consumer = service(Consumer, () => ({
		commands: { handle: async ({ n }) => handle(n) },
	}));
	const needs = { consumer: Consumer };
	const producer = service(Producer, { needs, migrations: [] }, ({ tx }) => ({
		commands: { send: (message) => tx((t) => t.enqueue.consumer.handle(message)) },
	}));
	const fleet = await runWithScratch(app('queue', [consumer, producer]), scratch);
	const client = fleet.client(Producer);
	return {
		send: (n) => client.send({ n }, { timeoutMs }),
		close: async () => fleet[Symbol.asyncDispose](),
	};
}
