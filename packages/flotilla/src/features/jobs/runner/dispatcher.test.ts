import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../../call/testing-manual-clock.ts';
import { contract } from '../../../contract/contract.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, Databases } from '../../../host/database.ts';
import { nodeHost } from '../../../node/node-host.ts';
import { run } from '../../../run/run.ts';
import { app } from '../../../service/app.ts';
import { service } from '../../../service/service.ts';

const hourMs = 3_600_000;
const Chores = contract('chores', { version: 1, commands: { sweep: {} } });

/** A service with an hourly schedule, on a file that claims to be shared. Resolves when it has stored the schedule. */
async function startIdle(opened: AsyncDisposableStack) {
	const directory = opened.use(await mkdtempDisposable(join(tmpdir(), 'chores-')));
	const clock = new ManualClock();
	let database: Database;
	const open: Databases['open'] = async (...parameters) => {
		const nowMs = () => clock.wallMs();
		database = Object.assign(await nodeHost().databases.open(...parameters), {
			kind: 'replicated',
			nowMs,
		});
		return database;
	};
	const chores = service(Chores, { migrations: [] }, () => ({
		commands: { sweep: () => {} },
		schedules: { sweep: { everyMs: hourMs } },
	}));
	const host = { ...nodeHost(), clock };
	const options = { dataDir: directory.path, host, databases: { open }, logLevel: 'warn' } as const;
	opened.use(await run(app('house', [chores]), options));
	const query = async (statement: Sql) =>
		(await database.transaction((session) => session.query(statement))).rows;
	const isHeld = async () =>
		(await query(sql`select 1 from flotilla_leases where name like 'jobs/%'`)).length > 0;
	const dueMs = async () => Number((await query(sql`select due_ms from flotilla_jobs`))[0]?.due_ms);
	/** Turns the clock until a condition holds, for at most 20 seconds. Returns whether it does. */
	const soon = async (holds: () => Promise<boolean>): Promise<boolean> => {
		for (let step = 0; step < 200 && !(await holds()); step++) clock.advance(100);
		return holds();
	};
	assert.ok(await soon(async () => (await dueMs()) > 0 && !(await isHeld())));
	return { query, isHeld, dueMs, soon };
}

test('an idle instance corrects a run that another version has planned, and takes no lease for that', async () => {
	await using opened = new AsyncDisposableStack();
	const { query, isHeld, dueMs, soon } = await startIdle(opened);
	const ownMs = await dueMs();
	await query(sql`update flotilla_jobs set due_ms = due_ms + ${24 * hourMs}`);
	assert.ok(await soon(async () => (await dueMs()) === ownMs));
	assert.ok(!(await isHeld()));
});

test('two versions cannot postpone a run forever: one that is brought forward again stays', async () => {
	await using opened = new AsyncDisposableStack();
	const { query, dueMs, soon } = await startIdle(opened);
	const ownMs = await dueMs();
	const bringForward = () => query(sql`update flotilla_jobs set due_ms = ${ownMs - 1}`);
	await bringForward();
	assert.ok(await soon(async () => (await dueMs()) === ownMs));
	await bringForward();
	assert.ok(!(await soon(async () => (await dueMs()) === ownMs)));
});

test('an instance that works and then leaves does not shorten the delay of a failed job', async () => {
	await using opened = new AsyncDisposableStack();
	const { query, isHeld, dueMs, soon } = await startIdle(opened);
	const retryMs = await dueMs();
	await query(sql`update flotilla_jobs set state = 'retrying', failed_attempts = 1`);
	await query(
		sql`insert into flotilla_leases (name, holder, renewal) values ('jobs/other', 'other', 1)`,
	);
	// The other instance works for 20 seconds.
	await soon(async () => {
		await query(sql`update flotilla_leases set renewal = renewal + 1 where holder = 'other'`);
		return false;
	});
	assert.ok(await isHeld());
	await query(sql`delete from flotilla_leases where holder = 'other'`);
	assert.ok(!(await soon(isHeld)));
	assert.equal(await dueMs(), retryMs);
});

test('a job runs although the response to the commit that has claimed it was lost', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'chores-'));
	const clock = new ManualClock();
	const seen = { sweeps: 0, losesResponse: false };
	const open: Databases['open'] = async (...parameters) => {
		const database = await nodeHost().databases.open(...parameters);
		const commit = database.transaction.bind(database);
		database.transaction = async (work, isolation) => {
			const result = await commit(work, isolation);
			if (!seen.losesResponse || isolation === 'read-committed') return result;
			throw new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', 'The connection was lost.', {
				effect: 'unknown',
			});
		};
		return database;
	};
	const Planner = contract('planner', {
		version: 1,
		commands: { plan: {}, sweep: { idempotent: true } },
	});
	const planner = service(Planner, { needs: { self: Planner }, migrations: [] }, ({ tx }) => ({
		commands: { plan: () => tx((t) => t.enqueue.self.sweep()), sweep: () => void seen.sweeps++ },
	}));
	const host = { ...nodeHost(), clock, logs: { write: () => {}, flush: async () => {} } };
	await using fleet = await run(app('house', [planner]), {
		dataDir: directory.path,
		host,
		databases: { open },
	});
	const sweepsAfter = async (seconds: number): Promise<number> => {
		for (let step = 0; step < 10 * seconds; step++) {
			clock.advance(100);
			await setImmediate();
		}
		return seen.sweeps;
	};
	await sweepsAfter(1);
	seen.losesResponse = true;
	await assert.rejects(fleet.client(Planner).plan(), { effect: 'unknown' });
	assert.deepEqual([await sweepsAfter(10), await sweepsAfter(30)], [0, 1]);
});
