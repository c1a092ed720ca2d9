import type { CallContext } from '../call/call-context.ts';
import { thrownByUser } from '../call/failure.ts';
import { bindIterable, captureAsyncContext } from '../context/async-context.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { bareMessage } from '../transport/error-body.ts';
import type { FeatureInstance } from './feature.ts';

type Run = (input: never, call: never) => unknown;

/** Wraps a handler in the `middleware` of all features. The first feature's is outermost. */
export function applyMiddleware(
	features: readonly FeatureInstance[],
	operation: Operation,
	run: Run,
): Run {
	return features.reduceRight(
		(inner, feature) =>
			feature.middleware === undefined ? inner : wrap(feature, operation, inner),
		run,
	);
}

function wrap(feature: FeatureInstance, operation: Operation, inner: Run): Run {
	const run = operation.streaming ? streamingInContext(inner) : inner;
	return async (input, call: CallContext) => {
		let result: Promise<unknown> | undefined;
		let failure: unknown;
		const next = (): Promise<unknown> => {
			result ??= Promise.try(run, input, call as never);
			// The feature may ignore a failure.
			result.catch((error: unknown) => {
				failure = error;
			});
			return result;
		};
		try {
			// A separate scope, so that `enterWith` does not change the context of the caller.
			const given = await captureAsyncContext()(() => feature.middleware?.(call, next));
			if (operation.kind === 'query') return given;
		} catch (error) {
			if (result === undefined) throw rejectionOf(operation, error);
			throw restates(error, failure) ? error : thrownByUser(call, error);
		}
		if (result !== undefined) return await result;
		const { address } = operation;
		throw new TypeError(
			`'middleware' of a feature neither called 'next' for ${address} nor threw an error.`,
		);
	};
}

/** Whether a middleware throws the error of `next`, perhaps with another message. */
function restates(error: unknown, failure: unknown): boolean {
	if (!isFlotillaError(failure) || !isFlotillaError(error, failure.code)) return false;
	return error.effect === failure.effect;
}

/** The values of a stream are produced after `next` has returned, but belong to the context that `middleware` gave it. */
function streamingInContext(run: Run): Run {
	return async (input, call) => bindIterable((await run(input, call)) as AsyncIterable<unknown>);
}

/** An error of the platform, in the name of the operation, which has not run. Without that it would count as a bug. */
function rejectionOf({ address }: Operation, error: unknown): unknown {
	if (!isFlotillaError(error) || error.details.operation !== undefined) return error;
	const details = { ...error.details, operation: address };
	return new FlotillaError(error.code, bareMessage(error), { details, cause: error });
}
