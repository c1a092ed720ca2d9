import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { isFlotillaError } from 'flotilla';
import { Clerk, Diary, Echo } from './contracts.ts';
import { assertPrompt, steadyCalls, type Timed, timed } from './steady-calls.ts';

const app = import.meta.resolve('./app.ts');
const options = { clients: 1, faults: 'none', forMs: 300_000 } as const;
const twoDiaries = { ...options, instances: { diary: 2, echo: 1, clerk: 1 } } as const;

/** The default of the limit `instanceStallMs`, a check more, and the ticks of the timers. */
const NOTICED_MS = 1_300;
/** The time of an attempt among many, on the slowest network of the simulator. */
const WORK_MS = 600;
const FAILOVER_MS = NOTICED_MS + WORK_MS;
/** Longer than the deadline of a call, and than the life of a silent connection. */
const STALL_MS = 12_000;

/** Freezes a machine, or lets the network drop everything between it and its callers. Resolves when that is over. */
async function stall(world: World, machine: string, forMs: number): Promise<void> {
	const callers = ['client-1', ...world.instances('clerk')].filter((one) => one !== machine);
	const cut = world.random.next() < 0.5 ? world.faults.partition([machine], callers) : undefined;
	if (cut === undefined) world.faults.pause(machine, forMs);
	await world.sleep(forMs);
	cut?.rejoin();
}

/** Each entry is written at most once, and the acknowledged ones are there in the end. */
function expectOnce(world: World, calls: readonly Timed[]): void {
	world.eventually('each acknowledged entry is there once', () => {
		const ids = world.rows('diary')`select id from entries`.map(({ id }) => id);
		assert.equal(new Set(ids).size, ids.length);
		for (const { id, error } of calls) assert.ok(error !== undefined || ids.includes(id), id);
	});
}

/** Stalls a machine at a random moment under load. Returns all calls, and those that began once the stall was known. */
async function underStall(world: World, machine: string, call: (id: string) => Promise<unknown>) {
	await world.retry(() => call('first'));
	const stallAtMs = world.nowMs() + 1_000 + world.random.next() * 100;
	// Some stalls end while the second attempt runs.
	const forMs = world.random.next() < 0.7 ? STALL_MS : 900 + world.random.next() * 400;
	const stalled = world.sleep(stallAtMs - world.nowMs()).then(() => stall(world, machine, forMs));
	const burst = world.sleep(stallAtMs - world.nowMs() - world.random.next() * 2).then(() => {
		const ids = Array.from({ length: 8 }, (_, index) => `burst ${index}`);
		return Promise.all(ids.map((id) => timed(world, id, call(id))));
	});
	const calls = await steadyCalls(world, { forMs: 5_000, everyMs: 100 }, call);
	await stalled;
	const all = [...calls, ...(await burst)];
	// Only a call finds a stall, and the first one may come late.
	const stuck = all.filter(({ tookMs }) => tookMs > WORK_MS).map(({ beganMs }) => beganMs);
	const noticedAtMs = Math.max(stallAtMs, Math.min(...stuck)) + NOTICED_MS;
	return { all, later: calls.filter(({ beganMs }) => beganMs > noticedAtMs) };
}

function oneOf<T>(world: World, values: readonly T[]): T {
	return values[Math.floor(world.random.next() * values.length)] as T;
}

export const commands: Simulation = simulation(
	'a stalled instance costs a command a second',
	app,
	twoDiaries,
	async (world) => {
		const [diary, clerk] = [world.client(Diary), world.client(Clerk)];
		const ways = [diary.write, clerk.forward, clerk.inSaga, clerk.inAtomic];
		const write = ways[world.seed % ways.length] as (typeof ways)[number];
		const machine = oneOf(world, world.instances('diary'));
		const { all, later } = await underStall(world, machine, (id) => write({ id }));
		assertPrompt(all, FAILOVER_MS, 'commands');
		if (later.length > 0) assertPrompt(later, WORK_MS, 'later commands');
		world.sometimes('commands follow a stall', later.length > 0);
		expectOnce(world, all);
	},
);

export const unrecorded: Simulation = simulation(
	'a stalled instance costs a stream or an idempotent command a second',
	app,
	{ ...options, instances: { diary: 2, echo: 2, clerk: 1 } },
	async (world) => {
		const [diary, echo] = [world.client(Diary), world.client(Echo)];
		const { all, later } =
			world.seed % 2 === 0
				? await underStall(world, 'echo-1', (id) => echo.say({ id }))
				: await underStall(world, 'diary-1', async () => {
						for await (const _ of diary.follow());
					});
		assertPrompt(all, FAILOVER_MS, 'calls');
		if (later.length > 0) assertPrompt(later, WORK_MS, 'later calls');
		world.sometimes('calls follow a stall', later.length > 0);
	},
);

export const overtaken: Simulation = simulation(
	'an instance that wakes up does not undo a later command',
	app,
	twoDiaries,
	async (world) => {
		const diary = world.client(Diary);
		await steadyCalls(world, { forMs: 1_000, everyMs: 50 }, () => diary.count());
		world.faults.pause(oneOf(world, world.instances('diary')), 3_000);
		await world.times(16, () => diary.setTitle({ title: 'draft' }));
		await diary.setTitle({ title: 'final' });
		await world.sleep(4_000);
		assert.deepEqual(world.rows('diary')`select title from titles`[0]?.title, 'final');
	},
);

export const jobs: Simulation = simulation(
	'jobs stay with a stalled instance until it is gone',
	app,
	twoDiaries,
	async (world) => {
		const clerk = world.client(Clerk);
		const pace = { forMs: 1_000, everyMs: 50 };
		await steadyCalls(world, pace, (id) => clerk.forward({ id }));
		const calls = await steadyCalls(world, pace, (id) => clerk.inJob({ id, workMs: 2_000 }));
		world.faults.pause(oneOf(world, world.instances('diary')), 60_000);
		await world.sleep(5_000);
		const written = () => world.rows('diary')`select id from entries`.map(({ id }) => id);
		assert.ok(
			calls.some(({ id }) => !written().includes(id)),
			'the jobs have moved early',
		);
		await world.sleep(15_000);
		assert.ok(
			calls.every(({ id }) => written().includes(id)),
			'the jobs have not moved',
		);
		expectOnce(world, calls);
	},
);

export const slow: Simulation = simulation(
	'a slow command runs once',
	app,
	twoDiaries,
	async (world) => {
		const diary = world.client(Diary);
		await steadyCalls(world, { forMs: 1_000, everyMs: 50 }, () => diary.count());
		const { repeats } = world.effort();
		const written = world.times(4, (index) => diary.write({ id: `${index}`, workMs: 8_000 }));
		// A pause of the caller says nothing about the instances either.
		await world.sleep(200 + world.random.next() * 1_000);
		world.faults.pause('client-1', 1_500);
		await written;
		assert.equal(world.effort().repeats, repeats);
	},
);

export const alone: Simulation = simulation(
	'the only instance gets its calls although it is stalled',
	app,
	{ ...options, instances: 1 },
	async (world) => {
		const diary = world.client(Diary);
		await world.retry(() => diary.count());
		world.faults.pause('diary-1', 4_000);
		const pace = { forMs: 5_000, everyMs: 200 };
		const calls = await steadyCalls(world, pace, (id) => diary.write({ id }));
		assertPrompt(calls, 4_000 + WORK_MS, 'commands');
		expectOnce(world, calls);
	},
);

export const crowd: Simulation = simulation(
	'calls beyond the retry budget wait for the stalled instance',
	app,
	twoDiaries,
	async (world) => {
		const diary = world.client(Diary);
		await steadyCalls(world, { forMs: 1_000, everyMs: 50 }, () => diary.count());
		// A distant database would take longer for the crowd than the stall does.
		world.setDistance(world.instances('diary'), ['db-diary'], 1);
		const waves: (readonly Timed[])[] = [];
		// 64 callers have their calls in one instance when it stalls. The second time, the budget runs out.
		for (const [machine, other] of [
			['diary-1', 'diary-2'],
			['diary-2', 'diary-1'],
		] as const) {
			world.faults.pause(other, 1_500);
			await steadyCalls(world, { forMs: 1_200, everyMs: 400 }, () => diary.count());
			const ids = Array.from({ length: 64 }, (_, index) => `${machine} ${index}`);
			const calls = ids.map((id) => timed(world, id, diary.write({ id, workMs: 100 })));
			world.faults.pause(machine, 2_500);
			waves.push(await Promise.all(calls));
			await world.sleep(1_500);
		}
		const [first = [], second = []] = waves;
		assertPrompt(first, FAILOVER_MS, 'commands within the budget');
		assertPrompt(second, 2_500 + WORK_MS, 'commands beyond the budget');
		world.sometimes(
			'the budget is empty',
			second.some(({ tookMs }) => tookMs > 2_500),
		);
		expectOnce(world, waves.flat());
	},
);

export const truthful: Simulation = simulation(
	'a command that a stalled instance holds may have taken effect',
	app,
	{ ...twoDiaries, expectedErrors: ['The diary has begun.'] },
	async (world) => {
		const diary = world.client(Diary);
		await steadyCalls(world, { forMs: 1_000, everyMs: 50 }, () => diary.count());
		const ids = Array.from({ length: 16 }, (_, index) => `${index}`);
		const entry = { workMs: 2_000, latestMs: Date.now() + WORK_MS };
		const begun = ids.map((id) => timed(world, id, diary.begin({ id, ...entry })));
		await world.sleep(WORK_MS);
		// One instance commits unheard. The second attempts fail in the other one, and have no effect.
		world.faults.partition(['diary-1'], ['client-1']);
		const calls = await Promise.all(begun);
		await world.sleep(2_000);
		const written = world.rows('diary')`select id from entries`.map(({ id }) => id);
		for (const { id, error } of calls) {
			assert.ok(!(isFlotillaError(error) && error.effect === 'none' && written.includes(id)), id);
		}
		expectOnce(world, calls);
	},
);

export const replicated: Simulation = simulation(
	'a stalled member costs a command an election',
	app,
	{ ...options, replicated: true },
	async (world) => {
		const diary = world.client(Diary);
		await world.retry(() => diary.write({ id: 'first' }));
		const stalled = world.sleep(1_000).then(() => {
			world.faults.pause(oneOf(world, world.instances('diary')), STALL_MS);
		});
		const pace = { forMs: 5_000, everyMs: 100 };
		const calls = await steadyCalls(world, pace, (id) => diary.write({ id }));
		await stalled;
		assertPrompt(calls, 3_000, 'commands');
		expectOnce(world, calls);
	},
);
