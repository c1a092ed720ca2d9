import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Dollars, Euros, Exchange } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const owners = ['ada', 'bob', 'cyd'];

/** Customers change euros into dollars and back, in two databases. */
export const wallets: Simulation = simulation(
	'money in two databases agrees',
	app,
	{ instances: 2, forMs: 20_000 },
	exchangeMoney,
);

/** The same in one process, where a database with a prepared transaction has no second writer. */
export const walletsInOneProcess: Simulation = simulation(
	'money in two embedded databases agrees',
	app,
	{ instances: 'one process', forMs: 20_000 },
	exchangeMoney,
);

/** More customers than the services have connections change money of one owner at the same time. */
export const crowd: Simulation = simulation(
	'a crowd changes one row in two databases',
	app,
	{ instances: 2, faults: 'none', forMs: 20_000 },
	async (world) => {
		let respondedAtMs: number | undefined;
		await world.times(40, async (number) => {
			// They take turns, each about half a second on a slow link.
			const options = { idempotencyKey: String(number), timeoutMs: 30_000 };
			await world.client(Exchange).toDollars({ owner: 'ada', amount: 1 }, options);
			const turnMs = world.nowMs() - (respondedAtMs ?? world.nowMs());
			respondedAtMs = world.nowMs();
			assert.ok(turnMs < 4_000, 'a turn ends only when the wait for a lock runs out');
		});
		world.eventually('each of them got a dollar', () => {
			const [euros, dollars] = ['euros', 'dollars'].map(
				(service) => world.rows(service)`select balance from accounts where owner = 'ada'`[0],
			);
			assert.deepEqual([euros?.balance, dollars?.balance], [60, 140]);
		});
	},
);

/** One participant dies at each decision, so only the other one learns it. */
export const halfNotified: Simulation = simulation(
	'a participant that missed a commit learns it later',
	app,
	{ instances: 1, faults: 'none', forMs: 120_000 },
	async (world) => {
		const balanceIn = (service: string): unknown =>
			world.rows(service)`select balance from accounts where owner = 'ada'`[0]?.balance;
		const decided = new Set<unknown>();
		world.always('a crash follows each decision', 'exchange', (rows) => {
			for (const { id } of rows`select id from flotilla_decisions where outcome = 'commit'`) {
				if (decided.has(id)) continue;
				const machine = decided.add(id).size % 2 === 0 ? 'euros-1' : 'dollars-1';
				void world.sleep(0).then(() => world.faults.crash(machine));
				void world.sleep(3_000).then(() => world.faults.restart(machine));
			}
		});
		world.eventually('both currencies have both exchanges', () =>
			assert.deepEqual([balanceIn('euros'), balanceIn('dollars')], [98, 102]),
		);
		for (const idempotencyKey of ['first', 'second']) {
			const client = world.client(Exchange);
			await world.retry(() => client.toDollars({ owner: 'ada', amount: 1 }, { idempotencyKey }));
			await world.sleep(5_000);
		}
	},
);

/** The response to the COMMIT of each decision is lost. Every other time, the database then stays away for a while. */
export const unheard: Simulation = simulation(
	'a coordinator that does not hear of its decision keeps to it',
	app,
	{ instances: 1, faults: 'none', forMs: 20_000 },
	(world) => {
		const decided = new Set<unknown>();
		const interrupt = async (downMs: number): Promise<void> => {
			await world.sleep(0);
			world.faults.reset('exchange-1', 'db-exchange');
			if (downMs === 0) return;
			world.faults.crash('db-exchange');
			await world.sleep(downMs);
			world.faults.restart('db-exchange');
		};
		world.always('a lost connection follows each decision', 'exchange', (rows) => {
			for (const { id } of rows`select id from flotilla_decisions where outcome = 'commit'`) {
				if (!decided.has(id)) void interrupt((decided.add(id).size % 2) * 1_500);
			}
		});
		return exchangeMoney(world);
	},
);

async function exchangeMoney(world: World): Promise<void> {
	/** The dollars that each owner got in completed exchanges, and those of exchanges without a response yet. */
	const gained = new Map(owners.map((owner) => [owner, 0]));
	for (const service of ['euros', 'dollars']) {
		world.always(`nobody owes ${service}`, service, (rows) => {
			assert.deepEqual(rows`select owner from accounts where balance < 0`, []);
		});
	}
	const balances = (service: string): ReadonlyMap<unknown, number> =>
		new Map(
			world.rows(service)`select owner, balance from accounts`.map(({ owner, balance }) => [
				owner,
				Number(balance),
			]),
		);
	world.eventually('every exchange took effect in both currencies, once', () => {
		const [euros, dollars] = [balances('euros'), balances('dollars')];
		for (const [owner, amount] of gained) {
			const found = { euros: euros.get(owner), dollars: dollars.get(owner) };
			assert.deepEqual(found, { euros: 100 - amount, dollars: 100 + amount }, owner);
		}
	});
	world.eventually('the events agree with the balances', () => {
		for (const currency of ['euros', 'dollars']) {
			const [moved] = world.rows('statistics')`
				select coalesce(sum(amount), 0) as amount from moved where currency = ${currency}`;
			const total = [...balances(currency).values()].reduce((sum, one) => sum + one, 0);
			assert.equal(Number(moved?.amount), total - 300, currency);
		}
	});
	await world.times(4, async (number) => {
		const client = world.client(Exchange);
		for (let count = 0; count < 8; count++) {
			await world.sleep(world.random.next() * 2_500);
			const owner = owners[(number + count) % 3] as string;
			const amount = 1 + Math.floor(world.random.next() * 70);
			const options = { idempotencyKey: `${number}-${count}` };
			const isToDollars = world.random.next() < 0.5;
			const change = isToDollars ? client.try.toDollars : client.try.toEuros;
			const changed = await world.retry(() => change({ owner, amount }, options));
			world.sometimes('somebody is too poor', !changed.ok);
			if (!changed.ok) continue;
			gained.set(owner, (gained.get(owner) ?? 0) + (isToDollars ? amount : -amount));
		}
	});
	const [euros, dollars] = [world.client(Euros), world.client(Dollars)];
	await world.retry(() => euros.balance({ owner: 'ada' }));
	await world.retry(() => dollars.balance({ owner: 'ada' }));
}
