import assert from 'node:assert/strict';
import { EventEmitter, on } from 'node:events';
import { app, contract, type Service, service } from 'flotilla';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import type { EngineUnderTest, Register } from './engine-under-test.ts';

const Step = z.object({ id: z.string(), step: z.int() });
const event = { data: Step, key: 'id' } as const;
const commands = { place: { input: Step }, refund: { input: Step } };
const Old = contract('sender', { version: 1, commands, events: { placed: event } });
const New = contract('sender', {
	version: 1,
	commands,
	events: { placed: event, refunded: event },
});

const oldSender = service(Old, { migrations: [] }, ({ tx }) => ({
	commands: { place: (step) => tx((t) => t.emit.placed(step)), refund: () => tx(() => {}) },
}));
const newSender = service(New, { migrations: [] }, ({ tx }) => ({
	commands: {
		place: (step) => tx((t) => t.emit.placed(step)),
		refund: (step) => tx((t) => t.emit.refunded(step)),
	},
}));

/** Tests an event that a new version of its emitter adds before the subscriber knows it. */
export function newEvents(scenario: Register): void {
	scenario('a subscriber that is updated after its emitter gets the new event', async (engine) => {
		const arrivals = new EventEmitter();
		const arrived = on(arrivals, 'step');
		const next = async (): Promise<unknown> => (await arrived.next()).value?.[0];
		const note = ({ step }: { step: number }): void => void arrivals.emit('step', step);
		const Alpha = contract('alpha', { version: 1 });
		const oldAlpha = service(Alpha, { needs: { sender: Old }, migrations: [] }, () => ({
			on: { sender: { placed: note } },
		}));
		const newAlpha = service(Alpha, { needs: { sender: New }, migrations: [] }, () => ({
			on: { sender: { placed: note, refunded: note } },
		}));
		const logs: LogRecord[] = [];
		const start = (...services: Service[]) => startApp(engine, services, logs);

		await (await start(oldSender, oldAlpha)).close();
		{
			await using fleet = await start(newSender, oldAlpha);
			await fleet.client(New).refund({ id: 'a', step: 1 });
			await fleet.client(New).place({ id: 'a', step: 2 });
			await fleet.client(New).refund({ id: 'a', step: 3 });
			await fleet.client(New).place({ id: 'b', step: 4 });
			assert.deepEqual([await next(), await next()].sort(), [2, 4]);
		}
		// A rollback in between changes nothing.
		await (await start(oldSender, oldAlpha)).close();
		await using fleet = await start(newSender, newAlpha);
		await fleet.client(New).refund({ id: 'a', step: 5 });
		assert.deepEqual([await next(), await next(), await next()], [1, 3, 5]);
		const warning = logs.find(({ message }) => message.includes('after later ones'));
		assert.deepEqual([warning?.fields.event, warning?.fields.events], ['sender@1/refunded', 1]);
	});
}

function startApp({ databases, dataDir }: EngineUnderTest, services: Service[], logs: LogRecord[]) {
	const write = (record: LogRecord): void => void logs.push(record);
	const host = { ...nodeHost(), logs: { write, flush: () => Promise.resolve() } };
	return run(app('relay', services), { dataDir, databases, host });
}
