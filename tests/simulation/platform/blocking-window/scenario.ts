import assert from 'node:assert/strict';
import { type Report, simulate } from '@flotilla/simulator';
import { Euros, Exchange } from '../wallets/contracts.ts';

/** A run in which a transaction loses its coordinator, with its moments in virtual milliseconds. */
export interface BlockingWindow {
	readonly report: Report;
	readonly crashedMs: number;
	readonly restartedMs: number;
	/** When a customer who was not part of the transaction got a response. */
	readonly bobRespondedMs: number;
	/** When the customer of the transaction could use the account again. */
	readonly adaRespondedMs: number;
}

const outageMs = 12_000;

/** Kills a coordinator after the last vote, before its decision, and starts it again after a while. */
export async function blockingWindow(): Promise<BlockingWindow> {
	const times = { crashedMs: 0, restartedMs: 0, bobRespondedMs: 0, adaRespondedMs: 0 };
	const options = {
		seed: 1,
		instances: 1,
		faults: 'none',
		forMs: 30_000,
		entries: 100_000,
	} as const;
	const report = await simulate(import.meta.resolve('./app.ts'), options, async (world) => {
		const crashed = Promise.withResolvers<void>();
		world.double('https://moment.example', async () => {
			if (times.crashedMs === 0) {
				times.crashedMs = world.nowMs();
				world.faults.crash('exchange-1');
				crashed.resolve();
			}
			return new Response();
		});
		const exchanging = world.retry(() =>
			world.client(Exchange).toDollars({ owner: 'ada', amount: 5 }, { idempotencyKey: 'exchange' }),
		);
		await crashed.promise;
		const { deposit } = world.client(Euros);
		const depositTo = async (owner: string): Promise<number> => {
			const options = { idempotencyKey: `deposit ${owner}` };
			await world.retry(() => deposit({ owner, amount: 1 }, options));
			return world.nowMs();
		};
		const ada = depositTo('ada');
		times.bobRespondedMs = await depositTo('bob');
		await world.sleep(times.crashedMs + outageMs - world.nowMs());
		times.restartedMs = world.nowMs();
		world.faults.restart('exchange-1');
		times.adaRespondedMs = await ada;
		await exchanging;
		const balances = (service: string) => world.rows(service)`
			select balance from accounts where owner in ('ada', 'bob') order by owner`;
		world.eventually('both databases agree', () => {
			assert.deepEqual(
				balances('euros').map(({ balance }) => balance),
				[96, 101],
			);
			assert.deepEqual(
				balances('dollars').map(({ balance }) => balance),
				[105, 100],
			);
		});
	});
	return { report, ...times };
}
