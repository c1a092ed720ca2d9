import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { type Attempt, attempted, Source } from './retries/app.ts';

const app = import.meta.resolve('./retries/app.ts');

for (const instances of ['one process', 2] as const) {
	test(`every kind of work follows its retry policy, and stays failed after a restart (instances: ${instances})`, async () => {
		const times: Record<string, number[]> = {};
		let listener = (_: unknown): void => {};
		const options = { seed: 1, faults: 'none', instances, expectedErrors: ['on purpose'] } as const;
		const { failures } = await simulate(app, options, async (world) => {
			listener = (message) => {
				const { kind } = message as Attempt;
				times[kind] = [...(times[kind] ?? []), world.nowMs()];
			};
			subscribe(attempted, listener);
			await world.client(Source).submit();
			await world.sleep(90_000);
			const machines = new Set(['source', 'worker'].flatMap((one) => world.instances(one)));
			for (const machine of machines) world.faults.stop(machine);
			await world.sleep(50_000);
		}).finally(() => unsubscribe(attempted, listener));
		assert.deepEqual(failures, []);
		for (const kind of ['job', 'schedule', 'step', 'subscriber', 'projection']) {
			const own = times[kind] ?? [];
			const delays = own.slice(1).map((ms, index) => Math.round((ms - (own[index] ?? 0)) / 1_000));
			// A projection runs in a transaction, which one attempt repeats at once after a conflict.
			const betweenAttempts = kind === 'projection' ? delays.filter(Boolean) : delays;
			assert.deepEqual(betweenAttempts, [3, 6, 10], kind);
		}
	});
}
