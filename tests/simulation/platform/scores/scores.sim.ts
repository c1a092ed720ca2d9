import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import type { Projection } from 'flotilla/projections';
import { Games, League } from './contracts.ts';
import { replay } from './replay.ts';
import { scores } from './services.ts';

const app = import.meta.resolve('./app.ts');
const versions = { old: app, new: import.meta.resolve('./next.ts') };
const [ROUNDS, TIMES] = [8, 2];
const forMs = 10_000;

export const projections: Simulation = simulation(
	'every projection equals a replay of its logs',
	app,
	{ forMs },
	(world) => play(world, 1),
);

export const deployed: Simulation = simulation(
	'projections change their version in a rolling deploy',
	versions,
	{ forMs },
	(world) => play(world, 2),
);

export const embedded: Simulation = simulation(
	'projections change their version in one process',
	versions,
	{ forMs, instances: 'one process' },
	(world) => play(world, 2),
);

/** Waits until an instance holds the lease of the projection, which it takes for the first scores. */
async function writerOf(world: World): Promise<string> {
	const leases = () =>
		world.rows('league')`select holder from flotilla_leases where name = 'view totals@1'`;
	while (leases().length === 0) await world.sleep(500);
	const [lease] = leases();
	const holder = world.instances('league').find((name) => String(lease?.holder).startsWith(name));
	return holder ?? assert.fail('no instance writes the projection');
}

export const paused: Simulation = simulation(
	'an instance that was paused applies no event again',
	app,
	{ forMs, faults: 'none' },
	async (world) => {
		const stall = async () => world.faults.pause(await writerOf(world), 8_000);
		await Promise.all([play(world, 1), stall()]);
	},
);

export const crashed: Simulation = simulation(
	'a projection continues after its writer has crashed',
	app,
	{ forMs, faults: 'none' },
	async (world) => {
		const holder = () =>
			world.rows('league')`select holder from flotilla_leases where name = 'view totals@1'`[0]
				?.holder;
		const crash = async (): Promise<void> => {
			const writer = await writerOf(world);
			const dead = holder();
			world.faults.crash(writer);
			// A read that waits applies events without the lease, but the projection must not depend on such reads.
			world.eventually('the lease has passed on', () => assert.notEqual(holder(), dead));
		};
		await Promise.all([play(world, 1), crash()]);
	},
);

export const prompt: Simulation = simulation(
	'a read on any instance ends the rest of its projection',
	app,
	{ forMs, faults: 'none', limits: { projectionIntervalMs: 5_000 } },
	async (world) => {
		const [games, league] = [world.client(Games), world.client(League)];
		const tookMs: number[] = [];
		for (let round = 1; round <= 16; round++) {
			const { token } = await games.score({ player: 'ada', points: 1 });
			const startMs = world.nowMs();
			const [own] = await league.totals({ after: [token] });
			assert.equal(own?.events, round);
			tookMs.push(Math.round(world.nowMs() - startMs));
		}
		// The first reads wait for connections and tables. After a second, a read would write the projection itself.
		assert.ok(Math.max(...tookMs.slice(5)) < 1_000, `reads took ${tookMs.join(', ')} ms`);
	},
);

export const parked: Simulation = simulation(
	'no event overtakes a failed key',
	import.meta.resolve('./referee.ts'),
	{ forMs, instances: 1, settleMs: 300_000, expectedErrors: ['the video is not there yet'] },
	async (world) => {
		world.always(
			'the referee sees each player in order',
			'referee',
			(rows) => rows`select 1 from seen where late > 0`.length === 0,
		);
		world.eventually(
			'the referee has seen everything',
			() => world.rows('referee')`select 1 from seen where points = 14`.length === 2,
		);
		await world.times(2, async (number) => {
			const [games, player] = [world.client(Games), `player${number}`];
			for (let points = 0; points <= 14; points++) {
				await world.sleep(world.random.next() * 1_200);
				await world.retry(() =>
					games.score({ player, points }, { idempotencyKey: `${player}-${points}` }),
				);
			}
		});
	},
);

/** Players score and read their own writes, while spectators follow the stream. */
async function play(world: World, lastVersion: number): Promise<void> {
	for (const service of ['games', 'league']) checkProjections(world, service, lastVersion);
	await Promise.all([
		world.times(3, (number) => score(world, Games, `player${number}`)),
		score(world, League, 'guest'),
		follow(world, undefined),
		follow(world, 'player1'),
	]);
	await world.healed();
}

function checkProjections(world: World, service: string, lastVersion: number): void {
	const reached = new Map<string, number>();
	world.always(
		`each projection of ${service} has exactly the events before its cursors`,
		service,
		(rows) => {
			for (const {
				version,
				number,
				cursors,
				state,
			} of rows`select * from flotilla_views where state <> 'retired'`) {
				const { games = 0, league = 0 } = JSON.parse(String(cursors));
				const text = [`select * from totals_v${version}_g${number}_players order by player`];
				const found = rows(Object.assign(text, { raw: text })).map((row) => ({ ...row }));
				const events = [...logOf(world, 'games', games), ...logOf(world, 'league', league)];
				assert.deepEqual(found, replay(events.map(({ data }) => data)));
				if (state !== 'live') continue;
				assert.ok(events.length >= (reached.get(String(version)) ?? 0), 'the projection went back');
				reached.set(String(version), events.length);
			}
		},
	);
	world.eventually(`the projection of ${service} has all events`, () => {
		const totals = scores(lastVersion).services[0]?.projections?.[0] as Projection | undefined;
		const players = totals?.tables.players ?? null;
		assert.notEqual(world.rows(service)`select 1 from ${players}`.length, 0);
		assert.equal(reached.get(String(lastVersion)), ROUNDS * TIMES * (service === 'games' ? 3 : 4));
		assert.equal(
			world.rows(
				service,
			)`select 1 from flotilla_views where version = ${lastVersion} and state = 'building'`.length,
			0,
		);
	});
}

function logOf(world: World, service: string, until: number) {
	if (until === 0) return [];
	const rows = world.rows(
		service,
	)`select position, data from flotilla_log where position <= ${until} order by position`;
	return rows.map(({ position, data }) => ({ position, data: JSON.parse(String(data)) }));
}

async function score(
	world: World,
	where: typeof Games | typeof League,
	player: string,
): Promise<void> {
	const [writer, league] = [world.client(where), world.client(League)];
	for (let round = 1; round <= ROUNDS; round++) {
		// Players score at about the same times, so that events come while a reader is at work.
		await world.sleep(1_200 - (world.nowMs() % 1_200) + world.random.next() * 30);
		const points = Math.floor(world.random.next() * 100);
		const idempotencyKey = `${player}-${round}`;
		const { token } = await world.retry(() =>
			writer.score({ player, points, times: TIMES }, { idempotencyKey }),
		);
		const reader = world.random.next() < 0.5 ? writer : league;
		const after = [world.random.next() < 0.5 ? token : `${where.name}:latest`];
		const totals = await world.retry(() => reader.totals({ after }));
		const own = totals.find((total) => total.player === player);
		assert.equal(own?.events, round * TIMES, `${player} does not read its own writes`);
	}
}

/** Joins late, and resumes after each failure. */
async function follow(world: World, player: string | undefined): Promise<void> {
	const league = world.client(League);
	const seen: unknown[] = [];
	let token: string | undefined;
	await world.sleep(world.random.next() * 5_000);
	await world.retry(async () => {
		for await (const event of league.follow({ token, player })) {
			seen.push({ position: event.position, data: event.data });
			token = event.token;
			const logged = logOf(world, 'games', event.position).filter(
				({ data }) => data.player === (player ?? data.player),
			);
			assert.deepEqual(seen, logged, 'a stream differs from its log');
			if (seen.length === ROUNDS * TIMES * (player === undefined ? 3 : 1)) return;
		}
		assert.fail('a stream has ended');
	});
}
