import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { FairShares, type Lane } from './fair-shares.ts';

const heldBy = (lanes: readonly Lane[]): number => lanes.reduce((sum, { held }) => sum + held, 0);

test('whatever slow lanes take, the reserve and the first connections stay, and every lane is served', async () => {
	const step = fc.tuple(fc.nat(29), fc.integer({ min: -2, max: 12 }));
	await fc.assert(
		fc.property(
			fc.integer({ min: 8, max: 60 }),
			fc.array(step, { size: 'large' }),
			(size, steps) => {
				const shares = new FairShares(size);
				const lanes = Array.from({ length: 30 }, () => shares.lane('ordinary', 9));
				const [awaited, reserved] = [shares.lane('awaited', 9), shares.lane('reserved', 1)];
				const idle = shares.lane('ordinary', 9);
				let waiting = 0;
				for (const [at, change] of steps) {
					const lane = lanes[at] as Lane;
					for (let n = 0; n < change; n++) {
						waiting++;
						shares.take(lane, () => waiting--);
					}
					for (let n = change; n < 0 && lane.held > 0; n++) shares.give(lane);
					assert.ok(shares.tryTake(awaited));
					while (shares.tryTake(awaited));
					assert.ok(shares.admits(reserved));
					assert.ok(heldBy([...lanes, awaited]) < size);
					while (awaited.held > 0) shares.give(awaited);
					if (lanes.filter(({ held }) => held > 0).length < Math.floor(size / 2))
						assert.ok(shares.admits(idle));
				}
				while (heldBy(lanes) > 0) shares.give(lanes.find(({ held }) => held > 0) as Lane);
				assert.equal(waiting, 0);
			},
		),
	);
});

test('lanes that wait take turns, however much each has waiting', () => {
	const shares = new FairShares(3);
	const lanes = Array.from({ length: 3 }, () => shares.lane('ordinary', 9));
	const served: number[] = [];
	for (const [at, lane] of lanes.entries())
		for (let n = 0; n < 4; n++) shares.take(lane, () => served.push(at));
	for (let n = 0; n < 6; n++) shares.give(lanes[served.at(-1) as number] as Lane);
	assert.deepEqual(served, [0, 0, 1, 2, 0, 1, 2]);
});
