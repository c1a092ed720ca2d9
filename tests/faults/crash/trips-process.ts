// Books trips as sagas in this process, all at once, and retries until each has a result. Its argument has the options
// as JSON. A later process books the same ones, under the same keys.
import { postgres } from '@flotilla/postgres';
import { run } from 'flotilla/run';
import app from '../../simulation/platform/trips/app.ts';
import { Purses, Seats, Trips } from '../../simulation/platform/trips/contracts.ts';
import type { TripsOptions, TripsReport } from './trips-test.ts';

const { dataDir, trips, mustBeKilled, database } = JSON.parse(
	process.argv[2] ?? '',
) as TripsOptions;
const fleet = await run(app, {
	dataDir,
	logLevel: 'error',
	...(database !== undefined && {
		databases: postgres({ ...database, layout: 'schema' }),
		limits: { databaseConnections: 8 },
	}),
});

const { book } = fleet.client(Trips).try;
const booked: string[] = [];
let responded = 0;
await Promise.all(
	Array.from({ length: trips }, async (_, number) => {
		const id = `trip-${String(number).padStart(4, '0')}`;
		const trip = { id, traveller: `traveller-${number % (trips / 5)}`, amount: 300 };
		for (;;) {
			const result = await book(trip, { idempotencyKey: id, timeoutMs: 60_000 }).catch(() => {});
			if (result === undefined) continue;
			if (result.ok) booked.push(id);
			break;
		}
		process.send?.(++responded);
	}),
);
if (mustBeKilled) await new Promise(() => {});
const idsOf = (rows: readonly { readonly trip: string }[]) => rows.map(({ trip }) => trip);
const report: TripsReport = {
	booked: booked.toSorted(),
	recorded: idsOf(await fleet.client(Trips).recorded()),
	held: idsOf(await fleet.client(Seats).held()),
	paid: idsOf(await fleet.client(Purses).paid()),
};
process.send?.(report);
await fleet.close();
