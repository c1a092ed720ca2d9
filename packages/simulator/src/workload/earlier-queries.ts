import { type Recording, textOf } from '../recording/recording.ts';
import { isFromMemory } from '../recording/records.ts';
import type { PlannedCall } from './callers.ts';
import type { Target } from './targets.ts';

interface EarlierQuery {
	readonly calls: readonly PlannedCall[];
	readonly isCached: boolean;
}

const INPUTS_MAX = 12;

/**
 * Returns earlier calls to repeat, because users rarely come back to old data by themselves: for each query that has read, the
 * calls with different inputs, and whether it has also responded from memory.
 */
export function earlierQueries(
	{ runs }: Recording,
	targets: readonly Target[],
): readonly EarlierQuery[] {
	return targets.flatMap((target) => {
		const { address, kind, streaming } = target.operation;
		const own = runs.filter((run) => run.address === address && run.end && 'result' in run.end);
		if (kind !== 'query' || streaming) return [];
		const reading = own.filter(({ transactions }) => transactions.length > 0);
		const different = new Map(reading.map((run) => [textOf(run.input), run]));
		const calls = [...different.values()]
			.slice(0, INPUTS_MAX)
			.map(({ input, principal }) => ({ target, input, principal, idempotencyKey: '' }));
		return { calls, isCached: own.some(isFromMemory) };
	});
}
