import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { storedId, tenantOfId } from '../../../context/tenant-ids.ts';
import { migrate } from '../../../database/migrations/migrate.ts';
import { sql } from '../../../database/statements/sql.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { FaultPoints } from '../../../host/faults.ts';
import { defaultLimits } from '../../../limits.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { Telemetry } from '../../../telemetry/telemetry.ts';
import { AttemptLog } from '../../../work/attempt-log.ts';
import { attemptsMigration } from '../../../work/attempt-store.ts';
import { Quarantine } from '../../../work/quarantine.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import { appendEvents, positioned } from '../store/append.ts';
import { messagingMigrations } from '../store/migrations.ts';
import { listParked, parkKey } from '../store/parked.ts';
import { listReaders, renewReader } from '../store/readers.ts';
import { LogDispatcher } from './log-dispatcher.ts';
import { LogEpochs } from './log-epochs.ts';

const address = 'sender@1/sent';

test('events arrive in order for each key in spite of failures', async () => {
	const keys = fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 30 });
	const failures = fc.array(fc.boolean(), { maxLength: 60 });
	await fc.assert(
		fc.property(keys, failures, async (given, fails) => {
			await using world = await openWorld({ isHasty: true });
			const seen: string[] = [];
			let attempt = 0;
			await world.start(async ({ id }) => {
				if (fails[attempt++] === true) throw new Error('not yet');
				seen.push(id);
			});
			await world.emit(given);
			await world.passed(given.length);
			// The cursor passes a key that was parked after five failures.
			while ((await world.parked()).length > 0) await world.turn();
			for (const key of new Set(given)) {
				const ids = given.flatMap((one, index) => (one === key ? [`${key} ${index}`] : []));
				const once = [...new Set(seen.filter((id) => id.startsWith(key)))];
				assert.deepEqual(once, ids);
			}
		}),
		{ numRuns: 40 },
	);
});

test('a key that keeps failing is parked, the others continue, and it catches up in the end', async () => {
	await using world = await openWorld({ isHasty: true });
	const order: string[] = [];
	let isBroken = true;
	await world.start(async ({ id, orderingKey }) => {
		if (isBroken && orderingKey === 'a') throw new Error('the handler has a bug');
		order.push(id);
	});
	await world.emit(['a', 'a', 'b']);
	while ((await world.parked()).length === 0) await world.turn();
	await world.emit(['a', 'b']);
	await world.passed(5);
	const [parked] = await world.parked();
	assert.equal(parked?.key, 'a');
	assert.equal(parked?.position, 1);
	assert.ok(Number.isInteger(parked?.nextAtMs), 'PostgreSQL rejects a fraction');
	assert.ok((parked?.attempts ?? 0) >= eventLimits.attemptsBeforeParking);
	assert.match(parked?.error ?? '', /the handler has a bug/);
	assert.deepEqual(order, ['b 2', 'b 1']);
	isBroken = false;
	while (order.length < 5) await world.turn();
	assert.deepEqual(order.slice(2), ['a 0', 'a 1', 'a 0']);
	while ((await world.parked()).length > 0) await world.turn();
});

test('a key that was parked while the clock was a year ahead resumes when the clock is corrected', async () => {
	let wrongMs = 365 * 86_400_000;
	await using world = await openWorld({ isHasty: true, wrongMs: () => wrongMs });
	const seen: string[] = [];
	await world.start(() => Promise.reject(new Error('the certificate has expired')));
	await world.emit(['a']);
	while ((await world.parked()).length === 0) await world.turn();
	await world.close();
	wrongMs = 0;
	await world.start(async ({ id }) => void seen.push(id));
	while ((await world.parked()).length > 0) await world.turn();
	assert.deepEqual(seen, ['a 0']);
});

test('a renewal resumes the parked keys that an earlier attempt has made due', {
	timeout: eventLimits.parkedPollIntervalMs / 2,
}, async () => {
	await using world = await openWorld();
	await world.subscribe();
	await world.emit(['a', 'b']);
	await world.park('a', Date.now() + eventLimits.parkedPollIntervalMs);
	const seen: string[] = [];
	await world.start(async ({ id }) => void seen.push(id));
	while (seen.length < 1) await world.turn();
	await world.park('a', 0);
	world.readersChanged();
	while (seen.length < 2) await world.turn();
	assert.deepEqual(seen, ['b 1', 'a 0']);
});

test('a subscriber that is unavailable for a long time gets its events in order, and no key is parked', async () => {
	await using world = await openWorld({ isHasty: true });
	const order: string[] = [];
	let attempts = 0;
	await world.start(async ({ id }) => {
		const message = 'No instance of mail can be reached.';
		if (attempts++ < 40) throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		order.push(id);
	});
	await world.emit(['a', 'a', 'b']);
	while (order.length < 3) {
		assert.deepEqual(await world.parked(), []);
		await world.turn();
	}
	assert.deepEqual(
		order.filter((id) => id.startsWith('a')),
		['a 0', 'a 1'],
	);
});

test('a saga that takes no more signals is no outage: its key is parked, and the cursor passes', async () => {
	await using world = await openWorld({ isHasty: true });
	const details = { isOfOneItem: true };
	await world.start(() =>
		Promise.reject(new FlotillaError('FLOTILLA_OVERLOADED', 'It is full.', { details })),
	);
	await world.emit(['a']);
	await world.passed(1);
	assert.equal((await world.parked()).length, 1);
});

test('thousands of keys that fail do not stop the others', async () => {
	await using world = await openWorld({ isHasty: true });
	const paid = Promise.withResolvers<void>();
	await world.start(async ({ orderingKey }) => {
		if (orderingKey !== 'paid') throw new Error('a bug in an unimportant handler');
		paid.resolve();
	});
	await world.emit(Array.from({ length: eventLimits.readAhead + 500 }, (_, index) => `k${index}`));
	await world.emit(['paid']);
	await paid.promise;
});

test('an error whose text no database can hold stops no other key', async () => {
	await using world = await openWorld({ isHasty: true });
	const paid = Promise.withResolvers<void>();
	await world.start(async ({ orderingKey }) => {
		if (orderingKey !== 'paid') throw new Error(`cannot print '\0${'😀'.slice(0, 1)}`);
		paid.resolve();
	});
	await world.emit(['a']);
	while ((await world.parked()).length === 0) await world.turn();
	await world.emit(['paid']);
	await paid.promise;
	assert.match((await world.parked())[0]?.error ?? '', /cannot print '��$/);
});

test('a key with more events than fit into memory leaves room for others', async () => {
	await using world = await openWorld();
	const order: string[] = [];
	const slow = Promise.withResolvers<void>();
	const others = Promise.withResolvers<void>();
	await world.start(async ({ id, orderingKey }) => {
		if (orderingKey === 'busy') await slow.promise;
		order.push(id);
		if (order.length === 3) others.resolve();
	});
	const busy = Array<string>(eventLimits.readAhead + 10).fill('busy');
	await world.emit([...busy, 'a', 'b', 'c']);
	await others.promise;
	assert.deepEqual(
		order.map((id) => id[0]),
		['a', 'b', 'c'],
	);
	slow.resolve();
	while (order.length < busy.length + 3) await world.turn();
	const ids = order.slice(3).map((id) => Number(id.split(' ')[1]));
	assert.deepEqual(ids, [...busy.keys()]);
});

for (const keys of [1, 40, 3_000]) {
	test(`the backlog of a tenant on ${keys} keys does not hold up another tenant`, async () => {
		await using world = await openWorld();
		await world.subscribe();
		const large = Array.from({ length: 3_000 }, (_, index) => storedId('large', `${index % keys}`));
		await world.emit([...large, storedId('small', '0')]);
		const seen: StoredEvent[] = [];
		await world.start(async (event) => {
			seen.push(event);
			await world.turn();
		});
		const isSmall = ({ orderingKey }: StoredEvent) => tenantOfId(orderingKey) === 'small';
		while (!seen.some(isSmall)) await world.turn();
		assert.ok(seen.findIndex(isSmall) < 500, `${seen.findIndex(isSmall)} events came first`);
	});
}

test('tenants that fall behind, fail and are parked get each event once, and in order', async (t) => {
	const small = { readAhead: 12, readAheadPerKey: 3, scanSize: 7, tenantsBehind: 2 };
	const original = { ...eventLimits };
	t.after(() => void Object.assign(eventLimits, original));
	const key = fc
		.tuple(fc.constantFrom('a', 'a', 'a', 'b', 'b', 'c', undefined), fc.nat(6))
		.map(([tenant, number]) => storedId(tenant, `${number}`));
	const keys = fc.array(key, { minLength: 30, maxLength: 90 });
	// How many turns each attempt takes. 0 fails.
	const attempts = fc.array(fc.nat(4), { minLength: 60, maxLength: 120 });
	await fc.assert(
		fc.asyncProperty(
			keys,
			attempts,
			fc.constantFrom(0, 1e9),
			async (given, turns, overtakingMs) => {
				Object.assign(eventLimits, small, { overtakingMs });
				await using world = await openWorld({ isHasty: true });
				const seen: StoredEvent[] = [];
				let attempt = 0;
				await world.start(async (event) => {
					const taken = turns[attempt++] ?? 1;
					if (taken === 0) throw new Error('not yet');
					for (let turn = 0; turn < taken; turn++) await world.turn();
					seen.push(event);
				});
				for (const part of [given.slice(0, 20), given.slice(20, 25), given.slice(25)])
					await world.emit(part);
				await world.passed(given.length);
				while ((await world.parked()).length > 0) await world.turn();
				assertOnceAndInOrder(seen, given.length);
			},
		),
		{ numRuns: 12, seed: 1 },
	);
});

function assertOnceAndInOrder(seen: readonly StoredEvent[], count: number): void {
	assert.deepEqual(
		[seen.length, new Set(seen.map(({ position }) => position)).size],
		[count, count],
	);
	for (const events of Map.groupBy(seen, ({ orderingKey }) => orderingKey).values())
		assert.deepEqual(
			events,
			events.toSorted((left, right) => left.position - right.position),
		);
}

test('a successor resumes from the saved cursor', async () => {
	await using world = await openWorld();
	const first: string[] = [];
	await world.start(async ({ id }) => void first.push(id));
	await world.emit(['a', 'b']);
	while (first.length < 2) await world.turn();
	await world.close();
	const second: string[] = [];
	await world.emit(['c']);
	await world.start(async ({ id }) => void second.push(id));
	while (second.length < 1) await world.turn();
	assert.deepEqual(second, ['c 0']);
});

test('closing waits for the delivery in progress and starts no other', async () => {
	await using world = await openWorld();
	const begun = Promise.withResolvers<void>();
	const finish = Promise.withResolvers<void>();
	let ended = 0;
	await world.start(async () => {
		begun.resolve();
		await finish.promise;
		ended++;
	});
	await world.emit(['a', 'a', 'a']);
	await begun.promise;
	const closed = world.close().then(() => ended);
	for (let turn = 0; turn < 5; turn++) await world.turn();
	assert.equal(ended, 0);
	finish.resolve();
	assert.equal(await closed, 1);
	assert.equal(await world.position(), 1);
});

test('a database that fails for a while delays events, and loses none', async () => {
	await using world = await openWorld({ isHasty: true });
	const seen: string[] = [];
	world.reject = 7;
	await world.start(async ({ id }) => {
		if (seen.push(id) === 2) world.reject = 3;
	});
	await world.emit(['a', 'b', 'c']);
	await world.passed(3);
	assert.deepEqual(seen, ['a 0', 'b 1', 'c 2']);
});

test('a parked key resumes, whichever database access fails on the way', async () => {
	for (let rejectAfter = 0; rejectAfter < 12; rejectAfter++) {
		await using world = await openWorld({ isHasty: true });
		await world.start(() => Promise.reject(new Error('the handler has a bug')));
		await world.emit(['a']);
		await world.passed(1);
		await world.close();
		Object.assign(world, { rejectAfter, reject: 1 });
		await world.start(async () => {});
		while ((await world.parked()).length > 0) await world.turn();
	}
});

test('an event that was just committed is delivered without a read', async () => {
	await using world = await openWorld();
	const seen: string[] = [];
	await world.start(async ({ id }) => void seen.push(id));
	await world.emit(['a']);
	while (seen.length < 1) await world.turn();
	world.reject = Number.POSITIVE_INFINITY;
	for (const key of ['b', 'c', 'b']) await world.emit([key]);
	while (seen.length < 4) await world.turn();
	assert.deepEqual(seen, ['a 0', 'b 0', 'c 0', 'b 0']);
	world.reject = 0;
});

test('metrics report how many events wait, and since when', async () => {
	await using world = await openWorld();
	await world.subscribe();
	await world.emit(['a', 'b', 'c'], Date.now() - 60_000);
	await world.start(() => Promise.reject(new Error('not yet')));
	const labels = 'messaging_destination_name="sender",messaging_consumer_group_name="receiver"';
	const waiting = `flotilla_events_waiting{${labels}} 3\n`;
	while (!world.telemetry.metrics.prometheusText().includes(waiting)) await world.turn();
	const text = world.telemetry.metrics.prometheusText();
	const age = new RegExp(`flotilla_events_oldest_age_seconds\\{${labels}\\} (\\S+)\n`).exec(text);
	assert.ok(Number(age?.[1]) >= 60, text);
});

test('fault points repeat deliveries, make batches small, and leave the cursor behind', async () => {
	for (const point of ['point.delivery-repeated', 'point.small-batch', 'point.cursor-unsaved']) {
		await using world = await openWorld();
		const seen: string[] = [];
		const faults = { strikes: (one: string) => one === point, deliveryDelayMs: () => 0 };
		await world.start(async ({ id }) => void seen.push(id), faults);
		await world.emit(['a', 'a', 'b']);
		const expected = point === 'point.delivery-repeated' ? 6 : 3;
		while (seen.length < expected) await world.turn();
		await world.close();
		assert.equal(seen.length, expected);
		assert.equal(await world.position(), point === 'point.cursor-unsaved' ? 0 : 3, point);
	}
});

test('on a server, a version without events joins the delivery only after another one has emitted', async () => {
	await using world = await openWorld({ isHasty: true });
	world.kind = 'server';
	world.hasEvents = false;
	const seen: string[] = [];
	await world.start(async ({ orderingKey }) => void seen.push(orderingKey));
	while (world.accesses < 3) await world.turn();
	assert.deepEqual(await world.leases(), []);
	await world.emit(['a', 'b']);
	await world.passed(2);
	assert.deepEqual(seen, ['a', 'b']);
	assert.equal((await world.leases()).length, 1);
});

async function openWorld({ isHasty = false, wrongMs = (): number => 0 } = {}) {
	const directory = await mkdtemp(join(tmpdir(), 'dispatcher-'));
	const host = nodeHost();
	const clock = isHasty ? hastyClock(host.clock, wrongMs) : host.clock;
	const database = await host.databases.open('sender', { directory });
	await migrate(
		database,
		{ platform: [...messagingMigrations, attemptsMigration], service: [] },
		host,
	);
	return new World(directory, clock, database);
}

class World {
	/** The number of following database accesses that fail. */
	reject = 0;
	/** The number of accesses that succeed before them. */
	rejectAfter = 0;
	/** The number of database accesses of the dispatcher so far. */
	accesses = 0;
	kind: Database['kind'] = 'embedded';
	hasEvents = true;
	readonly telemetry: Telemetry;
	readonly #directory: string;
	readonly #clock: Clock;
	readonly #database: Database;
	#dispatcher: LogDispatcher | undefined;

	constructor(directory: string, clock: Clock, database: Database) {
		this.#directory = directory;
		this.#clock = clock;
		this.#database = database;
		const logs = { write: () => {}, flush: () => Promise.resolve() };
		this.telemetry = new Telemetry({ clock, logs });
	}

	async start(deliver: (event: StoredEvent) => Promise<void>, faults?: FaultPoints): Promise<void> {
		await this.subscribe();
		const random = { next: () => 0.37, uint32: () => 1 };
		const clock = this.#clock;
		this.#dispatcher = new LogDispatcher({
			attempts: new AttemptLog({
				database: this.#database,
				host: { clock, random },
				quarantine: new Quarantine(clock),
				maxCrashes: defaultLimits.workCrashes,
			}),
			database: this.#faulty(),
			subscriberOf: (service) => ({ service, deliver }),
			instance: 'test',
			hasEvents: this.hasEvents,
			epochs: new LogEpochs({
				database: this.#database,
				host: { clock, crypto: nodeHost().crypto },
				telemetry: this.telemetry,
			}),
			host: { clock: this.#clock, random, ...(faults && { faults }) },
			telemetry: this.telemetry,
			limits: defaultLimits,
		});
		this.#dispatcher.start();
	}

	async subscribe(): Promise<void> {
		const subscription = { subscriber: 'receiver', events: [address] };
		const nowMs = this.#clock.wallMs();
		await this.#database.transaction((session) => renewReader(session, subscription, nowMs));
	}

	async emit(keys: readonly string[], emittedAtMs = 0): Promise<void> {
		const events = keys.map((orderingKey, index) => {
			const id = `${orderingKey} ${index}`;
			return { id, event: address, orderingKey, data: '{}', context: '{}', emittedAtMs };
		});
		const stored = await this.#database.transaction((session) =>
			appendEvents(session, events, false).then(positioned),
		);
		this.#dispatcher?.wake(stored);
	}

	/** Parks a key at the first event, without notifying the dispatcher. */
	async park(key: string, nextAtMs: number): Promise<void> {
		const parked = { key, position: 1, attempts: 1, nextAtMs, error: '' };
		await this.#database.transaction((session) => parkKey(session, 'receiver', parked));
	}

	readersChanged(): void {
		this.#dispatcher?.readersChanged();
	}

	parked() {
		return this.#database.snapshot((session) => listParked(session, 'receiver', 10));
	}

	async leases(): Promise<readonly unknown[]> {
		const query = sql`select name from flotilla_leases`;
		return (await this.#database.snapshot((session) => session.query(query))).rows;
	}

	async position(): Promise<number> {
		const [reader] = await this.#database.snapshot(listReaders);
		return reader?.position ?? -1;
	}

	/** Resolves when the cursor of the reader has passed this many events. */
	async passed(position: number): Promise<void> {
		while ((await this.position()) < position) await this.turn();
	}

	turn(): Promise<void> {
		return new Promise((resolve) => setImmediate(resolve));
	}

	async close(): Promise<void> {
		await this.#dispatcher?.close();
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.close();
		await this.#database.close();
		await rm(this.#directory, { recursive: true });
	}

	#faulty(): Database {
		const database = this.#database;
		const attempt = <T>(use: () => Promise<T>): Promise<T> => {
			this.accesses++;
			if (this.reject === 0 || this.rejectAfter-- > 0) return use();
			this.reject--;
			const message = 'It was lost on purpose.';
			return Promise.reject(new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message));
		};
		return {
			name: database.name,
			dialect: database.dialect,
			kind: this.kind,
			snapshot: (work) => attempt(() => database.snapshot(work)),
			transaction: (work) => attempt(() => database.transaction(work)),
			prepare: (id, work) => database.prepare(id, work),
			decide: (id, outcome) => database.decide(id, outcome),
			prepared: () => database.prepared(),
			exclusive: (work) => database.exclusive(work),
			notify: () => {},
			onNotify: () => {},
			close: () => database.close(),
		};
	}
}

/** Makes short timers fire in one of the next turns, and the clocks run a thousand times faster. */
function hastyClock(clock: Clock, wrongMs: () => number): Clock {
	const fast = (nowMs: number, fromMs: number): number => fromMs + (nowMs - fromMs) * 1_000;
	const [wallMs, monotonicMs] = [clock.wallMs(), clock.monotonicMs()];
	return {
		wallMs: () => Math.floor(fast(clock.wallMs(), wallMs)) + wrongMs(),
		monotonicMs: () => fast(clock.monotonicMs(), monotonicMs),
		detach: (work) => clock.detach(work),
		defer: (callback) => clock.defer(callback),
		setTimer: (delayMs, callback): Timer =>
			clock.setTimer(delayMs > defaultLimits.subscriberBackoffMaxMs ? delayMs : 0, callback),
	};
}
