import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { app, contract, type Service, service } from 'flotilla';
import { migrateApp } from 'flotilla/internal/run';
import { locks } from 'flotilla/locks';
import { testChangingFeatures, testEarlierRelease } from './testing-releases.ts';

testChangingFeatures('SQLite', async () => [{}]);
testEarlierRelease('SQLite', async () => [{}]);

/** The tables of commands, events, jobs, sagas and `atomic`. */
const coreTables = [
	'attempts',
	'decisions',
	'earlier_ids',
	'epochs',
	'erased',
	'job_lanes',
	'jobs',
	'leases',
	'log',
	'log_settled',
	'mentions',
	'migrations',
	'missed',
	'once',
	'parked',
	'persons',
	'readers',
	'saga_pieces',
	'saga_signals',
	'saga_steps',
	'saga_versions',
	'sagas',
	'schema_versions',
	'shares',
	'start_points',
];

test('a plain service gets no table of an optional feature, until it is migrated with one', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-tables-'));
	const Notes = contract('notes', { version: 1 });
	const migrate = async (notes: Service) => {
		const pending = await migrateApp(app('desk', [notes]), { dataDir: data.path });
		using database = new DatabaseSync(join(data.path, 'notes.sqlite'));
		const tables = database
			.prepare(
				"select name from sqlite_schema where type = 'table' and name like 'flotilla%' order by name",
			)
			.all();
		return {
			pending: pending.map(({ name }) => name),
			tables: tables.map(({ name }) => String(name)),
		};
	};
	const plain = await migrate(service(Notes, { migrations: [] }, () => ({})));
	assert.deepEqual(
		plain.tables,
		coreTables.map((name) => `flotilla_${name}`),
	);
	assert.doesNotMatch(
		`${plain.tables}`,
		/lock|streams|snapshots|seals|event_names|sessions|signing|views/,
	);
	const locking = await migrate(service(Notes, { migrations: [], uses: [locks] }, () => ({})));
	assert.deepEqual(locking.pending, ['flotilla-0030-locks']);
	assert.deepEqual(locking.tables, [...plain.tables, 'flotilla_lock_tokens'].sort());
});
