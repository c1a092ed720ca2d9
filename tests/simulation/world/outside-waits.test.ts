import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate } from '@flotilla/simulator';
import { edited } from '../edited.ts';
import { Tallies } from '../platform/tallies/contracts.ts';

const app = import.meta.resolve('../platform/tallies/app.ts');
const BEGIN = 'tx(async (t) => {';
const replacements = edited(app, [[BEGIN, `${BEGIN} await new Promise(setImmediate);`]]);

const ways: Readonly<Record<string, Partial<SimulateOptions>>> = {
	'on a database server': { instances: 1 },
	'in one process': { instances: 'one process' },
};

for (const [name, way] of Object.entries(ways)) {
	test(`a transaction that waits for the next turn fails in every seed, ${name}`, async () => {
		for (let seed = 1; seed <= 8; seed++) {
			const options = { seed, faults: 'none', replacements, ...way } as const;
			const { failures } = await simulate(app, options, async (world) => {
				await world.client(Tallies).add({ key: 'a', isRejected: false });
			});
			assert.match(failures[0]?.name ?? 'none', /FLOTILLA_TX_EXTERNAL_AWAIT/, `seed ${seed}`);
		}
	});
}
