import { type Recording, textOf } from '../recording/recording.ts';
import { isFromMemory } from '../recording/records.ts';
import type { PlannedCall } from './callers.ts';
import type { Target } from './targets.ts';

const INPUTS_MAX = 12;

/** Returns earlier calls of the queries that read only sometimes. Users rarely come back to old data by themselves. */
export function callsOfCachedQueries(
	{ runs }: Recording,
	targets: readonly Target[],
): readonly PlannedCall[] {
	return targets.flatMap((target) => {
		const { address, kind, streaming } = target.operation;
		const own = runs.filter((run) => run.address === address && run.end && 'result' in run.end);
		if (kind !== 'query' || streaming || !own.some(isFromMemory)) return [];
		const reading = own.filter(({ transactions }) => transactions.length > 0);
		const different = new Map(reading.map((run) => [textOf(run.input), run]));
		return [...different.values()]
			.slice(0, INPUTS_MAX)
			.map(({ input, principal }) => ({ target, input, principal, idempotencyKey: '' }));
	});
}
