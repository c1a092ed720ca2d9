import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Clicks } from './app.ts';

test('the features of an app run in simulations too, in each process by itself', async () => {
	const app = import.meta.resolve('./app.ts');
	const { failures } = await simulate(app, { seed: 1, faults: 'none' }, async (world) => {
		const client = world.client(Clicks);
		const counts = (): Promise<readonly number[]> =>
			Promise.all(world.instances('clicks').map((instance) => client.of({ instance })));
		let clicks = 0;
		for (; (await counts()).includes(0); clicks++) await client.click();
		const [first = 0, second = 0] = await counts();
		assert.equal(first + second, clicks);
		world.faults.stop('clicks-1');
		await world.sleep(5_000);
		assert.deepEqual(await counts(), [0, second], 'a new process has the name and starts over');
	});
	assert.deepEqual(failures, []);
});
