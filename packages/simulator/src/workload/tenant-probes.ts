import { type Recording, textOf } from '../recording/recording.ts';
import { type HandlerRun, outermostOf } from '../recording/records.ts';
import { namesTenant, tenantTablesOf } from '../recording/statements/tenant-tables.ts';
import type { PlannedCall } from './callers.ts';
import type { Target } from './targets.ts';

const INPUTS_MAX = 4;

/**
 * Returns earlier calls that another tenant should repeat, because users rarely try its ids by themselves: for each operation,
 * the last ones that have read or changed rows with a statement that does not name their tenant.
 */
export function callsWithoutTenant(
	recording: Recording,
	targets: readonly Target[],
): readonly PlannedCall[] {
	const runs = tenantTablesOf(recording)
		.flatMap(({ statements }) => statements.filter((one) => !namesTenant(one)))
		.filter(({ rows = [], changes = 0 }) => rows.length + changes > 0)
		.map(({ transaction }) => outermostOf(transaction.run as HandlerRun))
		.filter(({ cause, end }) => cause === undefined && end !== undefined && 'result' in end);
	return targets.flatMap((target) => {
		const own = runs.filter(({ address }) => address === target.operation.address);
		return [...new Map(own.map((run) => [textOf(run.input), run])).values()]
			.slice(-INPUTS_MAX)
			.map(({ input, principal }, index) => ({
				target,
				input,
				principal,
				idempotencyKey: `other-tenant-${index}`,
			}));
	});
}
