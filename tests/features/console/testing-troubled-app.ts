import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type ConsoleOptions, openConsole, tokenFileOf } from '@flotilla/console';
import { Console } from '@flotilla/console/contract';
import { openCollector } from '@flotilla/opentelemetry/collector';
import { app, contract, service } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { run } from 'flotilla/run';
import { z } from 'zod';

const LATE_MS = 60_000;

const Trip = z.object({ guest: z.string() });
const Hotels = contract('hotels', {
	version: 1,
	commands: {
		reserve: { input: Trip, idempotent: true },
		release: { input: Trip, idempotent: true },
		greet: { input: Trip, errors: { unknownGuest: Trip } },
		charge: { input: Trip },
	},
});
const Trips = contract('trips', {
	version: 1,
	commands: { plan: { input: Trip }, book: { input: Trip } },
	events: { planned: { data: Trip, key: 'guest' } },
});

const trips = service(
	Trips,
	{ needs: { hotels: Hotels, trips: Trips }, migrations: [] },
	({ tx, saga, call }) => ({
		commands: {
			plan: (trip) =>
				tx((t) => {
					t.emit.planned(trip);
					t.enqueue.hotels.greet(trip);
					t.enqueue.trips.book(trip);
				}),
			book: (trip) =>
				saga(async (s) => {
					await s.step('reserve', () => call.hotels.reserve(trip), {
						compensate: () => call.hotels.release(trip),
					});
					await s.step('charge', () => call.hotels.charge(trip));
				}),
		},
	}),
);

function fail({ guest }: z.infer<typeof Trip>): never {
	throw new Error(`there is no account for ${guest}`);
}

const hotels = service(Hotels, { needs: { trips: Trips }, migrations: [] }, () => ({
	commands: {
		reserve: () => {},
		release: () => {},
		charge: fail,
		greet: (trip, { errors }) => Promise.reject(errors.unknownGuest(trip)),
	},
	on: { trips: { planned: fail } },
}));

/** Runs an app with its console. Each `plan` leaves a failed job, and an event and a saga that are retrying. */
export async function troubledApp(changes: Partial<ConsoleOptions> = {}) {
	await using opened = new AsyncDisposableStack();
	const data = join(
		opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-console-'))).path,
		'travel',
	);
	const directory = join(data, 'telemetry');
	const collector = opened.use(await openCollector({ directory, port: 0 }));
	const directories = [data];
	opened.use(
		openConsole({
			collector,
			directory,
			isDevelopment: true,
			dataDirectories: () => directories,
			warn: console.warn,
			...changes,
		}),
	);
	const fleet = opened.use(
		await run(app('travel', [trips, hotels]), {
			dataDir: data,
			logLevel: 'warn',
			telemetry: collector.feature,
		}),
	);
	const token = (await readFile(tokenFileOf(directory), 'utf8')).trim();
	const { url } = collector;
	const api = httpClient(Console, { baseUrl: url, token: () => token });
	return Object.assign(opened.move(), {
		url,
		token,
		api,
		data,
		directories,
		telemetry: collector.feature,
		plan: fleet.client(Trips).plan,
	});
}

/** Polls until the result contains what the test expects. */
export async function found<Result, Found>(
	ask: () => Promise<Result>,
	find: (result: Result) => Found | undefined | false,
): Promise<Found> {
	for (const lateMs = performance.now() + LATE_MS; ; await setTimeout(200)) {
		const result = await ask();
		const wanted = find(result);
		if (wanted) return wanted;
		if (performance.now() > lateMs)
			throw new Error(`${find} finds nothing in ${JSON.stringify(result)}`);
	}
}
