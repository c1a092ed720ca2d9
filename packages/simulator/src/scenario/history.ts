import type { Operation } from '@flotilla/checkers';
import type { World } from './scenario.ts';

/**
 * Records the operations of clients and their responses, for the checkers of `@flotilla/checkers`.
 */
export interface History<Input, Output> {
	/**
	 * Runs an operation of a client, and records it. Rejects like `work`.
	 *
	 * @param process The client, which must run one operation at a time. After an unknown outcome the
	 * recorder renames it, as the checkers require.
	 * @param outputOf Extracts the output for the model from the response.
	 */
	run<Result>(
		process: string,
		input: Input,
		work: () => Promise<Result>,
		outputOf: (result: Result) => Output,
	): Promise<Result>;

	/** The operations so far, in the order in which they ended. */
	readonly operations: readonly Operation<Input, Output>[];
}

/** Starts a history that uses the time of a world. */
export function history<Input, Output>(world: World): History<Input, Output> {
	const operations: Operation<Input, Output>[] = [];
	const renamed = new Map<string, number>();
	return {
		operations,
		run: async (client, input, work, outputOf) => {
			const process = `${client}/${renamed.get(client) ?? 0}`;
			const calledAt = world.nowMs();
			try {
				const result = await work();
				const returnedAt = world.nowMs();
				const output = outputOf(result);
				operations.push({ process, input, output, calledAt, returnedAt, outcome: 'ok' });
				return result;
			} catch (error) {
				const happened = (error as { readonly effect?: unknown }).effect !== 'none';
				const returnedAt = happened ? Number.POSITIVE_INFINITY : world.nowMs();
				const outcome = happened ? 'unknown' : 'failed';
				operations.push({ process, input, calledAt, returnedAt, outcome });
				if (happened) renamed.set(client, (renamed.get(client) ?? 0) + 1);
				throw error;
			}
		},
	};
}
