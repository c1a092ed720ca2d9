/**
 * The files that `.ci/run` leaves out, because it must stay under 35 minutes. Every package and every engine keeps cheaper tests
 * there. `npm run test:all` and the soak run these too.
 */
export const HEAVY = [
	// They install the packages into a project, as tests/packaging/new-project.long.test.ts does.
	'tests/docs/first-app.long.test.ts',
	'tests/packaging/installed.long.test.ts',
	'tests/packaging/new-on-postgres.engine.test.ts',

	// They run benchmarks.
	'benchmarks/src/checkout.long.test.ts',
	'benchmarks/src/gateway.long.test.ts',
	'benchmarks/src/harness/run-bench.test.ts',
	'benchmarks/src/mesh/shop-in-mesh.long.test.ts',

	// They search with the simulator.
	'examples/saas/src/saas.sim.long.test.ts',
	'examples/shop/app/src/replicated.long.test.ts',
	'packages/cli/src/sim/cores.long.test.ts',
	'packages/cli/src/sim/saved-findings.long.test.ts',
	'tests/features/orm/templates.long.test.ts',
	'tests/simulation/checks/lockers/lockers.long.test.ts',
	'tests/simulation/findings/interleavings.test.ts',
	'tests/simulation/findings/races.test.ts',
	'tests/simulation/findings/shrunk-calls.test.ts',
	'tests/simulation/findings/sim-tests.test.ts',
	'tests/simulation/oracles/observers.long.test.ts',
	'tests/simulation/oracles/oracles.long.test.ts',
	'tests/simulation/oracles/postgres.long.test.ts',
	'tests/simulation/oracles/search.long.test.ts',
	'tests/simulation/oracles/template.long.test.ts',
	'tests/simulation/platform/bank/replicated.long.test.ts',
	'tests/simulation/platform/poison/poison.test.ts',
	'tests/simulation/platform/shards/shards.long.test.ts',
	'tests/simulation/snapshots/snapshot-command.test.ts',
	'tests/simulation/workloads/chains/chains.long.test.ts',
	'tests/simulation/workloads/generated/generated.test.ts',
	'tests/simulation/world/determinism.test.ts',
	'tests/simulation/world/memory.long.test.ts',

	// They repeat one check for many pages, commands or topologies.
	'examples/shop/app/src/shop.engine.test.ts',
	'packages/cli/src/build/check-start.long.test.ts',
	'tests/features/browser/api-page-accessibility.engine.test.ts',
	'tests/features/browser/storefront-views.engine.test.ts',
	'tests/topologies/matrix/matrix.engine.test.ts',

	// They start whole fleets, and load or break them.
	'packages/cli/src/drill/drill.long.test.ts',
	'packages/cli/src/up/processes.long.test.ts',
	'packages/cli/src/up/same-data.long.test.ts',
	'packages/cli/src/up/up.long.test.ts',
	'tests/faults/backup/replicated.long.test.ts',
	'tests/faults/backup/under-load.engine.test.ts',
	'tests/faults/crash/kill-members.long.test.ts',
	'tests/faults/crash/members.long.test.ts',
	'tests/features/browser/saas.engine.test.ts',
	'tests/features/console/fleet-pages.engine.test.ts',
	'tests/features/console/page.engine.test.ts',
	'tests/features/mesh/xds.engine.test.ts',
	'tests/features/secrets/rotation.long.test.ts',
	'tests/features/shards/commands.engine.test.ts',
	'tests/features/shards/kills.engine.test.ts',
];
