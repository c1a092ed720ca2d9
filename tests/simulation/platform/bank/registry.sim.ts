import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Audit, Bank } from './contracts.ts';

/** Processes that crash, pause and lose their database server find each other again. */
export const registry: Simulation = simulation(
	'a fleet finds its instances by its database',
	import.meta.resolve('./app.ts'),
	{ instances: 2, forMs: 20_000, registry: 'database' },
	async (world) => {
		world.eventually('every process is listed once', () => {
			const leases = world.rows('flotilla-registry')`select holder from flotilla_leases`;
			const hosts = leases.map(({ holder }) => JSON.parse(String(holder)).host).sort();
			assert.deepEqual(hosts, ['audit-1', 'audit-2', 'bank-1', 'bank-2']);
		});
		await world.times(4, async (number) => {
			for (let count = 0; count < 10; count++) {
				await world.sleep(world.random.next() * 4_000);
				const transfer = { from: 'ada', to: 'bob', amount: 1 };
				const idempotencyKey = `${number}-${count}`;
				await world.retry(() => world.client(Bank).try.transfer(transfer, { idempotencyKey }));
			}
		});
	},
);

/**
 * A machine calls two services of one instance each, which it loses again and again: the registry
 * lags behind, and connections stop. No call may outlast its deadline, and each gets through in the end.
 */
export const foundAgain: Simulation = simulation(
	'a caller finds the only instance again',
	import.meta.resolve('./app.ts'),
	{
		instances: 1,
		clients: 1,
		faults: ['discovery.stale', 'network.partition'],
		forMs: 200_000,
	},
	async (world) => {
		const [bank, audit] = [world.client(Bank), world.client(Audit)];
		const retry = (call: (options: { timeoutMs: number }) => Promise<unknown>): Promise<void> =>
			world.retry(async () => {
				const beganMs = world.nowMs();
				try {
					await call({ timeoutMs: TIMEOUT_MS });
				} finally {
					const tookMs = world.nowMs() - beganMs;
					assert.ok(tookMs < TIMEOUT_MS + 100, 'a caller waited beyond the deadline');
				}
			});
		await Promise.all([
			// Enough calls at once to open a circuit breaker.
			world.times(CALLERS, async () => {
				for (let count = 0; count < 10; count++) {
					const atMs = count * 20_000 + world.random.next() * 2_000;
					await world.sleep(Math.max(0, atMs - world.nowMs()));
					await retry((options) => bank.total(undefined, options));
				}
			}),
			// So few that the registry may forget the instance and list it again between two calls.
			world.times(1, async () => {
				for (let count = 0; count < 10; count++) {
					await world.sleep(world.random.next() * 40_000);
					await retry((options) => audit.seen(undefined, options));
				}
			}),
		]);
	},
);

const CALLERS = 10;
const TIMEOUT_MS = 1_000;
