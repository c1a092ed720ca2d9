import assert from 'node:assert/strict';
import type { Subject } from '../harness/subject.ts';
import { forkServer, type ServerChild } from '../load/server-child.ts';
import type { EchoClient, Message } from '../remote-call/echo.ts';
import { connect } from '../remote-call/flotilla.ts';

/** How long an instance works on a call, and the number of instances. */
const USUAL_MS = 5;
const SLOW_MS = 50;
const INSTANCES = 4;

const server = import.meta.resolve('../remote-call/flotilla.ts');

export interface BalancingOptions {
	/** Whether one of the instances is ten times slower than the others. */
	readonly isOneSlow: boolean;
	/** Whether the calls go to all instances in turn, whatever their latency. */
	readonly takesTurns: boolean;
}

/** Calls a service with four instances, each in its own process. */
export async function startInstances(options: BalancingOptions): Promise<Subject<Message>> {
	const { isOneSlow, takesTurns } = options;
	await using opened = new AsyncDisposableStack();
	const servers: ServerChild[] = [];
	for (let index = 0; index < INSTANCES; index++) {
		const delayMs = isOneSlow && index === 0 ? SLOW_MS : USUAL_MS;
		servers.push(await forkServer(server, String(delayMs)));
	}
	opened.defer(() => {
		for (const one of servers) one.stop();
	});
	const ports = servers.map(({ port }) => port);
	const clients: EchoClient[] = [];
	for (const reached of takesTurns ? ports.map((port) => [port]) : [ports]) {
		const client = await connect(...reached);
		opened.defer(() => client.close());
		clients.push(client);
	}
	const runs = (): Promise<number[]> => Promise.all(servers.map((one) => one.handlerRuns()));
	const close = opened.move();
	return {
		operate: (number) =>
			(clients[number % clients.length] as EchoClient).echo({ number, text: 'which?' }),
		isRight: (number, response) => response.number === number + 1,
		handlerRuns: async () => (await runs()).reduce((sum, count) => sum + count, 0),
		processes: () => ({ roots: [process.pid] }),
		prove: async () =>
			assert.ok(
				(await runs()).every((count) => count > 0),
				'all got calls',
			),
		close: () => close.disposeAsync(),
	};
}
