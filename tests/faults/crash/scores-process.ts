// Scores with 16 writers, reads the projections all the time, and rebuilds them again and again. Its argument has the
// options as JSON. A later process makes the same scores, under the same keys.
import assert from 'node:assert/strict';
import { postgres } from '@flotilla/postgres';
import { adminClient, ProjectionsAdmin } from 'flotilla/admin';
import { run } from 'flotilla/run';
import { Games, League } from '../../simulation/platform/scores/contracts.ts';
import { replay, type Score } from '../../simulation/platform/scores/replay.ts';
import { scores } from '../../simulation/platform/scores/services.ts';
import type { ScoresOptions } from './scores-test.ts';

const [WRITERS, TIMES] = [16, 4];
const { dataDir, rounds, version, mustBeKilled, database } = JSON.parse(
	process.argv[2] ?? '',
) as ScoresOptions;
const databases = database && {
	databases: postgres({ ...database, layout: 'schema' }),
	limits: { databaseConnections: 12 },
};
await using fleet = await run(scores(version), { dataDir, logLevel: 'error', ...databases });
const [games, league] = [fleet.client(Games), fleet.client(League)];
const projections = adminClient(ProjectionsAdmin, fleet);
const made: Score[] = [];
const isWriting = (): boolean => made.length < WRITERS * rounds * TIMES;

async function write(player: string): Promise<void> {
	for (let round = 1; round <= rounds; round++) {
		const options = { idempotencyKey: `${player}-${round}`, timeoutMs: 60_000 };
		await games.score({ player, points: round, times: TIMES }, options);
		for (let more = 0; more < TIMES; more++) made.push({ player, points: round + more });
		process.send?.(made.length / (WRITERS * rounds * TIMES));
	}
}

/** Reads the projection, in which each player must have a prefix of its events. */
async function checkedTotals() {
	const totals = await league.totals({ after: [] });
	const pointsOf = (index: number): number => 1 + Math.floor(index / TIMES) + (index % TIMES);
	const prefixes = totals.flatMap(({ player, events }) =>
		Array.from({ length: events }, (_, index) => ({ player, points: pointsOf(index) })),
	);
	assert.deepEqual(totals, replay(prefixes));
	return totals;
}

/** No read may fail or go back, however often the tables change beneath it. */
async function read(): Promise<void> {
	for (let most = 0; isWriting();) {
		const events = (await checkedTotals()).reduce((sum, row) => sum + row.events, 0);
		assert.ok(events >= most, `the projection went back from ${most} to ${events} events`);
		most = events;
	}
}

async function built(): Promise<void> {
	while (
		(await projections.list({})).items.some(
			(one) => one.version === version && one.state !== 'live',
		)
	);
}

async function rebuild(): Promise<void> {
	while (isWriting()) {
		await projections.rebuild({ projection: 'totals' }, { service: League.name });
		await built();
	}
}

async function follow(): Promise<Score[]> {
	const seen: Score[] = [];
	for await (const { position, data } of league.follow({})) {
		assert.equal(position, seen.push(data));
		if (position === WRITERS * rounds * TIMES) break;
	}
	return seen;
}

await built();
const writers = Array.from({ length: WRITERS }, (_, number) => write(`player${number + 10}`));
const [streamed] = await Promise.all([follow(), read(), rebuild(), ...writers]);
assert.deepEqual(replay(streamed), replay(made));
while (
	(await projections.list({})).items.some(
		(one) => one.version === version && one.lagPositions !== 0,
	)
);
for (const client of [games, league])
	assert.deepEqual(await client.totals({ after: ['games:latest'] }), replay(made));
if (mustBeKilled) await new Promise(() => {});
