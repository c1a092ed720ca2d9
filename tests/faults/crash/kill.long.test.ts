import { test } from 'node:test';
import { killTest } from './kill-test.ts';

// FLOTILLA_SEED selects another plan: a number, or `random`.
const given = process.env.FLOTILLA_SEED ?? '7';
const seed = given === 'random' ? Date.now() % 1_000_000 : Number(given);

const size = process.env.FLOTILLA_FULL
	? { orders: 2_000, kills: { anywhere: 8, 'inside COMMIT': 8, 'while starting': 4 } }
	: { orders: 300, kills: { anywhere: 2, 'inside COMMIT': 2, 'while starting': 1 } };

test(`the shop keeps every promise when it is killed while customers order, seed ${seed}`, async (t) => {
	t.diagnostic(await killTest({ seed, connections: 32, ...size }));
});
