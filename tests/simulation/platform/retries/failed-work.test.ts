import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Source } from './app.ts';
import { operate } from './operate.ts';

const app = import.meta.resolve('./app.ts');

for (const instances of ['one process', 2] as const) {
	test(`an operator lists, retries and discards failed work of every kind (instances: ${instances})`, async () => {
		const options = { seed: 1, faults: 'none', instances, expectedErrors: ['on purpose'] } as const;
		const { failures } = await simulate(app, options, (world) =>
			operate({
				app: world,
				submit: async () => {
					world.broker.publish('keys', 'hello');
					await world.client(Source).submit();
				},
				until: async (condition, withinMs) => {
					const endMs = world.nowMs() + withinMs;
					while (!(await condition())) {
						assert.ok(world.nowMs() < endMs, `not within ${withinMs} ms`);
						await world.sleep(withinMs / 10);
					}
				},
			}),
		);
		assert.deepEqual(failures, []);
	});
}
