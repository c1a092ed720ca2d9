import assert from 'node:assert/strict';
import {
	type Simulation,
	type SimulationOptions,
	simulation,
	type World,
} from '@flotilla/simulator';
import type { FaultName } from 'flotilla/engine';
import { faults } from 'flotilla/internal';
import { parking } from '../../findings/parking/parking.sim.ts';
import { reminders } from '../reminders/reminders.sim.ts';
import { trips } from '../trips/trips.sim.ts';
import { wallets } from '../wallets/wallets.sim.ts';
import { bank } from './bank.sim.ts';
import { Bank } from './contracts.ts';

function on(
	group: string,
	{ name, app, options, scenario }: Simulation,
	own: SimulationOptions = {},
): Simulation {
	return simulation(
		`on ${group}, ${name}`,
		app,
		{ ...options, instances: 3, replicated: true, ...own },
		scenario,
	);
}

export const bankOnThree: Simulation = on('three members', bank);
export const bankOnFive: Simulation = on('five members of Paxos', bank, {
	instances: 5,
	replicated: 'paxos',
});
export const parkingOnThree: Simulation = on('three members of Paxos', parking, {
	replicated: 'paxos',
});
export const parkingOnFive: Simulation = on('five members', parking, { instances: 5 });
/** Its checks read the time in SQL, so all members need the same. */
export const jobs: Simulation = on('three members', reminders, {
	faults: (Object.keys(faults) as FaultName[]).filter((name) => !name.startsWith('clock.')),
});
export const sagas: Simulation = on('three members', trips);
export const twoPhaseCommit: Simulation = on('a group for each service', wallets, {
	instances: {},
});

const coin = { from: 'ada', to: 'bob', amount: 1 };

async function balanceOfBob(world: World): Promise<number> {
	return (await world.retry(() => world.client(Bank).balance({ name: 'bob' }))).balance;
}

/** Members stall in the middle of their turns, and all lose their power at once. */
export const responded: Simulation = simulation(
	'every member reads every acknowledged write',
	bank.app,
	{ replicated: true, forMs: 10_000 },
	async (world) => {
		const members = world.instances('bank');
		let least = 100;
		await world.times(6, async (caller) => {
			for (let count = 0; count < 15; count++) {
				const idempotencyKey = `${caller}-${count}`;
				await world.retry(() => world.client(Bank).transfer(coin, { idempotencyKey }));
				const known = ++least;
				if (known % 10 === 0) world.faults.pause(members[known % 3] as string, 900);
				for (const member of known === 165 ? members : []) {
					world.faults.powerLoss(member);
					world.faults.restart(member);
				}
				assert.ok((await balanceOfBob(world)) >= known, 'an acknowledged transfer is missing');
			}
		});
		assert.equal(await balanceOfBob(world), least);
	},
);

/** Members stall in turns whose transactions write nothing, so that no entry in the log decides about them. */
export const rejected: Simulation = simulation(
	'a rejection rests on every acknowledged write',
	bank.app,
	{ replicated: true, faults: 'none', forMs: 10_000 },
	async (world) => {
		const members = world.instances('bank');
		const fortune = { from: 'bob', to: 'ada', amount: 1_000 };
		let least = await balanceOfBob(world);
		let isOver = false;
		const stall = async (): Promise<void> => {
			for (const member of [...members, ...members]) {
				await world.sleep(100 + world.random.next() * 100);
				world.faults.pause(member, 900);
				await world.sleep(900);
			}
			isOver = true;
		};
		const call = async (caller: number): Promise<void> => {
			for (let count = 0; !isOver; count++) {
				const known = least;
				const options = { idempotencyKey: `${caller}-${count}` };
				// Ada must not run out of coins.
				const transfer = caller % 3 === 0 && least < 190 ? coin : fortune;
				const done = await world.retry(() => world.client(Bank).try.transfer(transfer, options));
				if (done.ok) least++;
				else assert.ok(done.error.data.balance >= known, 'an acknowledged transfer is missing');
				await world.sleep(world.random.next() * 50);
			}
		};
		await Promise.all([stall(), world.times(12, call)]);
		assert.equal(await balanceOfBob(world), least);
	},
);

export const failover: Simulation = simulation(
	'a group writes within two seconds of a loss, and rejects writes without a majority',
	bank.app,
	{ replicated: true, faults: [], forMs: 100_000 },
	async (world) => {
		const members = world.instances('bank');
		const client = world.client(Bank);
		for (const member of members) {
			world.faults.jumpClock(member, (world.random.next() - 0.5) * 7_200_000);
			world.faults.crash(member);
			await client.transfer(coin, { timeoutMs: 2_000 });
			world.faults.restart(member);
			await world.sleep(3_000);
		}
		const cuts = members.map((one, at) => world.faults.partition([one], members.slice(at + 1)));
		await world.sleep(1_500);
		const rejection = { code: 'FLOTILLA_UNAVAILABLE', effect: 'none' };
		await Promise.all([
			assert.rejects(client.transfer(coin), rejection),
			assert.rejects(client.total(), rejection),
		]);
		for (const cut of cuts) cut.rejoin();
		assert.equal(await balanceOfBob(world), 103);
	},
);
