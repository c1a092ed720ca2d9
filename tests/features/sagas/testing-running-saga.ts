import assert from 'node:assert/strict';
import { adminClient, SagasAdmin } from 'flotilla/admin';
import type { Replay } from './testing-replay.ts';
import { type Code, Flows, FlowsApp, type FlowsTransaction } from './testing-sagas.ts';

/** Starts an app, and in it the saga `one` with the code `main`. After a restart, that saga continues. */
export async function begin(replay: Replay, codes: Readonly<Record<string, Code>>) {
	const flows = new FlowsApp(codes);
	const fleet = await replay.settled(replay.start(flows.app));
	const client = fleet.client(Flows);
	const tx = <T>(work: (t: FlowsTransaction) => Promise<T>) =>
		replay.settled(flows.transact(client, work));
	const show = async (id = 'one') =>
		(await replay.settled(adminClient(SagasAdmin, fleet).show({ id }))).items[0];
	await tx((t) => t.startSaga.run({ code: 'main' }, { id: 'one' }));
	return {
		tx,
		show,
		signal: (name: string, data?: unknown) => tx((t) => t.signal('one', name, data)),
		result: () => replay.settled(flows.observe(client, ({ sagaResult }) => sagaResult.run('one'))),
		retry: () => replay.settled(adminClient(SagasAdmin, fleet).retry({ id: 'one' })),
		stop: () => replay.stop(fleet),
		/** Turns the clock until the journal has a step. */
		async reached(step: string) {
			for (let polls = 0; !(await show())?.steps.some(({ name }) => name === step); polls++) {
				assert.ok(polls < 1_000, `the saga never reaches '${step}'`);
				replay.clock.advance(20);
			}
		},
		/** Turns the clock until the saga has ended, has failed or waits, and returns it. */
		async resting() {
			for (let polls = 0; polls < 1_000; polls++) {
				const saga = await show();
				const isEndless = saga?.state === 'waiting' && saga.wakeAtMs === undefined;
				const isDue = !isEndless && (saga?.wakeAtMs ?? 0) <= replay.clock.wallMs();
				const resumes = saga?.isOpen && saga.state !== 'failed';
				if (saga !== undefined && !(resumes && isDue)) return saga;
				replay.clock.advance(20);
			}
			return assert.fail('the saga never rests');
		},
	};
}
