import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Ledger, TTL_MS } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const stormy = { instances: 3, forMs: 30_000 } as const;
const calm = { instances: 3, forMs: 60_000, faults: 'none' } as const;

export const late: Simulation = simulation('a late holder writes nothing', app, stormy, keepBooks);

export const embedded: Simulation = simulation(
	'a late holder writes nothing in one process',
	app,
	{ ...stormy, instances: 'one process' },
	keepBooks,
);

export const replicated: Simulation = simulation(
	'a late holder writes nothing on replicated databases',
	app,
	{ ...stormy, replicated: true },
	keepBooks,
);

export const paused: Simulation = simulation(
	'a paused holder has a successor',
	app,
	// The call stays with the paused instance, so that its caller sees how the lock is lost.
	{ ...calm, limits: { instanceStallMs: 30_000 } },
	stall,
);

export const leaders: Simulation = simulation(
	'each token has one leader',
	app,
	calm,
	changeLeaders,
);

export const ordered: Simulation = simulation(
	'waiters keep their order while clocks jump',
	app,
	calm,
	async (world) => {
		await begin(world);
		await Promise.all([
			world.times(6, async (clerk) => {
				await world.sleep(clerk * 300);
				const entered = enter(world, {
					clerk,
					workMs: 1.5 * TTL_MS,
					...(clerk === 2 && { waitMs: 500 }),
				});
				await (clerk === 2
					? assert.rejects(entered, { code: 'FLOTILLA_LOCK_BUSY', effect: 'none' })
					: entered);
			}),
			world.times(20, async (second) => {
				await world.sleep(second * 700);
				for (const machine of world.instances('ledger'))
					world.faults.jumpClock(machine, second % 2 ? -60_000 : 60_000);
			}),
		]);
		assert.deepEqual(clerksOf(world), [0, 1, 3, 4, 5]);
	},
);

export const deadlocks: Simulation = simulation(
	'only the youngest call of a deadlock fails',
	app,
	calm,
	async (world) => {
		await begin(world);
		const message =
			/waits for 'a', whose holder waits for 'b', whose holder waits for 'c', which this call holds/;
		await world.times(3, async (clerk) => {
			await world.sleep(clerk * 300);
			// Any of them may close the cycle.
			const workMs = 1_000 + world.random.next() * 2_000;
			const entered = enter(world, { clerk, workMs, books: [...'abca'.slice(clerk, clerk + 2)] });
			await (clerk === 2
				? assert.rejects(entered, { code: 'FLOTILLA_DEADLOCK', effect: 'unknown', message })
				: entered);
		});
	},
);

export const swept: Simulation = simulation(
	'a dead holder leaves no row behind',
	app,
	{ ...calm, settleMs: 200_000 },
	async (world) => {
		await begin(world);
		const caller = new AbortController();
		const entered = enter(world, { workMs: 5_000 }, { signal: caller.signal }).catch(() => {});
		await world.sleep(500);
		world.faults.powerLoss(holderOf(world, 'lock/a'));
		caller.abort();
		await entered;
		await world.healed();
	},
);

async function keepBooks(world: World): Promise<void> {
	await begin(world);
	await world.times(4, async (clerk) => {
		for (let count = 0; count < 5; count++) {
			const books = [...(['a', 'a', 'ab', 'ba'][Math.floor(world.random.next() * 4)] as string)];
			const input = { clerk, books, workMs: world.random.next() * 1_500, waitMs: 3_000 };
			await world.retry(() => enter(world, input, { idempotencyKey: `${clerk}-${count}` }));
		}
	});
	assert.equal(clerksOf(world).length, 20);
}

async function stall(world: World): Promise<void> {
	await begin(world);
	// Each instance gets some of the waiters.
	const outcomes = Array.from({ length: 9 }, async (_, clerk) => {
		await world.sleep(clerk === 0 ? 0 : 300);
		return enter(world, { clerk, workMs: 1_000 }).catch((error) => error.code);
	});
	await world.sleep(600);
	const machine = holderOf(world, 'lock/a');
	world.faults.pause(machine, 2.25 * TTL_MS);
	await world.sleep(2.2 * TTL_MS);
	assert.notEqual(holderOf(world, 'lock/a'), machine);
	assert.equal((await Promise.all(outcomes))[0], 'FLOTILLA_LOCK_LOST');
	assert.ok(!clerksOf(world).includes(0));
}

async function changeLeaders(world: World): Promise<void> {
	await begin(world);
	const leader = () => holderOf(world, 'election/auditor');
	const terms = () => world.rows('ledger')`select distinct token from audits`.length;
	const strikes = [
		// A leader that stops hands over, so nobody waits for its expiry.
		[() => world.faults.stop(leader()), 6_000],
		[() => world.faults.pause(leader(), 14_000), 18_000],
		[() => world.faults.powerLoss(leader()), 18_000],
	] as const;
	for (const [strike, timeoutMs] of strikes) {
		const before = terms();
		strike();
		await world.sleep(timeoutMs);
		assert.equal(terms(), before + 1);
	}
}

/** States the rules of every run, and gives the first election its time. */
async function begin(world: World): Promise<void> {
	world.always('the entries of a book have rising numbers and tokens', 'ledger', (rows) =>
		assert.deepEqual(
			rows`
			select a.book, a.number, a.token, b.token as other from entries a join entries b using (book)
			where a.id <> b.id and a.number <= b.number and a.token >= b.token`,
			[],
		),
	);
	world.always('the next leader has a higher token', 'ledger', (rows) =>
		assert.deepEqual(
			rows`
			select a.token, b.token as next from audits a join audits b on b.number = a.number + 1
			where a.term <> b.term and a.token >= b.token`,
			[],
		),
	);
	world.always(
		'no leader writes after its signal',
		'ledger',
		(rows) => rows`select 1 from audits where is_late = 1`.length === 0,
	);
	const rows = world.rows('ledger');
	world.eventually(
		'all locks are free',
		() => rows`select 1 from flotilla_leases where lock_name like 'lock/%'`.length === 0,
	);
	world.eventually(
		'a leader works',
		() =>
			rows`select 1 from audits join flotilla_leases using (token) where lock_name = 'election/auditor'`
				.length > 0,
	);
	await world.sleep(3_000);
}

function enter(world: World, input: object, options?: object): Promise<unknown> {
	const usual = { books: ['a'], clerk: 0, workMs: 0, waitMs: 20_000 };
	return world.client(Ledger).enter({ ...usual, ...input }, { timeoutMs: 40_000, ...options });
}

function clerksOf(world: World): readonly unknown[] {
	return world.rows('ledger')`select clerk from entries where book = 'a' order by number`.map(
		({ clerk }) => clerk,
	);
}

function holderOf(world: World, lock: string): string {
	const [first] = world.rows(
		'ledger',
	)`select holder from flotilla_leases where lock_name = ${lock} order by token`;
	const machine = world.instances('ledger').find((name) => String(first?.holder).includes(name));
	return machine ?? assert.fail(`nobody holds ${lock}`);
}
