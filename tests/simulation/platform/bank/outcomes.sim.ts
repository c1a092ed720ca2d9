import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { isFlotillaError } from 'flotilla';
import { Bank } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

/** The only instance dies at each commit. These clients never retry, because a retry would hide a wrong effect. */
export const effects: Simulation = simulation(
	'an error reports its effect correctly',
	app,
	{ instances: 1, faults: 'none', forMs: 60_000 },
	async (world) => {
		const transfers = (): number => world.rows('bank')`select 1 from flotilla_log`.length;
		let known = 0;
		world.always('a crash follows each transfer', 'bank', () => {
			if (transfers() > known) void world.sleep(0).then(() => world.faults.crash('bank-1'));
			known = transfers();
		});
		const bank = world.client(Bank);
		for (let count = 0; count < 4; count++) {
			await world.retry(() => bank.total());
			// The first attempt fails before the commit, or after it.
			if (count % 2 === 1) world.faults.crash('bank-1');
			const before = transfers();
			const effect = await bank.transfer({ from: 'ada', to: 'bob', amount: 1 }).then(
				() => 'done',
				(error: unknown) => (isFlotillaError(error) ? error.effect : assert.fail(String(error))),
			);
			await world.sleep(1_000);
			const truth = transfers() > before ? 'done' : 'none';
			assert.ok(effect === truth || effect === 'unknown', `the effect is ${truth}, not ${effect}`);
			world.sometimes('a transfer fails after its commit', truth === 'done' && effect !== truth);
			world.faults.restart('bank-1');
		}
	},
);

/** Copies of one command run on several instances at once. The account has enough for one of them only. */
export const copies: Simulation = simulation(
	'all copies of a command get the same result',
	app,
	{ instances: { bank: 3, audit: 1 }, forMs: 5_000 },
	async (world) => {
		for (let round = 0; round < 8; round++) {
			const [from, to] = round % 2 === 0 ? ['ada', 'bob'] : ['bob', 'ada'];
			const transfer = { from, to, amount: round === 0 ? 100 : 200 };
			const options = { idempotencyKey: `${round}` };
			const results = new Set<string>();
			await world.times(4, async () => {
				const result = await world.retry(() => world.client(Bank).try.transfer(transfer, options));
				assert.ok(result.ok, 'a transfer that took effect was rejected');
				results.add(result.value.id);
			});
			assert.equal(results.size, 1);
		}
	},
);
