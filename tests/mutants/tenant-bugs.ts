import type { Mutant } from './mutant.ts';

const directory = 'packages/flotilla/src';
const simulations = ['tenants share a process'];

/** Bugs that mix up callers. */
export const tenantBugs: readonly Mutant[] = [
	{
		name: 'queued transaction loses its async context',
		story:
			'The platform restores its own context, so the function may run wherever the queue does.',
		file: `${directory}/database/sqlite/sqlite-database.ts`,
		changes: [['#commits.transaction(bindAsyncContext(work),', '#commits.transaction(work,']],
		simulations,
	},
	{
		name: 'saga inherits an async context',
		story: 'A saga has its own call, so it does not matter which code starts it.',
		file: `${directory}/features/sagas/runner/run.ts`,
		changes: [['this.#parts.host.clock.detach(() => this.#run(stored));', 'this.#run(stored);']],
		simulations,
	},
	{
		name: 'tenants share idempotency keys',
		story: 'Issuer and subject identify a caller.',
		file: `${directory}/context/principal.ts`,
		changes: [['[issuer, subject, tenant]', '[issuer, subject]']],
		simulations,
	},
];
