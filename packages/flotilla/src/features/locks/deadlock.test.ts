import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { QueuedClaim } from '../../host/lock-store.ts';
import { findDeadlocks } from './deadlock.ts';

/** Call number N holds the lock N, is younger than the calls before it, and waits for the lock `wanted[N]`. */
function claimsOf(wanted: readonly number[]): readonly QueuedClaim[] {
	return wanted.flatMap((lock, call) => {
		const held = {
			name: `${call}`,
			id: `held ${call}`,
			instance: `${call}`,
			ttlMs: 1_000,
			holds: [],
			token: 1,
		};
		return [
			held,
			{ ...held, name: `${lock}`, id: `wants ${call}`, holds: [held.id], token: 20 - call },
		];
	});
}

function cycleFrom(start: number, wanted: readonly number[]): readonly number[] {
	const path = [start];
	for (let next = wanted[start]; next !== start; next = wanted[next]) {
		if (next === undefined || path.includes(next)) return [];
		path.push(next);
	}
	return path;
}

test('each cycle is found once, from its youngest call, in any order of the claims', async () => {
	await fc.assert(
		fc.property(fc.array(fc.nat(8), { maxLength: 9 }), (wanted) => {
			const expected = wanted
				.map((_, call) => cycleFrom(call, wanted))
				.filter((cycle) => cycle[0] === Math.max(...cycle));
			for (const claims of [claimsOf(wanted), claimsOf(wanted).toReversed()]) {
				const found = findDeadlocks(claims).map((cycle) =>
					cycle.map(({ instance }) => Number(instance)),
				);
				assert.deepEqual(found, expected);
			}
		}),
		{ numRuns: 500 },
	);
});
