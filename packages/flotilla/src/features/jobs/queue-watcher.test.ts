import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { migrate } from '../../database/migrate.ts';
import { SqliteDatabase } from '../../database/sqlite/sqlite-database.ts';
import { nodeHost } from '../../node/node-host.ts';
import { NodeSqliteConnection } from '../../node/sqlite-connection.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { idempotencyMigrations } from '../../work/idempotency-store.ts';
import { messagingMigrations } from '../events/migrations.ts';
import { jobsMigrations } from './migration.ts';
import { QueueClock } from './queue-clock.ts';
import { QueueWatcher } from './queue-watcher.ts';

test('a survey that keeps failing does not hide the paused lanes', async (t) => {
	const host = nodeHost();
	const { clock } = host;
	let nowMs = 0;
	t.mock.method(clock, 'monotonicMs', () => nowMs);
	const driver = new DatabaseSync(':memory:');
	const database = new SqliteDatabase({
		name: 'jobs',
		clock,
		writer: new NodeSqliteConnection(driver),
	});
	t.after(() => database.close());
	const platform = [...idempotencyMigrations, ...messagingMigrations, ...jobsMigrations];
	await migrate(database, { platform, service: [] }, host);
	const queueClock = new QueueClock(database, clock, {} as Telemetry);
	const watcher = new QueueWatcher({
		database,
		clock,
		queueClock,
		worker: 'jobs/1',
		leaseMs: 5_000,
		schedules: new Map(),
	});
	let readings = 0;
	const poll = () => {
		nowMs += 1_000;
		return watcher.poll(() => readings++);
	};
	assert.deepEqual(await poll(), await poll());
	driver.exec('alter table flotilla_jobs rename to unreadable');
	readings = 0;
	for (let count = 0; count < 3; count++) await assert.rejects(poll());
	assert.equal(readings, 2, 'only the first one shares its statement with the survey');
});
