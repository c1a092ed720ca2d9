import { test } from 'node:test';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { killTest } from './kill-test.ts';

test('three replicated shops keep every promise when two at a time are killed', async (t) => {
	const members = await freeAddresses(['a', 'b', 'c']);
	const kills = { anywhere: 1, 'inside COMMIT': 0, 'while starting': 0 };
	t.diagnostic(await killTest({ seed: 1, orders: 100, connections: 16, kills, members }));
});
