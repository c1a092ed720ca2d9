// Decides on which PostgreSQL a test file runs. Each runs on one, so that the second server costs no time.

/**
 * The files that run on the newest version, as providers hand it out: see `startProvidedPostgres` in engines.mjs. They need no
 * administrator. All others run on the oldest supported version, as one.
 */
export const ON_PROVIDED = [
	'examples/plain-shop/src/app.engine.test.ts',
	'examples/shop/app/src/shop.engine.test.ts',
	'packages/cli/src/migrate/migrate.engine.test.ts',
	'packages/cli/src/up/one-database.engine.test.ts',
	'packages/cli/src/up/up.engine.test.ts',
	'packages/engines/postgres/src/aggregates.engine.test.ts',
	'packages/engines/postgres/src/atomic.engine.test.ts',
	'packages/engines/postgres/src/jobs.engine.test.ts',
	'packages/engines/postgres/src/lanes.engine.test.ts',
	'packages/engines/postgres/src/pipeline.engine.test.ts',
	'packages/engines/postgres/src/provided.engine.test.ts',
	'packages/engines/postgres/src/sagas.engine.test.ts',
	'packages/engines/postgres/src/services.engine.test.ts',
	'tests/admin/postgres.engine.test.ts',
	'tests/behaviour/postgres.engine.test.ts',
	'tests/costs/saga-fence.engine.test.ts',
	'tests/crash/atomic.engine.test.ts',
	'tests/crash/scores.engine.test.ts',
	'tests/crash/serializable.engine.test.ts',
	'tests/crash/trips.engine.test.ts',
	'tests/eventsourcing/writers.engine.test.ts',
	'tests/features/releases.engine.test.ts',
	'tests/production/bulk.engine.test.ts',
	'tests/production/failed-work.engine.test.ts',
	'tests/production/sagas.engine.test.ts',
	'tests/recipes/postgres.engine.test.ts',
	'tests/savepoints/postgres.engine.test.ts',
];

/** Returns the variables that send a job to its server. Without the second server, all files run on the first. */
export function postgresFor(files, { FLOTILLA_PROVIDED_POSTGRES_URL: url }) {
	const isProvided = url !== undefined && files.every((file) => ON_PROVIDED.includes(file));
	return isProvided ? { FLOTILLA_POSTGRES_URL: url } : {};
}
