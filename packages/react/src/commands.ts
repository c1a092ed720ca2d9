import type { MutationFunctionContext, QueryKey } from '@tanstack/react-query';
import { isPlatformError, uncertain, web } from 'flotilla/internal/client';
import type { Call, CommandCallOptions } from './operation-api.ts';
import { retry } from './retry.ts';

/** One call of `mutate`, with all its attempts. */
interface Execution {
	readonly idempotencyKey: string;
	/** Whether an earlier attempt may have taken effect. */
	isUncertain: boolean;
}

/**
 * TanStack passes one context to all attempts of a `mutate`. The input cannot identify them, because two commands
 * may share it. Nor can a closure, because each render replaces `mutationFn`.
 */
const executions = new WeakMap<MutationFunctionContext, Execution>();

/** Implements `CommandApi`. */
export function commandApi(key: QueryKey, call: Call): object {
	return {
		mutationOptions: ({ idempotencyKey: keyOf, ...options }: CommandCallOptions<unknown> = {}) => ({
			mutationKey: key,
			retry,
			async mutationFn(input: unknown, context: MutationFunctionContext) {
				const execution = executions.get(context) ?? begin(input, context, keyOf);
				try {
					return await call(input, { ...options, idempotencyKey: execution.idempotencyKey });
				} catch (error) {
					if (execution.isUncertain) throw uncertain(error);
					execution.isUncertain = isPlatformError(error) && error.effect !== 'none';
					throw error;
				}
			},
		}),
	};
}

/** @throws {TypeError} The idempotency key of earlier attempts is lost, or `keyOf` returns none. */
function begin(
	input: unknown,
	context: MutationFunctionContext,
	keyOf: ((input: unknown) => string) | undefined,
): Execution {
	const isUncertain = hasEarlierAttempts(input, context);
	if (isUncertain && keyOf === undefined) {
		throw new TypeError(
			'A restored mutation has lost the idempotency key of its earlier attempts, which may have taken effect. It was not sent again. Pass idempotencyKey to mutationOptions().',
		);
	}
	const idempotencyKey: unknown = keyOf === undefined ? web.uniqueName() : keyOf(input);
	// Without a key, the client would make another one for each attempt.
	if (typeof idempotencyKey !== 'string') {
		throw new TypeError(`idempotencyKey() returned ${typeof idempotencyKey}. Nothing was sent.`);
	}
	const execution = { idempotencyKey, isUncertain };
	executions.set(context, execution);
	return execution;
}

/** Whether a mutation that begins here has failed before: it was then stored by another page. */
function hasEarlierAttempts(input: unknown, context: MutationFunctionContext): boolean {
	const { client, mutationKey } = context;
	const candidates = client.getMutationCache().findAll({
		...(mutationKey && { mutationKey }),
		status: 'pending',
		predicate: ({ state }) => state.variables === input,
	});
	return candidates.length > 0 && candidates.every(({ state }) => state.failureCount > 0);
}
