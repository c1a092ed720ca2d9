// A report must not ask for something that the author of the app cannot supply.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { edited } from '../edited.ts';
import { Lots } from './auction/app.ts';
import { Garden } from './garden/app.ts';

const options = { seed: 1, faults: 'none', instances: 1 } as const;

test('a child saga adds no compensation to the coverage', async () => {
	const { coverage } = await simulate(
		import.meta.resolve('./garden/app.ts'),
		options,
		async (world) => {
			await world.client(Garden).plant({ id: 'p-1' });
		},
	);
	const items = coverage.filter(({ name }) => name === 'garden@1/plant:child first');
	assert.deepEqual(
		items.map(({ kind }) => kind),
		['step'],
	);
});

test('a call to a service that the app lacks says to add that service', async () => {
	const app = import.meta.resolve('./auction/app.ts');
	const replacements = edited(app, [['[lots, fees]', '[lots]']]);
	const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };
	const { failures } = await simulate(app, { ...options, replacements }, (world) =>
		world.client(Lots, { principal }).promote({ lotId: 1 }),
	);
	assert.match(failures[0]?.message ?? '', /The app has no service 'fees'\. Add it/);
	const { coverage } = await simulate(app, { ...options, replacements, forMs: 0 }, (world) =>
		world.runWorkload({ calls: 10, exclude: ['lots.offer'] }),
	);
	const { hint = '' } = coverage.find(({ name }) => name === 'lots@1/promote') ?? {};
	assert.match(hint, /The app has no service 'fees'/);
});

test('a replicated state machine is not asked for settings', async () => {
	const { failures } = await simulate(
		import.meta.resolve('./pond/machine-app.ts'),
		options,
		async () => {},
	);
	assert.match(
		failures[0]?.message ?? '',
		/^'gate' is a replicatedStateMachine\(\), which cannot be simulated/,
	);
});
