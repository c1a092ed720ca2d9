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
	'tests/budgets/saga-fence.engine.test.ts',
	'tests/docs/recipes.engine.test.ts',
	'tests/faults/crash/projections.engine.test.ts',
	'tests/faults/crash/sagas.engine.test.ts',
	'tests/faults/crash/serializable.engine.test.ts',
	'tests/faults/crash/two-phase-commit.engine.test.ts',
	'tests/features/admin/bulk-actions.engine.test.ts',
	'tests/features/admin/failed-work.engine.test.ts',
	'tests/features/admin/operator-api.engine.test.ts',
	'tests/features/databases/savepoints/postgres.engine.test.ts',
	'tests/features/event-sourcing/writers.engine.test.ts',
	'tests/features/sagas/control.engine.test.ts',
	'tests/topologies/calls/postgres.engine.test.ts',
	'tests/upgrades/added-features.engine.test.ts',
];

/** Returns the variables that send a job to its server. Without the second server, all files run on the first. */
export function postgresFor(files, { FLOTILLA_PROVIDED_POSTGRES_URL: url }) {
	const isProvided = url !== undefined && files.every((file) => ON_PROVIDED.includes(file));
	return isProvided ? { FLOTILLA_POSTGRES_URL: url } : {};
}
