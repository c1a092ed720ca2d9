import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Rates } from './app.ts';

const app = import.meta.resolve('./app.ts');
const options = { seed: 1, instances: 1, faults: 'none' } as const;

test('a fetch before the scenario has begun fails like one to a server that is down', async () => {
	const { failures } = await simulate(app, options, async (world) => {
		world.double('https://rates.example', () => new Response('1.1'));
		assert.match(await world.client(Rates).first(), /rates\.example is not up yet/);
		assert.equal(await world.client(Rates).latest(), '1.1');
	});
	assert.deepEqual(failures, []);
});

test('a later fetch without a double still fails the run', async () => {
	const { failures } = await simulate(app, options, async (world) => {
		await world.client(Rates).latest();
	});
	assert.match(failures[0]?.message ?? '', /Nothing serves https:\/\/rates\.example/);
});
